# The part of debian.sh that runs in its own namespaces for networks, mounts and cgroups: machines.sh SYSTEM PACKAGE.
system=$1 package=$2
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib/nodes.sh"

# -- The machines --

groups=/sys/fs/cgroup/toystore-test-$$
inits=()
switch_off() {
    until find "$groups" -depth -type d -delete; do
        grep -rh --include cgroup.procs . "$groups" | xargs -r kill -KILL
        sleep 0.2
    done 2>/dev/null
    wait 2>/dev/null
    clean_up
}
mount -t tmpfs run /run && mount -t tmpfs cover /sys/fs/cgroup || exit 1
if ! mount -t cgroup2 cgroups /sys/fs/cgroup || ! mkdir "$groups"; then
    echo "the Debian package was NOT installed: this host does not let a container have cgroups"
    exit 0
fi
trap switch_off EXIT
ip link add switch up type bridge && ip address add 10.0.0.100/24 dev switch || exit 1

# on NUMBER COMMAND…: runs a command on the machine with the address 10.0.0.NUMBER.
on() { nsenter --all --target "${inits[$1]}" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "${@:2}"; }
# near COMMAND…: runs a program of this host in the network of the first machine.
near() { nsenter --net --target "${inits[1]}" "$@"; }
must() { "$@" >"$folder/out" 2>&1 || fail "this fails: $*" "$folder/out"; }
prints() {
    must "${@:2}"
    [[ $(<"$folder/out") == "$1" ]] || fail "this does not print $1: ${*:2}" "$folder/out"
}

boot() {
    local disk=/run/machines/$1
    mkdir -p "$disk"/{upper,work,root} "$groups/$1"
    : >"$folder/n$1.log"
    must mount -t overlay disk -o "lowerdir=$system,upperdir=$disk/upper,workdir=$disk/work" "$disk/root"
    (
        echo "$BASHPID" >"$groups/$1/cgroup.procs" &&
            exec systemd-nspawn --boot --directory "$disk/root" --machine "n$1" --register=no --keep-unit \
                --link-journal=no --network-bridge switch --bind-ro /run/packages:/mnt
    ) >"$folder/n$1.log" 2>&1 </dev/null &
    says "n$1" 'Reached target.*Multi-User' 60
    inits[$1]=$(pgrep -P $!)
    must nsenter --net --target "${inits[$1]}" sh -c "ip address add 10.0.0.$1/24 dev host0 && ip link set host0 up"
}

# The next release is this one with a higher version.
install -D "$package" /run/packages/this.deb && dpkg-deb --raw-extract "$package" /run/next || exit 1
sed -i 's/^Version: .*/&.1/' /run/next/DEBIAN/control
must dpkg-deb -Znone --build /run/next /run/packages/next.deb
# Release 0.5 had its settings as a conffile, and without a Sentinel port.
cp -a /run/next /run/earlier && mkdir -p /run/earlier/etc || exit 1
sed -i 's/^Version: .*/Version: 0.5.0/' /run/earlier/DEBIAN/control
must git -C "$root" show eccb3f1c:tools/lib/debian/toystore-node.env
earlier_settings=$(tee /run/earlier/etc/toystore-node.env <"$folder/out")
echo /etc/toystore-node.env >>/run/earlier/DEBIAN/conffiles
must dpkg-deb -Znone --build /run/earlier /run/packages/earlier.deb
apt_get() { must on "$1" apt-get -y --no-install-recommends "${@:2}"; }
node_pid() { on 1 systemctl show --value --property MainPID toystore-node; }

for number in 1 2 3; do
    boot "$number"
    ((number != 2)) || apt_get 2 install /mnt/earlier.deb
    apt_get "$number" install /mnt/this.deb
    must on "$number" toystore put greeting "hello $number"
done

# -- One node --

prints '' on 1 find / -xdev -name 'libswift*'
prints 'hello 1' near curl -sS --noproxy '*' http://127.0.0.1:7401/v1/kv/greeting
for port in 7402 7403; do
    prints '[3,"da39"]' near redis-cli -p "$port" eval 'return cjson.encode{bit.bor(1, 2), redis.sha1hex(""):sub(1, 4)}' 0
