# Three nodes for development, without TLS or users, at 127.0.0.1:7001 to 7003. No container engine has run this file.
#   docker compose -f docs/deploy/compose.yaml up
name: raftd

x-node: &node
  build: {context: ../.., dockerfile: docs/deploy/Dockerfile}
  restart: unless-stopped
  mem_limit: 1g
  environment:
    RAFTD_LISTEN: 0.0.0.0:7001
    RAFTD_CLUSTER: 1=node1:7001,2=node2:7001,3=node3:7001
    RAFTD_PROTOCOLS: view,etcd,kv,redis
    RAFTD_ALLOWED_HOSTS: node1,node2,node3

services:
  node1:
    <<: *node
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
