# Build on Linux, from the repository's root:
#   deno task compile && docker build -f deploy/Dockerfile -t knot dist
ARG BASE_IMAGE=debian:bookworm-slim
FROM ${BASE_IMAGE}

RUN useradd --uid 10001 --user-group --home-dir /var/cache/knot knot \
  && install -d -o knot -g knot -m 700 /etc/knot /var/lib/knot /var/cache/knot
COPY knot /usr/local/bin/knot

USER 10001:10001
ENV KNOT_DATA_DIR=/var/lib/knot
# With KNOT_JOIN_TOKEN, the first start writes the cluster's keys to /etc/knot.
VOLUME /etc/knot /var/lib/knot
EXPOSE 3000 3100/tcp 3100/udp
ENTRYPOINT ["knot"]
CMD ["server"]
