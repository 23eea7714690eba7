#!/bin/sh
# Installs Mycelium and starts a node. Run again it upgrades, or does nothing when there is nothing newer.
#
#   ./install.sh                                          from a checkout: builds what is in it
#   curl -fsSL URL/install.sh | sh                        from a release: downloads and verifies
#   curl -fsSL URL/install.sh | sh -s -- join TOKEN
#
# Everything is in functions that the last line calls, so that an incomplete copy does nothing. It has over 400 lines,
# because only a single file can be piped into sh.

# In a release's copy build/install-script.ts fills in the release's URL, its public key (PEM) and the systemd units.
release_url=''
release_key=''

usage() {
  cat <<'HELP'
Usage: install.sh [flags] [join TOKEN]

Installs Mycelium and starts a node: a network of its own, or with `join TOKEN` (or `join -` to read it from standard
input) a node of another's. Run it again to upgrade. In a checkout it builds; elsewhere it takes a release, whose
signature and digest it verifies.

  --network NAME   name of the network that is made (default: home)
  --port N         port of HTTP and SQL (default: 8080)
  --p2p-port N     port of links between nodes; the next one is gossip's (default: 9090)
  --prefix DIR     the executable goes to DIR/bin (default: /usr/local as root, else ~/.local)
  --state DIR      state directory (default: /var/lib/mycelium as root, else ~/.local/state/mycelium)
  --url URL        take the release from here
  --from DIR       take the release from this directory, without Internet
  --version V      that version, not the newest
  --key FILE       the release's public key, for a copy of this script that carries none
  --no-start       install only
  --dry-run        say what would be done
  --uninstall      stop the node and remove the program; its data stays
  --purge          leave the network, remove the program and delete the data, also after --uninstall
  --help           this text
HELP
}

say() {
  printf '%s\n' "==> $*"
}

fail() {
  printf 'error: %s\n' "$*" >&2
  exit $failure
}

has() {
  command -v "$1" >/dev/null 2>&1
}

# Prints a command and runs it, unless this is a dry run.
step() {
  printf '    %s\n' "$*"
  [ "$dry_run" = yes ] || "$@"
}

parse_arguments() {
  dry_run=no uninstall=no purge=no start=yes join='' prefix='' state='' network='' port='' p2p_port=''
  url='' from='' version='' key=''
  while [ $# -gt 0 ]; do
    case $1 in
      --*=*)
        flag=${1%%=*} value=${1#*=}
        shift
        set -- "$flag" "$value" "$@"
        continue
        ;;
      --network | --port | --p2p-port | --prefix | --state | --url | --from | --version | --key)
        if [ $# -lt 2 ] || [ -z "$2" ]; then fail "$1 needs a value; see install.sh --help"; fi
        case $1 in
          --network) network=$2 ;;
          --port) port=$2 ;;
          --p2p-port) p2p_port=$2 ;;
          --prefix) prefix=$2 ;;
          --state) state=$2 ;;
          --url) url=${2%/} ;;
          --from) from=${2%/} ;;
          --version) version=$2 ;;
          --key) key=$2 ;;
        esac
        shift
        ;;
      --no-start) start=no ;;
      --dry-run) dry_run=yes ;;
      --uninstall) uninstall=yes ;;
      --purge) uninstall=yes purge=yes ;;
      --help | -h) usage; exit 0 ;;
      join)
        [ $# -eq 2 ] || fail "join needs one token, or - to read it from standard input"
        join=$2
        shift
        ;;
      *) usage >&2; fail "\"$1\" was not expected" ;;
    esac
    shift
  done
  [ -z "$url" ] || [ -z "$from" ] || fail "--url and --from do not go together"
  case $version in *[!0-9A-Za-z.+-]*) fail "--version needs one as 0.2.0, found \"$version\"" ;; esac
  case $url in '' | http://?* | https://?*) ;; *) fail "--url needs one that begins with https:// or http://, found \"$url\"" ;; esac
  case $network in
    *[!0-9A-Za-z_-]*) fail "--network needs letters, digits, - and _, found \"$network\"" ;;
  esac
  [ ${#network} -le 63 ] || fail "--network needs at most 63 letters, found ${#network}"
  check_port --port "$port" 65535
  check_port --p2p-port "$p2p_port" 65534
  links=${p2p_port:-9090}
  case ${port:-8080} in
    "$links" | $((links + 1))) fail "--port and --p2p-port need ports of their own; links and gossip take $links and $((links + 1))" ;;
  esac
}

# check_port FLAG VALUE MOST
check_port() {
  case $2 in
    '') return 0 ;;
    *[!0-9]* | 0* | ??????*) ;;
    *) [ "$2" -gt "$3" ] || return 0 ;;
  esac
  fail "$1 needs a number from 1 to $3, found \"$2\""
}

