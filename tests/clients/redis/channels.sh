#!/usr/bin/env bash
# The channel layer of Django Channels, whose consumer ends with its connection, while the leader changes.
# shellcheck source=tests/clients/redis/common.sh
source "$(dirname "$0")/common.sh"

[[ $SERVER == raftd ]] || skip "one Redis has no leader to change"
from_pypi channels==4.3.2 channels-redis==4.3.0
work_through_changes Channels python3 -m channels_layer
