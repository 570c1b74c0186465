# Three replicas on one machine, each with a volume of its own: README.md.
name: rstore

x-replica: &replica
  image: ${RSTORE_IMAGE:-rstore-replica:0.2.0}
  restart: unless-stopped
  # On SIGTERM a replica hands its leadership over and writes everything to the disk.
  stop_grace_period: 30s
  healthcheck:
    # No spaces in the script: Podman splits an argument at them.
    test: [CMD, node, -e, "fetch('http://127.0.0.1:4201/readyz').then(({ok})=>process.exit(ok?0:1))"]
    interval: 10s
    timeout: 5s
    # No start_interval: Docker before version 25 and Podman refuse it.
    start_period: 60s

x-settings: &settings
  # An empty replica joins the cluster of the others.
  RSTORE_JOIN: http://r1:4101,http://r2:4101,http://r3:4101
  RSTORE_CLIENT_LISTEN: 0.0.0.0:4001
  RSTORE_PEER_LISTEN: 0.0.0.0:4101
  RSTORE_METRICS_LISTEN: 0.0.0.0:4201

services:
  r1:
    <<: *replica
    environment:
      <<: *settings
      RSTORE_NAME: r1
      RSTORE_CLIENT_ADVERTISE: http://r1:4001
      RSTORE_PEER_ADVERTISE: http://r1:4101
    ports: ["127.0.0.1:4001:4001", "127.0.0.1:4201:4201"]
    volumes: ["r1:/var/lib/rstore"]
  r2:
    <<: *replica
    environment:
      <<: *settings
      RSTORE_NAME: r2
      RSTORE_CLIENT_ADVERTISE: http://r2:4001
      RSTORE_PEER_ADVERTISE: http://r2:4101
    ports: ["127.0.0.1:4002:4001", "127.0.0.1:4202:4201"]
    volumes: ["r2:/var/lib/rstore"]
  r3:
    <<: *replica
    environment:
      <<: *settings
      RSTORE_NAME: r3
      RSTORE_CLIENT_ADVERTISE: http://r3:4001
      RSTORE_PEER_ADVERTISE: http://r3:4101
    ports: ["127.0.0.1:4003:4001", "127.0.0.1:4203:4201"]
    volumes: ["r3:/var/lib/rstore"]

  # Creates the cluster, once: when all three are empty.
  setup:
    image: ${RSTORE_IMAGE:-rstore-replica:0.2.0}
    depends_on: [r1, r2, r3]
    restart: on-failure
    # As the first process of a container, the shell ignores SIGTERM. It has nothing to save.
    stop_signal: SIGKILL
    environment:
      RSTORE_ENDPOINTS: http://r1:4001,http://r2:4001,http://r3:4001
    entrypoint: [sh, -ec]
    command:
      - |
        # For empty replicas, status prints advice that this script follows by itself.
        if [ "$$(rstore status --only 2>/dev/null | grep -c uninitialized)" = 3 ]; then
          rstore bootstrap --peer-url http://r1:4101
        fi
        rstore health

volumes:
  r1:
  r2:
  r3:
