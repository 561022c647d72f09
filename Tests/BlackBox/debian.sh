#!/usr/bin/env bash
# runs: release
# The Debian package, on three fresh machines without Swift: it serves, the commands of the operator's guide make a
# secure cluster, and neither an upgrade nor a removal loses anything. Each machine is a container that boots systemd.
#
# PACKAGE can name a package to check, in place of a new one from tools/release.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
if ((EUID != 0)); then
    echo "the Debian package was NOT checked: containers need root"
    exit 0
fi
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$here/lib/nodes.sh"
require_packages curl iproute2 lintian mmdebstrap redis-tools systemd-container || exit 1

if [[ -z ${PACKAGE-} ]]; then
    cd "$root" && source Tests/BlackBox/lib/optimized.sh
    tools/release --programs "$PROGRAMS" "$folder" >"$folder/making.log" 2>&1 ||
        fail "tools/release fails" "$folder/making.log"
    PACKAGE=$(tail -n 2 "$folder/making.log" | head -n 1)
fi
lintian --fail-on error "$PACKAGE" >"$folder/lintian.log" 2>&1 &
lintian=$!

# The machines have no way out, so apt downloads what the package depends on beforehand, and installs none of it.
suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
depends=$(dpkg-deb --field "$PACKAGE" Depends)
system=$root/.build/debian-$suite-$(cksum <<<"$depends" | cut -d ' ' -f 1)
if [[ ! -d $system ]]; then
    unshare --mount mmdebstrap --variant=apt --include=systemd-sysv,sudo --skip=cleanup/apt \
        --customize-hook="chroot \"\$1\" apt-get satisfy -y --download-only --no-install-recommends '$depends'" \
        "$suite" "$folder/system" >"$folder/system.log" 2>&1 || fail "Debian cannot be installed" "$folder/system.log"
    mv "$folder/system" "$system" || exit 1
fi

unshare --net --mount --cgroup bash "$here/debian/machines.sh" "$system" "$(realpath "$PACKAGE")"
status=$?
wait "$lintian" || fail "lintian finds errors" "$folder/lintian.log"
exit "$status"
