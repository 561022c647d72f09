#!/usr/bin/env bash
# runs: release
# Celery, BullMQ and Sidekiq run each job once at the atomic Redis port, with producers and workers at different nodes.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"

queues_work "${main_queues[@]}"
