# For scripts whose loads are too much for a debug build. Unless PROGRAMS names optimized programs, this builds them.
# Sourced first in the root, not run.
source tools/lib/builds.sh
if [[ ${PROGRAMS:-debug} == *debug ]]; then
    build_programs planted toystore-node toystore toystore-bench toystore-sim >&2 || exit 1
    export PROGRAMS=$PWD/${built[planted]}
fi
