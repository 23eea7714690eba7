#!/bin/bash
# The first process of the machine that board.ts starts: a node, SQL and a service, also after kill -9.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root MYCELIUM_MDNS=off MYCELIUM_WRITE_TIMEOUT=100ms
mount -t proc proc /proc
mount -t tmpfs tmpfs /tmp
mount -t tmpfs tmpfs /run
mount -t cgroup2 cgroup2 /sys/fs/cgroup
ip link set lo up
date -s "@$(sed -n 's/.*now=\([0-9]*\).*/\1/p' /proc/cmdline)"

at_end() {
  sync
  echo o > /proc/sysrq-trigger
  sleep 60
}
trap at_end EXIT

start() {
  mycelium run --state /node >> /node.log 2>&1 &
  node=$!
  for _ in $(seq 100); do
    sleep 2
    mycelium status --state /node > /dev/null 2>&1 && return
  done
}

answer() { curl -sm 60 --retry 5 http://127.0.0.1:8080/hello; }

cat > /hello.ts << 'JS'
export default {
  async fetch(_request, env) {
    const { rows } = await env.sql.execute("SELECT 6 * 7 AS answer");
    return new Response(`${process.arch} ${rows[0].answer}`);
  },
};
JS

set -e
uname -a
mycelium init --state /node --network board
start
mycelium sql --state /node "CREATE TABLE notes (text); INSERT INTO notes VALUES ('moss')"
mycelium service deploy /hello.ts --state /node
test "$(answer)" = "arm64 42"
mycelium status --state /node | tee /status
grep -q "hello, confined by the kernel" /status
# Without a loop, only the guard can stop this.
calls=$(printf 'length(x),%.0s' $(seq 3000))
long="SELECT replace(hex(zeroblob(700000)), '0', 'é') AS x LIMIT 1"
! mycelium sql --state /node "INSERT INTO notes SELECT 1 IN (${calls}1) FROM ($long)" 2> /refusal
grep SQLITE_INTERRUPT /refusal
kill -9 $node
start
test "$(mycelium sql --state /node --mode list 'SELECT text FROM notes' | tail -1)" = moss
test "$(answer)" = "arm64 42"
kill $node
wait $node
echo "THE BOARD WORKS"