# Sets `source` if this file is in a checkout, or `from` if it is in a release directory.
choose_source() {
  source='' beside='' script=install.sh
  case $0 in
    install.sh | */install.sh)
      script=$0
      if [ -f "$0" ]; then beside=$(cd "$(dirname "$0")" && pwd); fi
      ;;
    *) [ "$join" != - ] || fail "\`join -\` reads what this script is read from: download it first, or name the token" ;;
  esac
  [ -z "$url$from$version" ] || return 0
  if [ -n "$beside" ] && [ -f "$beside/src/main.ts" ]; then
    source=$beside
  elif [ -n "$beside" ] && [ -f "$beside/SHA256SUMS.sig" ]; then
    from=$beside
  fi
}

# Chooses directories and the way to start the node, depending on the user and on this machine.
choose_places() {
  system_state=/var/lib/mycelium
  if [ "$(id -u)" = 0 ]; then
    prefix=${prefix:-/usr/local} state=${state:-$system_state} cache=${XDG_CACHE_HOME:-/var/cache}/mycelium
  else
    [ -n "${HOME:-}" ] || [ -n "$prefix$state" ] || fail "HOME is not set: name --prefix and --state"
    prefix=${prefix:-$HOME/.local} state=${state:-${XDG_STATE_HOME:-$HOME/.local/state}/mycelium}
    cache=${XDG_CACHE_HOME:-${HOME:-$state}/.cache}/mycelium
  fi
  case $prefix in /*) ;; *) prefix=$PWD/$prefix ;; esac
  case $state in /*) ;; *) state=$PWD/$state ;; esac
  program=$prefix/bin/mycelium
  library=$prefix/lib/mycelium
  units=/etc/systemd/system
  user_units=${XDG_CONFIG_HOME:-${HOME:-$state}/.config}/systemd/user
  if [ "$(id -u)" = 0 ] && [ "$state" = $system_state ]; then owner=mycelium; else owner=''; fi
  if [ -n "$owner" ] && [ -d /run/systemd/system ]; then service=systemd; else service=background; fi
  [ "$service" = background ] || case $prefix in
    /home/* | /root/* | /run/* | /tmp/* | /var/tmp/* | *[!A-Za-z0-9._/-]*)
      fail "a systemd unit cannot run a program in $prefix: choose another --prefix" ;;
  esac
}

# Sets `arch`, or fails with what this machine lacks.
check_platform() {
  [ "$(uname -s)" = Linux ] || fail "Mycelium runs on Linux; found $(uname -s)"
  case $(uname -m) in
    x86_64 | amd64) arch=x64 loader=/lib64/ld-linux-x86-64.so.2 ;;
    aarch64 | arm64) arch=arm64 loader=/lib/ld-linux-aarch64.so.1 ;;
    *) fail "Mycelium runs on 64-bit x86-64 and arm64; found $(uname -m)" ;;
  esac
  [ "$(getconf LONG_BIT 2>/dev/null || echo 64)" = 64 ] ||
    fail "found a 32-bit system on a 64-bit processor ($(uname -m)): install a 64-bit system, as Raspberry Pi OS (64-bit)"
  [ -e $loader ] || fail "$loader is missing: Mycelium needs glibc 2.17 or newer (Debian, Ubuntu, Raspberry Pi OS), not musl"
  if [ $arch = x64 ] && [ -r /proc/cpuinfo ] && ! grep -qw avx2 /proc/cpuinfo; then
    fail "this processor has no AVX2: Mycelium needs one made since 2013 (Haswell, Excavator)"
  fi
}

# Checks what the installation of a release needs, before anything is written.
check_tools() {
  for tool in openssl sha256sum awk; do
    has $tool || fail "$tool is missing: install it (Debian: apt-get install openssl coreutils mawk) and run this again"
  done
  if has curl; then downloader=curl; elif has wget; then downloader=wget; else downloader=''; fi
  [ -n "$from" ] || [ -n "$downloader" ] || fail "curl or wget is missing: install one, or use --from DIR"
  [ -z "$from" ] || [ -f "$from/SHA256SUMS" ] || fail "$from is no release directory: it has no SHA256SUMS"
  if [ -n "$key" ]; then
    release_key=$(cat "$key") || fail "cannot read $key"
  elif [ -z "$release_key" ] && [ -f "$library/release.pem" ]; then
    release_key=$(cat "$library/release.pem")
  fi
  [ -n "$release_key" ] || fail "this copy of install.sh carries no release key: use the release's own copy, or --key FILE"
}

# need PLACE MEGABYTES: the file system of PLACE must have this much more free space.
need() {
  place=$1
  while ! [ -d "$place" ]; do place=$(dirname "$place"); done
  needs="$needs$(df -Pm "$place" | awk -v need="$2" 'NR == 2 { print $6, $4, need }')
"
}

# Checks the free space before anything is written. Several directories may share a file system.
check_space() {
  needs=''
  [ -z "$source" ] || need "$source" 900
  need "$prefix" 100
  need "$cache" 240
  # For two versions of the program and some data.
  need "$state" 350
  lacking=$(printf '%s' "$needs" | awk '{ free[$1] = $2; need[$1] += $3 } END {
    for (at in need) if (free[at] < need[at]) print at " has " free[at] " MB free, " need[at] " MB are needed" }')
  [ -z "$lacking" ] || fail "not enough space: $lacking"
}

# get NAME FILE: fetches a file of the release.
get() {
  if [ -n "$from" ]; then
    cp "$from/$1" "$2" 2>"$work/log" || fail "cannot copy $from/$1: $(tail -n 1 "$work/log")"
    return 0
  fi
  (
    # At most 128 MiB, so that a hostile server cannot send without end.
    ulimit -f 262144
    case $downloader in
      curl) curl -fsSL --proto =http,https --retry 3 --connect-timeout 20 --speed-limit 1000 --speed-time 60 -o "$2" "$url/$1" ;;
      wget) wget -nv -T 30 -O "$2" "$url/$1" ;;
    esac
  ) </dev/null 2>"$work/log" && return 0
  hint="behind a proxy set https_proxy; without Internet use --from DIR"
  [ -z "${https_proxy:-}${http_proxy:-}${HTTPS_PROXY:-}" ] || hint="a proxy is set in the environment: is it right?"
  fail "cannot download $url/$1 ($hint): $(tail -n 1 "$work/log")"
}

# Verifies the signature of the release's list. Sets `wanted` to the SHA-256 of NAME, and `name` to its path.
find_release() {
  get SHA256SUMS "$work/SHA256SUMS"
  get SHA256SUMS.sig "$work/SHA256SUMS.sig"
  printf '%s\n' "$release_key" >"$work/release.pem"
  openssl dgst -sha256 -verify "$work/release.pem" -signature "$work/SHA256SUMS.sig" "$work/SHA256SUMS" >/dev/null 2>&1 ||
    fail "SHA256SUMS is not signed by the release key: what answers at ${url:-$from} is not the release, or was altered"
  name=${version:+$version/}mycelium-linux-$arch
  wanted=$(awk -v name="$name" '$2 == name && length($1) == 64 && $1 !~ /[^0-9a-f]/ { print $1; exit }' "$work/SHA256SUMS")
  [ -n "$wanted" ] || fail "${url:-$from} has no $name; it has: $(awk '{ printf "%s ", $2 }' "$work/SHA256SUMS")"
  # Files of other versions are named by their digests.
  [ -z "$version" ] || name=targets/$version/$wanted.mycelium-linux-$arch
}

digest() {
  sha256sum "$1" | cut -d ' ' -f 1
}

# record_of FIELD: a field of the slots' record, such as `refused`.
record_of() {
  [ ! -f "$state/slots/record" ] || sed -n "s/^$1 //p" "$state/slots/record"
}

# Prints the SHA-256 of the core in a shipped file.
core_of() {
  "$1" --launcher-info --state="$state" </dev/null 2>/dev/null | sed -n 's/.*"coreSha256":"\([0-9a-f]*\)".*/\1/p'
}

