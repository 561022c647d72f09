#!/usr/bin/env bash
# runs: release
# The changes of security-changes.sh, with a kill -9 at every step.
KILLS=1 exec bash "$(dirname "${BASH_SOURCE[0]}")/security-changes.sh"
