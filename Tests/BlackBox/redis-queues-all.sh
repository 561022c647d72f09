#!/usr/bin/env bash
# runs: release
# The job queues that redis-queues.sh leaves out work with the atomic Redis port, and so do other libraries that change
# several keys at once.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"

queues_work --except "${main_queues[@]}"
