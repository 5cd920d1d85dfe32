# The gateway of spaces with an egress list: a packet filter, a DNS forwarder, and a proxy that checks host names.
# Each host builds this file once. knot passes its scripts and rules to every container that it creates.
FROM docker.io/library/debian:13-slim

RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends dnsmasq-base haproxy iproute2 nftables \
 && rm -rf /var/lib/apt/lists/* \
 && find / -xdev -type f -perm /6000 -exec chmod a-s {} +
