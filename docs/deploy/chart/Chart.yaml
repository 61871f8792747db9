apiVersion: v2
name: raftd
description: An in-memory key-value database, replicated with Raft
version: 0.2.0
appVersion: 0.2.0
# Pod ordinals that start at 1.
kubeVersion: ">=1.31.0-0"