# was_taken_back CORE: whether this node has tried this core after an installation and returned to the one before. The
# launcher would not try it again.
was_taken_back() {
  [ -n "$1" ] && [ "$1" = "$(record_of refused)" ] && [ "$1" = "$(record_of payload)" ]
}

refuse_again() {
  was_taken_back "$(core_of "$1")" || return 0
  fail "nothing was changed: this version was tried here and taken back ($(record_of reason))." \
    "Install a newer one, or another with --version V; \`mycelium update plan V\` tries this one again"
}

# Sets `new` to a verified executable, or leaves it empty when the same one is installed already.
fetch_release() {
  say "Looking at ${url:-$from}"
  if [ "$dry_run" = yes ]; then
    printf '    fetch SHA256SUMS and its signature, then %s; verify both\n' "${version:+$version/}mycelium-linux-$arch"
    new=$work/mycelium
    return 0
  fi
  find_release
  if [ -f "$program" ] && [ "$(digest "$program")" = "$wanted" ]; then
    refuse_again "$program"
    say "That release is installed already"
    return 0
  fi
  say "Fetching $name (some 40 MB)"
  new=$work/mycelium
  get "$name" "$new"
  found=$(digest "$new")
  [ "$found" = "$wanted" ] || fail "$name is damaged or was altered: found SHA-256 $found, needed $wanted"
  chmod 755 "$new"
  "$new" --launcher-verify "$new" </dev/null >"$work/log" 2>&1 ||
    fail "the release does not run on this machine: $(tail -n 1 "$work/log")"
  refuse_again "$new"
}

