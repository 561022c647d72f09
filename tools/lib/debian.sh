# Makes the Debian package of a release, with debhelper. Sourced, not run.
debian_files=$(cd "$(dirname "${BASH_SOURCE[0]}")/debian" && pwd)

# make_debian_package RELEASE VERSION SECONDS: writes toystore_VERSION_ARCHITECTURE.deb beside the folder of a release,
# and uses that folder for its work. SECONDS is the time of the last change, since 1970.
make_debian_package() (
    # Debian requires an address. Unless the builder gives one, it is in a domain that cannot exist.
    maintainer="${DEBFULLNAME:-Toystore} <${DEBEMAIL:-nobody@toystore.invalid}>"
    umask 022
    cd "$1" && cp -R "$debian_files" debian || exit
    control=$(<debian/control)
    echo "${control/MAINTAINER/"$maintainer"}" >debian/control
    printf 'toystore (%s) stable; urgency=medium\n\n  * Release %s.\n\n -- %s  %s\n' \
        "$2" "$2" "$maintainer" "$(date -uR -d "@$3")" >debian/changelog
    # The unit is derived from that of the tarball, so that both have the same protections. DynamicUser implies two.
    sed -e '1i # A Toystore node. Its settings are in /etc/toystore-node.env.' -e '/^\[Unit\]/,$!d' \
        -e '/^Description=/a Documentation=man:toystore-node(1)' -e '/^# The data is really here/d' \
        -e 's#/usr/local/#/usr/#g; s#/var/lib/private/#/var/lib/#; s#^SupplementaryGroups=#Group=#' \
        -e 's#^DynamicUser=yes#User=toystore\nRemoveIPC=yes\nRestrictSUIDSGID=yes#' \
        toystore-node.service >debian/toystore.toystore-node.service || exit
    sed -i '1{/^#!/d}' share/bash-completion/completions/* || exit
    # Debian has these libraries as packages.
    rm -r licences/{liblua5.1-0,lua-bitop,lua-cjson,libmd0} || exit
    dpkg-buildpackage --build=binary --no-sign --no-pre-clean --ignore-builtin-builddeps
)
