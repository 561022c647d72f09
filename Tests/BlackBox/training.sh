#!/usr/bin/env bash
# runs: release
# The loads from which tools/release takes its profile still run, and each node ends by itself when it is stopped.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/optimized.sh
exec Benchmarks/Training/run 1
