#!/bin/sh
# Serves the demo's page with whichever program the image has.
# shellcheck disable=SC2016 # Perl expands its own variables.

cd /workspace || exit
has() { command -v "$1" >/dev/null; }
[ -e index.html ] || echo '${__PAGE__}' >index.html
echo "Serving /workspace on port ${__PORT__}"
busybox --list 2>/dev/null | grep -qx httpd && exec busybox httpd -f -v -p "127.0.0.1:${__PORT__}"
has python3 && exec python3 -m http.server --bind 127.0.0.1 "${__PORT__}"
has node && exec node -e 'http.createServer((_, out) => out.end(fs.readFileSync("index.html"))).listen(${__PORT__}, "127.0.0.1")'
has perl && exec perl -MIO::Socket::INET -e '$SIG{PIPE} = "IGNORE";
  $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:${__PORT__}", Listen => 16, ReuseAddr => 1);
  while ($client = $server->accept) { 1 while <$client> =~ /\S/; print $client "HTTP/1.0 200 OK\r\n\r\n", qx(cat index.html); close $client }'
exec nc -lk -p "${__PORT__}" -e sh -c 'sed -n "/^.$/q"; printf "HTTP/1.0 200 OK\r\n\r\n"; cat index.html'
