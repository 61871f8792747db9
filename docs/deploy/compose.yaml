# Three nodes for development, without TLS or users, at 127.0.0.1:7001 to 7003.
#   docker compose -f docs/deploy/compose.yaml up
name: raftd

x-node: &node
  image: raftd:0.2.0
  pull_policy: never
  restart: unless-stopped
  mem_limit: 1g
  read_only: true
  cap_drop: [ALL]
  # For `up --wait`, and for services that depend on a node. It passes once the node serves linearizable reads.
  healthcheck: {test: raftctl auth status, interval: 5s, timeout: 10s, start_period: 60s}
  environment:
    RAFTD_LISTEN: 0.0.0.0:7001
    RAFTD_CLUSTER: 1=node1:7001,2=node2:7001,3=node3:7001
    # The ports are published on loopback only, but other containers of this project can read and write everything.
    RAFTD_INSECURE: "true"
    RAFTD_PROTOCOLS: view,etcd,kv,redis
    RAFTD_ALLOWED_HOSTS: node1,node2,node3

services:
  node1:
    <<: *node
    build: {context: ../.., dockerfile: docs/deploy/Dockerfile}
    command: [--id=1, "--advertise=127.0.0.1:7001"]
    ports: ["127.0.0.1:7001:7001"]
    volumes: ["data1:/var/lib/raftd"]
  node2:
    <<: *node
    command: [--id=2, "--advertise=127.0.0.1:7002"]
    ports: ["127.0.0.1:7002:7001"]
    volumes: ["data2:/var/lib/raftd"]
  node3:
    <<: *node
    command: [--id=3, "--advertise=127.0.0.1:7003"]
    ports: ["127.0.0.1:7003:7001"]
    volumes: ["data3:/var/lib/raftd"]

volumes: {data1: {}, data2: {}, data3: {}}
