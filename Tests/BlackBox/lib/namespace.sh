# Runs a test in its own network and mount namespaces. Sourced first, not run.
source "$(dirname "${BASH_SOURCE[0]}")/../../../tools/lib/install.sh"

if [[ -z ${IS_IN_NAMESPACE-} ]]; then
    # Installed now, because there is no network in the namespace.
    require_packages iproute2 nftables || exit 1
    options=(--net --mount)
    # Users other than root need a user namespace as well.
    ((EUID == 0)) || options+=(--map-root-user)
    IS_IN_NAMESPACE=1 exec unshare "${options[@]}" bash "$0" "$@"
fi
ip link set lo up || exit 1
