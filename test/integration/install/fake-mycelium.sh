#!/bin/sh
# Replaces the executable in tests of install.sh. It records how it was called, and looks like a node to install.sh.
# FAKE_FAILS names commands that must fail. FAKE_REVERTS is the digest of a program that is reverted when it starts, so
# that the previous one runs again.
command=${1:-}
state=''
for word in "$@"; do case $word in --state=*) state=${word#--state=} ;; esac; done
printf '%s\n' "$*" >>"$FAKE_CALLS"
case " ${FAKE_FAILS:-} " in *" $command "*) echo "$command was refused" >&2; exit 1 ;; esac
case $command in
  --launcher-verify | doctor) ;;
  --launcher-info) printf '{"coreSha256":"%s"}\n' "$(sha256sum "$0" | cut -d ' ' -f 1)" ;;
  init | join) : >"$state/state.json" && : >"$state/node.key" ;;
  run)
    echo 1 >"$state/mycelium.pid"
    [ -n "${FAKE_REVERTS:-}" ] || exit 0
    mkdir -p "$state/slots"
    printf 'payload %s\nrefused %s\nreason it hung\n' "$FAKE_REVERTS" "$FAKE_REVERTS" >"$state/slots/record"
    ;;
  leave) rm -f "$state/node.key" "$state/mycelium.pid" ;;
  stop) rm -f "$state/mycelium.pid" ;;
  status) [ -f "$state/mycelium.pid" ] && echo healthy ;;
  *) exit 2 ;;
esac