done
prints $'127.0.0.1\n7403' near redis-cli -p 7404 sentinel get-master-addr-by-name mymaster
# An upgrade changes only the line with the empty secret, which the node would refuse.
prints "${earlier_settings/$'\nTOYSTORE_SECRET_FILE=\n'/$'\nTOYSTORE_SECRET_FILE=none\n'}" on 2 cat /etc/toystore-node.env
prints '' nsenter --net --target "${inits[2]}" ss -Hlnt sport 7404
near ss -Hlntu | grep -v ' 127\.0\.0\.1:' && fail "the node listens beyond the loopback address"
prints toystore on 1 stat -c %U "/proc/$(node_pid)"
prints enabled on 1 systemctl is-enabled toystore-node
must on 1 systemd-analyze security --offline=true --threshold=16 toystore-node.service
must on 1 ls /usr/share/{man/man1/toystore{,-node,-put}.1.gz,bash-completion/completions/toystore} \
    /usr/share/{zsh/vendor-completions/_toystore,fish/vendor_completions.d/toystore.fish}
# shellcheck disable=SC2016
must on 1 sh -c 'env $(sed -n "s/^#TOYSTORE/TOYSTORE/p" /etc/toystore-node.env) toystore-node --print-config'

must on 1 sed -i 's/^#\(TOYSTORE_REDIS_ATOMIC_PORT=6379\)/\1/' /etc/toystore-node.env
prints OK near redis-cli -p 7403 set job waiting
apt_get 1 install /mnt/next.deb
prints waiting near redis-cli -p 6379 get job

apt_get 1 remove toystore
prints '' near ss -Hlntu
apt_get 1 install /mnt/next.deb
prints waiting near redis-cli -p 6379 get job

apt_get 1 purge toystore
must on 1 test ! -e /etc/toystore-node.env
apt_get 1 install /mnt/next.deb
prints 'hello 1' on 1 toystore get greeting

# -- The cluster of the guide --

commands=$(sed -n '/debian.sh types these commands/,/^```$/p' "$root/Modules/Guides/OperatorsGuide.md" |
    sed '1,2d; $d; s/^admin\$ //')
[[ $(sed 's/^    //' /run/next/usr/share/doc/toystore/README.Debian) == *"$commands"* ]] ||
    fail "README.Debian has other commands than the guide"
# As with ssh, the command reads from a pipe.
# shellcheck disable=SC2317
ssh() { cat | on "${1##*.}" sh -c "${*:2}"; }
PATH=/run/next/usr/bin:$PATH
cd "$folder" || exit 1
must eval "$commands"

admin() { toystore "${@:2}" --node "10.0.0.$1" --secret-file secret; }
eventually admin 1 status --check
grep -q ' 3 members' "$folder/out" || fail "the cluster does not have three members" "$folder/out"
must admin 1 put cart milk --w 3
prints cart admin 3 keys
for number in 1 2 3; do
    [[ $(curl -s --noproxy '*' "http://10.0.0.$number:7401/v1/kv/cart") == *tls-required* ]] || fail "n$number serves plaintext"
done
apt_get 2 install /mnt/next.deb
eventually admin 2 status --check

# The guide's other way replaces the settings, and has its data directory around that of the single node.
must on 3 systemctl stop toystore-node
apt_get 3 install /mnt/next.deb
prints inactive on 3 systemctl show --value --property ActiveState toystore-node
printf 'TOYSTORE_%s\n' SEED=10.0.0.1 NAME=n3 HOST=10.0.0.3 PORT=7500 JOIN=manual | on 3 tee /etc/toystore-node.env >/dev/null
must on 3 timeout 60 systemctl enable --now toystore-node
eventually admin 3:7500 get cart

# The command for other supervisors, with the settings as installed: the single node's data is still there.
on 3 tee /etc/toystore-node.env </run/next/usr/share/toystore/toystore-node.env >/dev/null
: >"$folder/own.log"
on 3 sh -c "$(grep setpriv /run/next/usr/share/doc/toystore/README.Debian)" >"$folder/own.log" 2>&1 &
says own '^ready ' 60
prints 'hello 3' on 3 toystore get greeting
echo "the package serves without Swift, keeps its settings and data, and makes a secure cluster of three"
