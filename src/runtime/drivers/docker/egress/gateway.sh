#!/bin/bash
# The main process of a gateway. It raises the link to the space last, so that no packet passes before the rules are
# loaded. It exits as soon as one of its programs or the link is gone, and the server then replaces it.
# The environment holds ADDRESS and the three configurations NFTABLES, DNSMASQ and HAPROXY.
set -e
export TMPDIR=/dev/shm
cd /dev/shm

# Keeps the latest 500 to 1,000 denied names as lines of "TIME PROTOCOL PORT HOST", and passes errors on to the log.
record_denials() {
  exec mawk -W interactive '
    function record(line) {
      print systime(), substr(line, 1, 300) >"denied"
      fflush("denied")
      if (++count % 500 == 0) { close("denied"); system("mv denied denied.old") }
    }
    / config [^ ]+ is NXDOMAIN$/ { record("dns 0 " $(NF - 2)) }
    $1 == "PR" { record("tcp " $2 " " (NF == 4 && $4 ~ /^[a-z0-9._-]*[a-z0-9]$/ ? $4 : $3)) }
    /^dnsmasq: / { print }'
}

nft -f - <<<"$NFTABLES"
# shellcheck disable=SC2016 # The variables are those of awk.
mawk 'NR == FNR { if ($1 == "nameserver") servers[$2]; next }
  sub(/UPSTREAM$/, "") { for (server in servers) print $0 server; next }
  { print }' <(echo; cat /etc/resolv.conf) - <<<"$DNSMASQ" >dnsmasq.conf
echo "$HAPROXY" >haproxy.cfg

mkfifo log
record_denials <log &
dnsmasq --keep-in-foreground --pid-file= --conf-file=dnsmasq.conf &>log &
haproxy -db -f haproxy.cfg >log &

until [ "$(ss -4Htln 'sport = 1053 or sport = 1443' | wc -l)" = 2 ]; do
  [ "$(jobs -rp | wc -l)" = 3 ]
  sleep 0.02
done
until ip address add "$ADDRESS/30" dev space 2>/dev/null; do
  [ $SECONDS -lt 120 ] || { echo "no space was connected" >&2; exit 1; }
  sleep 0.05
done
grep -q ^Deleted < <(ip monitor link) &
ip link set space up
wait -n
