# Debian packages that tests need. Sourced, not run.

# needs_package NAME: installs a package if it is missing. Without root, ends the test with the command to type.
needs_package() {
    local output
    dpkg-query -W -f '${db:Status-Status}\n' "$1" 2>/dev/null | grep -qx installed && return
    if ((EUID != 0)); then
        echo "FAILED: this test needs the package $1. Install it: sudo apt-get install $1" >&2
        exit 1
    fi
    # One script at a time, because apt-get does not wait for another update.
    output=$(exec 2>&1 9</var/lib/apt && flock 9 && apt-get -qq update && DEBIAN_FRONTEND=noninteractive \
        apt-get -qq -o DPkg::Lock::Timeout=300 install -y --no-install-recommends "$1") && return
    echo "FAILED: the package $1 could not be installed: ${output##*$'\n'}" >&2
    exit 1
}