build() {
  say "Building in $source, which takes minutes on a small machine"
  new=$source/dist/mycelium
  if [ "$dry_run" = yes ]; then
    printf '    fetch Bun and the packages of bun.lock into .cache and node_modules, where they are missing\n'
    printf '    bun build/build.ts --out dist/mycelium\n'
    return 0
  fi
  # shellcheck source=build/bootstrap.sh
  . "$source/build/bootstrap.sh"
  bootstrap_bun "$source" || exit 1
  bootstrap_dependencies "$source" || exit 1
  (cd "$source" && "$BUN" build/build.ts --out "$source/dist/mycelium") || fail "the build failed"
  refuse_again "$new"
  if [ -f "$program" ] && cmp -s "$new" "$program"; then new=''; fi
}

# Makes a directory for downloads on the target's file system, and removes those of earlier runs that were killed.
make_work() {
  work=$prefix/bin/.mycelium-install.$$
  [ "$dry_run" = no ] || return 0
  [ -d "$prefix" ] || made_prefix=yes
  if ! mkdir -p "$prefix/bin" 2>/dev/null || ! [ -w "$prefix/bin" ]; then
    fail "cannot write $prefix/bin: run this as root, or choose another with --prefix"
  fi
  for left in "$prefix"/bin/.mycelium-install.*; do
    [ -d "$left" ] || continue
    [ ! -d "/proc/${left##*.}" ] || fail "another install.sh is under way here (process ${left##*.})"
    rm -rf "$left"
  done
  mkdir "$work"
}

# After a failure: removes everything if this was the first installation; after an upgrade the old version stays.
clean_up() {
  status=$?
  trap - EXIT
  [ "$dry_run" = yes ] || rm -rf "$work"
  if [ $status != 0 ] && [ "$undo" = yes ]; then
    printf 'Nothing was installed.\n' >&2
    rm -f "$program"
    rm -rf "$library"
    [ "$made_cache" = no ] || rm -rf "$cache"
    remove_leftovers
    [ "$made_state" = no ] || rm -rf "$state"
    [ "$made_user" = no ] || remove_user >/dev/null
    [ "$made_prefix" = no ] || rmdir "$prefix/lib" "$prefix/bin" "$prefix" 2>/dev/null || :
  fi
  exit $status
}

make_user() {
  [ -n "$owner" ] || return 0
  id "$owner" >/dev/null 2>&1 && return 0
  say "Making the system user $owner"
  made_user=yes
  if has useradd; then
    step useradd --system --user-group --home-dir "$system_state" --no-create-home --shell /usr/sbin/nologin "$owner"
  else
    step adduser -S -D -H -h "$system_state" -s /sbin/nologin "$owner"
  fi || fail "cannot make the user $owner"
}

# Removes what the service's user, who has no home directory, unpacked before there was a slot.
remove_leftovers() {
  [ -z "$owner" ] || ! id "$owner" >/dev/null 2>&1 || rm -rf "/var/tmp/mycelium-$(id -u "$owner")"
}

remove_user() {
  if has userdel; then step userdel "$owner" 2>/dev/null; else step deluser "$owner"; fi || :
}

make_state() {
  say "State directory $state"
  [ -d "$state" ] || made_state=$([ "$dry_run" = yes ] && echo no || echo yes)
  [ -d "$cache" ] || made_cache=yes
  step mkdir -p "$state" || fail "cannot make $state: choose another with --state"
  step chmod 700 "$state"
}

# Gives the state directory to the service's user, with everything in it: root may have made a node there by hand. That has
# to stop first, or it would go on making files that the service cannot read. The log and the pid file may be root's.
give_state() {
  [ -n "$owner" ] || return 0
  if [ "$dry_run" = no ]; then
    [ -n "$(find "$state" ! -user "$owner" ! -name 'mycelium.*' 2>/dev/null | head -n 1)" ] || return 0
    stop_background
    restart=yes
  fi
  # With -h, so that no file outside is given away through a symbolic link.
  step chown -Rh "$owner:" "$state" || fail "cannot give $state to the user $owner"
}

# Installs the program and keeps the previous one beside it.
install_files() {
  say "Installing $program"
  step mkdir -p "$prefix/bin" "$library" || fail "cannot write $prefix"
  # A version that was taken back is not worth keeping.
  if [ -f "$program" ] && ! was_taken_back "$(core_of "$program")"; then
    step cp -p "$program" "$program.previous.new" || fail "cannot write $prefix/bin (is the disk full?)"
    step mv -f "$program.previous.new" "$program.previous"
  fi
  step cp "$new" "$program.new" || fail "cannot write $prefix/bin (is the disk full?)"
  step chmod 755 "$program.new"
  # Synced before it gets its name, in case of a power cut.
  step sync "$program.new" 2>/dev/null || sync
  step mv -f "$program.new" "$program"
  restart=yes
}

