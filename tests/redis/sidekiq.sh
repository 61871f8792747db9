#!/usr/bin/env bash
# Sidekiq: a scheduled job, a retry and the API; then jobs while the leader is killed. A job in progress is only in its worker.
# shellcheck source=tests/redis/common.sh
source "$(dirname "$0")/common.sh"

# Unpacks the libraries, which are plain Ruby.
debian_create() (
    mkdir -p "$INSTALLED" && cd "$INSTALLED" && apt-get download "$@" || exit
    for package in ./*.deb; do dpkg-deb -x "$package" . || exit; done
)

from_debian() {
    local gems
    need apt-get
    install_once "sidekiq 6.4.1" debian_create ruby-sidekiq=6.4.1+dfsg-1 ruby-redis ruby-connection-pool ruby-rack
    gems=$INSTALLED/usr/share/rubygems-integration/all/gems
    RUBYLIB=$(printf %s: "$gems"/*/lib)$INSTALLED/usr/lib/ruby/vendor_ruby
    export RUBYLIB PATH=$gems/sidekiq-6.4.1/bin:$PATH
}

read_kills "$@"
need ruby
# The one on the PATH, so that any version can be tried.
command -v sidekiq > /dev/null || from_debian
start_nodes

program=$SCRIPTS/programs/sidekiq_jobs.rb
start worker ruby -S sidekiq --require "$program" --concurrency 10
timeout 60 ruby "$program" check
enqueue_under_kills ruby "$program" produce
drain 15
report_jobs "$(ruby -S sidekiq --version)"
