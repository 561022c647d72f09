# Installs what a test or a benchmark needs. Sourced, not run.

# require_packages PACKAGE…: installs the Debian packages that are missing. Without root, or on another system, it says
# what to install, and fails.
require_packages() {
    local package missing=()
    for package in "$@"; do
        dpkg-query -W -f '${db:Status-Status}\n' "$package" 2>/dev/null | grep -qx installed || missing+=("$package")
    done
    ((${#missing[@]})) || return 0
    if ((EUID != 0)) || ! command -v apt-get >/dev/null; then
        echo "Debian packages are missing. Install them and try again:" >&2
        echo "    sudo apt-get update && sudo apt-get install -y --no-install-recommends ${missing[*]}" >&2
        return 1
    fi
    echo "installing ${missing[*]}" >&2
    # Another script may be installing too. apt waits for the lock of its packages, but not for that of its lists.
    (
        flock 9
        apt-get -qq update &&
            DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 install -y --no-install-recommends \
                "${missing[@]}" >/dev/null
    ) 9</etc/apt >&2 && return
    echo "${missing[*]} could not be installed; see the output of apt-get above" >&2
    return 1
}

# unpack_package PACKAGE FOLDER: unpacks a Debian package into a folder, unless that exists. This is for packages whose
# installation would start a service, now or at the next boot.
unpack_package() {
    [[ -d $2 ]] && return
    mkdir -p "$(dirname "$2")" || return
    (
        download=$(mktemp -d "$2.XXXXXX") && cd "$download" || exit
        trap 'rm -rf "$download"' EXIT
        fetch() { apt-get -qq -o APT::Sandbox::User="$(id -un)" download "$1"; }
        { fetch "$1" 2>/dev/null || { flock /etc/apt apt-get -qq update && fetch "$1"; }; } &&
            dpkg-deb -x ./*.deb files && mv -T files "$2"
    ) >&2 && return
    echo "$1 could not be downloaded; see the output of apt-get above" >&2
    return 1
}

# pip_install VENV ARGUMENT…: installs into a virtual environment, which it creates if necessary. Another script may be
# installing too.
pip_install() (
    mkdir -p "$1" && exec 9<"$1" && flock 9 || exit
    { [[ -x $1/bin/pip ]] || /usr/bin/python3 -m venv "$1"; } && "$1/bin/pip" install --quiet --no-compile "${@:2}"
)

# require_python_package VENV MODULE REQUIREMENT: installs a package from PyPI into a virtual environment, if it is
# missing there. Needs the Debian package python3-venv.
require_python_package() {
    { [[ -d $1 ]] && flock "$1" "$1/bin/python" -c "import $2" 2>/dev/null || pip_install "$1" "$3"; } && return
    echo "$3 could not be installed in $1; see the output above" >&2
    return 1
}