# Installs the public key by which the root helper verifies launchers.
install_key() {
  [ -n "$release_key" ] && [ "$dry_run" = no ] || return 0
  mkdir -p "$library"
  printf '%s\n' "$release_key" >"$library/release.pem.new"
  mv -f "$library/release.pem.new" "$library/release.pem"
}

has_node() {
  [ -f "$state/node.key" ]
}

# with_settings PROGRAM WORDS...: runs a program with this script's flags as settings.
with_settings() {
  [ -z "$port" ] || set -- "$@" --port="$port"
  [ -z "$p2p_port" ] || set -- "$@" --p2p-port="$p2p_port"
  "$@" --state="$state"
}

# Checks the ports before anything is built or fetched. `doctor` checks them again later.
check_ports() {
  [ "$dry_run" = no ] && ! has_node || return 0
  check_free PORT "${port:-${MYCELIUM_PORT:-8080}}"
  check_free P2P_PORT "${p2p_port:-${MYCELIUM_P2P_PORT:-9090}}"
}

check_free() {
  lowest=$(cat /proc/sys/net/ipv4/ip_unprivileged_port_start 2>/dev/null || echo 1024)
  if [ "$2" -lt "$lowest" ] && { [ "$(id -u)" != 0 ] || [ "$service" = systemd ]; }; then
    fail "$1 $2 is for programs of root, and the node is none: choose one from $lowest on, or type first:" \
      "sudo sysctl net.ipv4.ip_unprivileged_port_start=$2"
  fi
  # 0A is the state of a listening socket.
  grep -qi ":$(printf %04X "$2") [0-9A-F]*:0000 0A " /proc/net/tcp /proc/net/tcp6 2>/dev/null || return 0
  fail "$1 $2 is taken by another program: stop it, or choose other ports, as --port 8081 --p2p-port 9191"
}

# Lets `doctor` check this machine. It names taken ports and the settings to change.
check_machine() {
  [ "$dry_run" = no ] && ! has_node || return 0
  with_settings "$new" doctor >"$work/doctor" 2>&1 </dev/null || {
    cat "$work/doctor" >&2
    fail "this machine is not ready: mend what is marked above and run $script again" \
      "(other ports: --port 8081 --p2p-port 9191)"
  }
}

# Whether somebody chose a state directory that is not Mycelium's alone: no node was ever in it, and it has files, or it is a whole
# disk, as /mnt/usb, where files will come. Each disk has lost+found.
is_shared() {
  [ -n "$chosen_state" ] || return 1
  for name in state.json node.key config.toml slots; do
    [ ! -e "$state/$name" ] || return 1
  done
  ! mountpoint -q "$state" 2>/dev/null || return 0
  [ -n "$(find "$state" -mindepth 1 -maxdepth 1 ! -name lost+found 2>/dev/null | head -n 1)" ]
}

make_node() {
  if has_node; then
    say "A node is here already: it stays as it is"
    keeps_setting PORT "$port"
    keeps_setting P2P_PORT "$p2p_port"
    return 0
  fi
  set -- "$program"
  if [ -n "$join" ]; then
    say "Joining"
    set -- "$@" join "$join"
  else
    say "Making the network ${network:-home}"
    set -- "$@" init --network="${network:-home}"
  fi
  [ -z "$url" ] || set -- "$@" --update-url="$url"
  if [ "$dry_run" = yes ]; then
    with_settings echo "   " "$@"
    return 0
  fi
  # Hints of `init` and `join` do not apply here. Standard input may hold the token.
  if [ "$join" = - ]; then with_settings "$@"; else with_settings "$@" </dev/null; fi 2>"$work/log" || {
    cat "$work/log" >&2
    [ -z "$join" ] || fail "the join was refused"
    fail "the network could not be made"
  }
}

# keeps_setting NAME VALUE: flags do not change a node that exists already, so this says how to do that.
keeps_setting() {
  if [ -z "$2" ] || grep -q "^$1 = \"*$2\"*\$" "$state/config.toml" 2>/dev/null; then return 0; fi
  say "To give it another port write $1 = $2 into $state/config.toml and restart it"
}

# Lets a node that was here before join. It must run, because only then it knows whether its database is in use. It need not be
# healthy in its own network, which may have gone on without it.
join_again() {
  [ "$had_node" = yes ] && [ -n "$join" ] || return 0
  [ "$upgraded" = no ] || wait_healthy
  say "Joining"
  step "$program" join "$join" --state="$state" ||
    fail "the join was refused, for the reason above: the node is as it was before"
}

