# A node image built from the Debian package. docs/containers.md explains how to build it.
FROM debian:12

COPY swarmoracle_*.deb /tmp/
# Volumes and Kubernetes refer to the user by its numeric id.
# hadolint ignore=DL3008
RUN groupadd --system --gid 997 swarmoracle \
  && useradd --system --uid 997 --gid 997 --no-create-home --home-dir /var/lib/swarmoracle \
    --shell /usr/sbin/nologin swarmoracle \
  && apt-get update \
  && apt-get install -y --no-install-recommends systemd-standalone-sysusers /tmp/swarmoracle_*.deb \
  && rm -rf /tmp/swarmoracle_*.deb /var/lib/apt/lists/* \
  && install -d -m 0700 -o swarmoracle -g swarmoracle /var/lib/swarmoracle /run/founders \
    /run/founder-1 /run/founder-2 /run/founder-3 /run/founder-4 /run/invitation \
  && install -d -m 0755 -o swarmoracle -g swarmoracle /run/ca
COPY run-node /usr/local/bin/

USER 997:997
VOLUME /var/lib/swarmoracle
EXPOSE 4001/udp 8001/tcp
HEALTHCHECK --interval=5s --timeout=3s --start-period=15m \
  CMD ["swarmoracle", "node", "health", "--dir", "/var/lib/swarmoracle/node"]
CMD ["run-node"]
