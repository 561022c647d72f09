#!/usr/bin/env bash
# runs: alone
# The upgrade of rolling-upgrade-from-0.6.sh, from release 0.8. While the releases are mixed, puts without a context race
# at all members, and no acknowledged write is lost.
RELEASE=0.8 exec bash "$(dirname "${BASH_SOURCE[0]}")/rolling-upgrade-from-0.6.sh"