# print_unit NAME
print_unit() {
  cat "$source/systemd/$1"
}

# install_unit NAME: writes the unit with the paths of this installation.
install_unit() {
  print_unit "$1" | sed "s|/usr/local/bin|$prefix/bin|g; s|/usr/local/lib|$prefix/lib|g" >"$work/$1"
  cmp -s "$work/$1" "$units/$1" && return 0
  cp "$work/$1" "$units/$1.new" || fail "cannot write $units/$1"
  mv "$units/$1.new" "$units/$1"
  restart=yes
}

install_units() {
  [ "$service" = systemd ] || return 0
  say "Installing the systemd units"
  if [ "$dry_run" = yes ]; then
    printf '    write %s\n' "$units/mycelium.service" "$units/mycelium-helper.socket" "$units/mycelium-helper@.service"
    return 0
  fi
  install_unit mycelium.service
  install_unit mycelium-helper.socket
  install_unit mycelium-helper@.service
  systemctl daemon-reload
  systemctl enable -q --now mycelium-helper.socket || say "The root helper's socket did not start; the node runs without"
}

# ask WORDS...: runs the program for at most 10 s, because a broken version may hang. The status is then 124.
ask() {
  set -- "$program" "$@" --state="$state"
  if has timeout; then timeout 10 "$@" </dev/null; else "$@" </dev/null; fi
}

is_healthy() {
  ask status --check >/dev/null 2>&1
}

# If the launcher has taken the new version back, restores the previous file, too.
put_back() {
  [ "$upgraded" = yes ] && was_taken_back "$new_core" || return 0
  [ ! -f "$program.previous" ] || mv -f "$program.previous" "$program"
  upgraded=no
  wait_healthy || :
  fail "the new version was taken back, the one before runs: $(record_of reason)"
}

# A node that its launcher has restarted may have no pid file, but it answers.
stop_background() {
  [ -x "$program" ] || return 0
  [ -f "$state/mycelium.pid" ] || ask status >/dev/null 2>&1 || return 0
  step "$program" stop --state="$state" || step rm -f "$state/mycelium.pid"
}

start_node() {
  if [ "$restart" = no ] && is_healthy; then return 0; fi
  if [ "$service" = systemd ]; then
    # A node that was started by hand holds the state directory.
    systemctl is-active -q mycelium.service || stop_background
    say "Starting the systemd unit mycelium.service"
    step systemctl enable -q mycelium.service
    # systemd waits for the first start. After an upgrade wait_healthy does, because the launcher may need several starts.
    if [ "$upgraded" = no ]; then
      step systemctl restart mycelium.service ||
        fail "the unit did not start: see \`systemctl status mycelium\` and \`mycelium logs\`"
    else
      step systemctl stop mycelium.service
      step systemctl start --no-block mycelium.service
    fi
    return 0
  fi
  say "Starting the node in the background"
  stop_background
  step "$program" run --background --state="$state" || [ "$upgraded" = yes ] || fail "the node did not start"
}

# Prints how long this machine has been up, in seconds. Unlike the clock it never jumps.
uptime_s() {
  cut -d . -f 1 /proc/uptime
}

# Waits until the node is healthy, for at most 60 s.
wait_healthy() {
  [ "$dry_run" = no ] || return 0
  say "Waiting until the node is healthy, for a minute at most"
  end=$(($(uptime_s) + 60))
  until is_healthy; do
    put_back
    [ "$(uptime_s)" -lt $end ] || break
    sleep 0.25
  done
  # The healthy node may be the previous version again.
  put_back
  ask status || no_answer
  is_healthy || fail "the node runs and is not healthy yet: what is wrong is above"
}

no_answer() {
  [ "$upgraded" = no ] || fail "the new version does not answer; unless it does so within 5 minutes of its start, the one" \
    "before it comes back: see \`mycelium logs --state $state\`"
  fail "the node does not answer: see \`mycelium logs --state $state\`"
}

# Prints the name of the user's unit, which is unique for each state directory.
boot_name() {
  name=mycelium
  [ -z "$chosen_state" ] || name=mycelium-$(printf %s "$state" | cksum | cut -d ' ' -f 1)
  printf %s "$name"
}

