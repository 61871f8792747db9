#!/usr/bin/env bash
# Runs the scripts named, or all of them, and prints a table. The output of a script is shown only if it fails.
(($# > 0)) || set -- redis-py django sentinel import sidekiq bullmq celery rq arq channels
FOLDER=$(dirname "$0") exec "$(dirname "$0")/../etcd/all.sh" "$@"
