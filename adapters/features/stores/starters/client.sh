#!/usr/bin/env bash
# One operation a line on standard input, one answer a line on standard output. Never retry, never cache; log to standard error.
url=http://$1:$2/kv

# Prints the body, the status and the exit code of curl.
connect() { curl --silent --noproxy '*' --max-time 2 --write-out ' %{http_code} %{exitcode}' "$@"; }

perform() {
  local f=$1 key=$2 reply
  case $f in # FILL IN: how your system is asked.
    read) reply=$(connect "$url/$key") ;;
    write) reply=$(connect -X PUT --data "$3" "$url/$key") ;;
    cas) reply=$(connect --data "$3 $4" "$url/$key") ;;
    *) echo '"type":"fail","error":"unsupported"' && return ;;
  esac
  case $f:$reply in
    read:*' 200 0') echo '"type":"ok","value":'"${reply%% *}" ;; # ok: it was done; a read has a number,
    read:*' 404 0') echo '"type":"ok","value":null' ;;           # or null
    *' 200 0') echo '"type":"ok"' ;;
    *' 409 0') echo '"type":"fail","error":"refused"' ;; # fail: the server says that it changed nothing
    *' 7') echo '"type":"fail","error":"no connection"' ;;           # fail: nothing was sent
    *) echo '"type":"info","error":"no answer"' ;;                   # info: perhaps it was done, or will be
  esac
}

# The fields always come in this order: {"id":1,"f":"cas","key":"r0","value":[7,9],…}
while read -r line; do
  read -r _ id _ f _ key _ value second _ <<<"${line//[^a-z0-9-]/ }"
  echo "{\"id\":$id,$(perform "$f" "$key" "$value" "$second")}"
done
