#!/usr/bin/env bash
# runs: release
# A tarball of the optimized programs runs without Swift, with only the libraries that its README names. The debug build
# of this source tree opens a data directory that its node has written, and the other way round.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/optimized.sh
source Tests/BlackBox/lib/nodes.sh
require_packages redis-tools || exit 1

"$root/tools/release" --programs "$PROGRAMS" "$folder" >"$folder/making.log" 2>&1 ||
    fail "tools/release fails" "$folder/making.log"
tarball=$(tail -n 1 "$folder/making.log")
# All that the programs can use: the content of the tarball, and the libraries that they need.
jail=$folder/jail
mkdir -p "$jail"/{data,proc}
tar -xzf "$tarball" -C "$jail" --strip-components=1 || fail "$tarball cannot be unpacked"
while read -r library path; do
    [[ $library == /* || $library == *vdso* || $(<"$jail/README.md") == *"\`$library\`"* ]] || fail "the README does not name $library"
    [[ -n $path ]] && install -D "$path" "$jail$path"
done < <(ldd "$jail"/{bin,lib/toystore}/* | awk '$2 == "=>" { print $1, $3 } $1 ~ /^\// && NF == 2 { print $1, $1 }' | sort -u)

# inside COMMAND…: runs a program of the release, which can only see the jail and /proc.
cat >"$folder/inside" <<SCRIPT
#!/usr/bin/env bash
options=(--mount)
# Users other than root need a user namespace to mount.
((EUID == 0)) || options+=(--map-root-user)
exec unshare "\${options[@]}" bash -c 'mount --rbind /proc "\$0/proc" && exec chroot "\$0" "\$@"' "$jail" "\$@"
SCRIPT
printf '#!/usr/bin/env bash\nexec "%s" /bin/toystore-node "$@"\n' "$folder/inside" >"$folder/released-node"
chmod +x "$folder/inside" "$folder/released-node"
inside() { "$folder/inside" "$@"; }

[[ -z $(find "$jail" -name 'libswift*' -o -name 'libFoundation*') ]] || fail "the programs need Swift's libraries"
for program in toystore-node toystore toystore-bench toystore-sim; do
    [[ $tarball == *"-$(inside "/bin/$program" --version)-"* ]] || fail "$program of the release does not run"
done
inside /bin/toystore-sim run --seed 1 --seconds 2 >"$folder/sim.log" 2>&1 || fail "the simulator does not run" "$folder/sim.log"

# put_and_get PORT KEY…: writes the first key, and reads all of them.
put_and_get() {
    local port=$1 key
    shift
    inside /bin/toystore put -q "$1" "value of $1" --node "127.0.0.1:$port" || fail "$1 cannot be written"
    for key in "$@"; do
        [[ $(inside /bin/toystore get "$key" --node "127.0.0.1:$port") == "value of $key" ]] || fail "$key is not there"
    done
}
debug_node=$root/${built[tls]}/toystore-node
[[ -x $debug_node ]] || fail "there is no $debug_node: run tools/test --filter release.sh"
new_port
node_program=$folder/released-node start released --data-dir /data --port "$port"
says released '^ready ' 30
put_and_get "$port" first
[[ $(redis-cli -p $((port + 2)) eval 'return cjson.encode(bit.bor(1, 2))' 0) == 3 ]] || fail "the release lacks Lua"
kill -TERM "$pid"
ends "$pid" 20
node_program=$debug_node start debug --data-dir "$jail/data" --port "$port"
says debug '^ready ' 30
put_and_get "$port" second first
kill -TERM "$pid"
ends "$pid" 20
node_program=$folder/released-node start again --data-dir /data --port "$port"
says again '^ready ' 30
put_and_get "$port" third second first
kill_now "$pid"

inside /bin/toystore secret /secret >"$folder/secret.log" 2>&1 || fail "the release lacks TLS" "$folder/secret.log"
node_program=$folder/released-node start secure --data-dir /secure --port "$port" --secret-file /secret
says secure '^ready ' 30
TOYSTORE_SECRET_FILE=/secret put_and_get "$port" secure

for file in share/man/man1/toystore-put.1 share/zsh/site-functions/_toystore toystore-node@.service container/pre-stop \
    share/toystore/with-atomic-port licences/async-http-client/{LICENSE,NOTICE}.txt \
    licences/swift-{nio-ssl,crypto,certificates,asn1}/{LICENSE,NOTICE}.txt licences/swift-{nio-ssl,crypto}/BoringSSL.txt; do
    [[ -s $jail/$file ]] || fail "the release lacks $file"
done
echo "the release runs without Swift, also with TLS, and its data opens in a debug build and back"