# Without a system unit the user's systemd starts the node at boot, or else cron. Sets `boot` to which. Sets
# `waits_for_login` if the node only starts when the user logs in.
start_at_boot() {
  boot='' waits_for_login=no
  [ "$service" = background ] && [ "$dry_run" = no ] || return 0
  case $program$state in *[!A-Za-z0-9._/-]*) return 0 ;; esac
  unit=$(boot_name).service
  # After su or sudo the variable is missing although the user's systemd runs.
  if [ -z "${XDG_RUNTIME_DIR:-}" ] && [ -d "/run/user/$(id -u)" ]; then
    XDG_RUNTIME_DIR=/run/user/$(id -u)
    export XDG_RUNTIME_DIR
  fi
  if has systemctl && systemctl --user show-environment >/dev/null 2>&1; then
    if mkdir -p "$user_units" && boot_unit >"$user_units/$unit" &&
      systemctl --user daemon-reload && systemctl --user enable -q "$unit" 2>"$work/log"; then
      [ -e "/var/lib/systemd/linger/$(id -un)" ] || loginctl enable-linger 2>"$work/log" || waits_for_login=yes
      [ $waits_for_login = yes ] || boot="its systemd unit $unit"
      [ $waits_for_login = yes ] && has crontab || return 0
    fi
    waits_for_login=no
    remove_from_boot
  fi
  if has crontab; then
    { crontab -l 2>/dev/null | grep -vxF "$(boot_line)" || :; boot_line; } | crontab - 2>"$work/log" && boot="cron (crontab -l)"
  fi
  return 0
}

boot_unit() {
  printf '%s\n' "[Unit]" "Description=Mycelium: starts the node in $state at boot" \
    "[Service]" Type=oneshot RemainAfterExit=yes "ExecStart=$program run --background --state=$state" \
    "ExecStop=-$program stop --state=$state" "[Install]" WantedBy=default.target
}

boot_line() {
  printf '@reboot %s run --background --state=%s\n' "$program" "$state"
}

remove_from_boot() {
  unit=$(boot_name).service
  if [ -f "$user_units/$unit" ]; then
    systemctl --user disable -q "$unit" 2>/dev/null || :
    step rm -f "$user_units/$unit"
  fi
  if has crontab && crontab -l 2>/dev/null | grep -qxF "$(boot_line)"; then
    { crontab -l | grep -vxF "$(boot_line)" || :; } | crontab -
  fi
}

next_steps() {
  case :$PATH: in
    *":$prefix/bin:"*) name=mycelium ;;
    *)
      name=$program
      # Debian's ~/.profile adds the directory at the next login, now that it exists.
      if grep -qs '\.local/bin' "${HOME:-}/.profile" && [ "$prefix" = "${HOME:-}/.local" ]; then
        printf '\nTo type just mycelium, log out and in again: then %s is in your PATH.\n' "$prefix/bin"
      else
        printf '\n%s is not in your PATH: add it, or type the whole name.\n' "$prefix/bin"
      fi
      ;;
  esac
  where=''
  [ -z "$chosen_state" ] || where=" --state $state"
  if [ "$upgraded" = yes ]; then
    printf '\nThe new version is on trial: if it does not prove healthy within 5 minutes, the one before it comes back.\n'
  fi
  if [ -n "$boot" ]; then
    printf '\nIt starts at boot, by %s.\n' "$boot"
  elif [ $waits_for_login = yes ]; then
    printf '\nIt starts when you log in. To have it start at boot, type once: sudo loginctl enable-linger %s\n' "$(id -un)"
  elif [ "$service" = background ] && [ "$dry_run" = no ]; then
    printf '\nNothing here can start it at boot (neither systemd for users nor cron): after a reboot type %s\n' \
      "$name run --background$where"
  fi
  printf '\nNext:\n'
  printf '  %s token create%s      # prints a token ...\n' "$name" "$where"
  printf '  mycelium join TOKEN        # ... to type on another machine where Mycelium is installed\n'
}

# leave_with PROGRAM
leave_with() {
  step "$1" leave --yes --abandon --wipe --state="$state"
}

# After --uninstall the program is missing, and the node cannot leave without. In a subshell, because the data can be deleted
# even if there is no program to be had.
leave_with_another() (
  say "Getting the program once more, because the node needs it to leave"
  trap clean_up EXIT
  make_work
  if [ -z "$source" ]; then
    check_platform
    check_tools
    fetch_release
  elif [ -x "$source/dist/mycelium" ]; then
    new=$source/dist/mycelium
  else
    build
  fi
  leave_with "$new"
)

# For --purge: a node that disappears without leaving keeps its vote, and the others could lose their quorum.
leave_network() {
  [ "$purge" = yes ] && has_node || return 0
  say "Leaving the network"
  if [ -x "$program" ]; then
    ! leave_with "$program" || return 0
  else
    ! leave_with_another || return 0
  fi
  say "This node could not leave its network. If that has other nodes, \`mycelium node list\` shows this one there, and" \
    "\`mycelium node remove ID\` takes it out"
}

