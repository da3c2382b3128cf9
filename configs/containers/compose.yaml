# Four nodes on one host, of which one may fail, behind a load balancer at https://127.0.0.1:8080:
#
#   docker compose -f configs/containers/compose.yaml up --detach
#
# The first start creates the cluster. docs/containers.md explains how to build the image, connect
# an agent and add a node.
x-node: &node
  image: swarmoracle
  restart: unless-stopped
  depends_on:
    plan:
      condition: service_completed_successfully
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 30s
  ulimits:
    nofile: 65536
    core: 0

services:
  plan:
    image: swarmoracle
    network_mode: none
    entrypoint: [bash, -c]
    # One volume per initial member: a container with all the keys could act as a quorum.
    command:
      - |
        set -e
        cd /run/founders
        test -e cluster.json ||
          swarmoracle cluster plan --dir /run/founders --archives --tls-name proxy 10.90.0.1{1,2,3,4}
        for n in 1 2 3 4; do
          for file in node-$$n.tar master-keys/node-$$n.key; do
            test ! -e $$file || mv $$file /run/founder-$$n/
          done
        done
        if grep -q https:// cluster.json; then install -m 644 ca.crt /run/ca/; fi
    volumes:
      - ca:/run/ca
      - founders:/run/founders
      - founder-1:/run/founder-1
      - founder-2:/run/founder-2
      - founder-3:/run/founder-3
      - founder-4:/run/founder-4

  node-1:
    <<: *node
    hostname: node-1
    networks:
      swarm:
        ipv4_address: 10.90.0.11
        aliases: [nodes]
    volumes: ["node-1:/var/lib/swarmoracle", "founder-1:/run/founders:ro"]

  node-2:
    <<: *node
    hostname: node-2
    networks:
      swarm:
        ipv4_address: 10.90.0.12
        aliases: [nodes]
    volumes: ["node-2:/var/lib/swarmoracle", "founder-2:/run/founders:ro"]

  node-3:
    <<: *node
    hostname: node-3
    networks:
      swarm:
        ipv4_address: 10.90.0.13
        aliases: [nodes]
    volumes: ["node-3:/var/lib/swarmoracle", "founder-3:/run/founders:ro"]

  node-4:
    <<: *node
    hostname: node-4
    networks:
      swarm:
        ipv4_address: 10.90.0.14
        aliases: [nodes]
    volumes: ["node-4:/var/lib/swarmoracle", "founder-4:/run/founders:ro"]

  # A fifth node, which joins with the invitation that the operator writes.
  invited:
    <<: *node
    profiles: [invited]
    hostname: node-5
    networks:
      swarm:
        ipv4_address: 10.90.0.15
        aliases: [nodes]
    volumes: ["node-5:/var/lib/swarmoracle", "invitation:/run/founders:ro"]

  # Runs one command with the operator's key and token:
  #
  #   docker compose -f configs/containers/compose.yaml run --rm operator cluster status
  operator:
    image: swarmoracle
    profiles: [operator]
    # The context gives every command the cluster's addresses, CA and operator token.
    entrypoint:
      - sh
      - -c
      - swarmoracle context add compose --dir plan >/dev/null && exec swarmoracle "$$@"
      - sh
    environment:
      XDG_CONFIG_HOME: /tmp
    working_dir: /run
    networks: [swarm]
    volumes: ["founders:/run/plan", "invitation:/run/invitation"]

  proxy:
    image: haproxy:2.6
    restart: unless-stopped
    depends_on:
      plan:
        condition: service_completed_successfully
    # A cluster that was planned without TLS has no CA.
    command:
      - sh
      - -c
      - test -e /run/ca/ca.crt || export PLAIN=1; exec haproxy -W -db -f /usr/local/etc/haproxy/haproxy.cfg
    environment:
      NODES: nodes:8001
    networks: [swarm]
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro", "ca:/run/ca:ro"]

volumes:
  ca:
  founders:
  founder-1:
  founder-2:
  founder-3:
  founder-4:
  invitation:
  node-1:
  node-2:
  node-3:
  node-4:
  node-5:

networks:
  swarm:
    ipam:
      config:
        - subnet: 10.90.0.0/24
