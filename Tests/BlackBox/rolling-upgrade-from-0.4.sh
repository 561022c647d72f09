#!/usr/bin/env bash
# runs: release
# The rolling upgrade from release 0.4, whose atomic operations go on while the releases are mixed.
RELEASE=0.4 exec bash "$(dirname "${BASH_SOURCE[0]}")/rolling-upgrade.sh"