# is_own PATH: whether a node has made this entry of its state directory.
is_own() {
  name=${1##*/}
  case ${name%.new} in
    node.key | joining.key | isolation.key | isolation.renewed | authority.key | https.pem | https.public) ;;
    genesis.cbor | grant.cbor | members.cbor | spores.cbor | system.state | system-[ab].state | replica.life | replica.forgotten) ;;
    acts.cbor | known-addresses | state.json | config.toml | network-settings.json | lock | lock-journal | guard.so) ;;
    mycelium.log | mycelium.log.1 | mycelium.pid | mycelium.sock | last-backup | log-archived | log-part | update-attempt | votes) ;;
    log | files | copies | slots | update | left-[0-9a-f]*-[0-9]*) ;;
    # Each database is a directory. A file with such a name is a backup.
    mycelium.db | mycelium.*.[0-9]*.db | *.left-[0-9a-f]*-[0-9]* | *.dropped-[0-9]*) [ -d "$1" ] ;;
    *) return 1 ;;
  esac
}

# Deletes only what nodes have made: people keep backups and certificates in the state directory, too.
delete_data() {
  [ -d "$state" ] || return 0
  say "Deleting the data in $state"
  others=''
  for entry in "$state"/* "$state"/.[!.]*; do
    [ -e "$entry" ] || [ -L "$entry" ] || continue
    if ! is_own "$entry"; then
      others="$others ${entry##*/}"
    elif [ "$dry_run" = no ]; then
      rm -rf "$entry"
    fi
  done
  if [ -n "$others" ]; then
    say "$state stays, with what is not Mycelium's:$others"
  else
    # A mount point cannot be removed.
    step rmdir "$state" 2>/dev/null || :
  fi
}

remove() {
  leave_network
  say "Stopping the node"
  if [ "$service" = systemd ] && [ -f "$units/mycelium.service" ]; then
    step systemctl disable -q --now mycelium.service mycelium-helper.socket 2>/dev/null || :
    step rm -f "$units/mycelium.service" "$units/mycelium-helper.socket" "$units/mycelium-helper@.service"
    step systemctl daemon-reload
  else
    stop_background
    [ "$dry_run" = yes ] || remove_from_boot
  fi
  say "Removing the program"
  step rm -f "$program" "$program.previous"
  step rm -rf "$library" "$cache"
  if [ "$purge" = no ]; then
    if has_node; then
      say "The data stays in $state. The node is still a member of its network; install.sh --purge takes it out and deletes the data"
    else
      say "There is no node in $state"
    fi
    return 0
  fi
  if [ -n "$chosen_state" ] && ! has_node && ! [ -f "$state/state.json" ]; then
    say "$state holds no data of Mycelium: it stays as it is"
    return 0
  fi
  delete_data
  if [ -n "$owner" ]; then
    step rm -rf /etc/mycelium
    ! id "$owner" >/dev/null 2>&1 || remove_user
  elif [ -z "$chosen_state" ]; then
    # Also removes the directory above, unless others use it.
    rmdir "${state%/*}" 2>/dev/null || :
  fi
}

install() {
  check_platform
  [ -n "$source" ] || check_tools
  ! is_shared || fail "$state has other files or is a whole disk, and only the node could open it afterwards:" \
    "choose a directory of its own, as --state $state/mycelium"
  check_space
  check_ports
  [ -f "$program" ] || undo=$([ "$dry_run" = yes ] && echo no || echo yes)
  trap clean_up EXIT
  trap 'exit 129' HUP
  trap 'exit 130' INT
  trap 'exit 143' TERM
  make_work
  new='' new_core='' restart=no upgraded=no
  if [ -n "$source" ]; then build; else fetch_release; fi
  make_user
  make_state
  if [ -n "$new" ]; then
    new_core=$(core_of "$new")
    check_machine
    [ ! -f "$program" ] || ! has_node || upgraded=yes
    install_files
  fi
  install_key
  give_state
  had_node=no
  ! has_node || had_node=yes
  make_node
  undo=no
  install_units
  if [ "$start" = no ]; then
    [ "$had_node" = no ] || [ -z "$join" ] || fail "the node that is here joins only while it runs: leave out --no-start"
    say "Installed; \`$program run --background --state $state\` starts the node"
    return 0
  fi
  start_node
  # Before what may fail: the node then stays installed, and must not be gone after the next boot.
  start_at_boot
  join_again
  wait_healthy
  [ "$dry_run" = yes ] || remove_leftovers
  next_steps
}

main() {
  set -eu
  undo=no made_prefix=no made_cache=no made_state=no made_user=no
  failure=2
  parse_arguments "$@"
  failure=1
  chosen_state=$state
  choose_source
  choose_places
  umask 022
  [ -n "$source$from" ] || url=${url:-$release_url}
  if [ "$uninstall" = yes ]; then
    remove
    return 0
  fi
  if [ -z "$source$from" ]; then
    [ -n "$url" ] || fail "this copy of install.sh belongs to no release: name one with --url URL or --from DIR, or run it in a checkout"
  fi
  install
}

{ main "$@"; }
