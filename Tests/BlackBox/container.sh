#!/usr/bin/env bash
# runs: release
# The steps of the container file give a node that runs without privileges, with the settings of the Kubernetes example.
# It needs a secret unless it is told otherwise, and follows a rotation as Kubernetes delivers it.
#
# The steps are run here, without a builder: an overlay of this host's files stands in for the base image. If a builder
# has the base image and PROGRAMS names programs that run without Swift, the image is built as well.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
if ((EUID != 0)); then
    echo "the container file was NOT checked: changing the user needs root"
    exit 0
fi
source "$here/../../tools/lib/install.sh"
require_packages curl python3-yaml || exit 1
source "$here/lib/nodes.sh"
source "$root/tools/lib/packaging.sh"
file=$root/tools/container/Containerfile

context=$folder/release
mkdir -p "$context"/{bin,licences} "$folder/layers"
cp "$root/LICENSE" "$context" && cp "$node_program" "$(dirname "$node_program")/toystore" "$context/bin" &&
    add_service_files "$context" || fail "the release cannot be put together"

if [[ -z ${IS_IN_NAMESPACE-} ]]; then
    base=$(awk '$1 == "FROM" { print $2 }' "$file")
    for builder in docker podman; do
        ! ldd "$node_program" | grep -q libswiftCore && "$builder" image inspect "$base" >/dev/null 2>&1 || continue
        "$builder" build -f "$file" -t "toystore-test-$$" "$context" >"$folder/build.log" 2>&1 &&
            "$builder" run --rm "toystore-test-$$" --print-config >>"$folder/build.log" 2>&1
        status=$?
        "$builder" rmi "toystore-test-$$" >/dev/null 2>&1
        ((status == 0)) || fail "$builder cannot build and run the image" "$folder/build.log"
        echo "$builder has built and run the image"
    done
    clean_up
fi
source "$here/lib/namespace.sh"

image=$folder/layers/image
trap '((${#started[@]})) && kill_now "${started[@]}"; umount -Rl "$folder/layers"; clean_up' EXIT
mount -t tmpfs layers "$folder/layers" && mkdir "$folder"/layers/{upper,work,image} || fail "a tmpfs cannot be mounted"
if ! mount -t overlay image -o "lowerdir=/,upperdir=$folder/layers/upper,workdir=$folder/layers/work" "$image"; then
    echo "the container file was NOT checked: this host has no overlay file system"
    exit 0
fi
mount -t proc proc "$image/proc" && mount -t tmpfs dev "$image/dev" || fail "/proc and /dev cannot be mounted"
for device in null urandom; do touch "$image/dev/$device" && mount --bind "/dev/$device" "$image/dev/$device"; done
rm -f "$image/etc/hosts" && printf "%s $(hostname)\n" ::1 127.0.0.2 >"$image/etc/hosts"
# There is no network here, and this host has the packages.
ln -sf /bin/true "$image/usr/local/sbin/apt-get"

user=0:0 variables=(PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin)
inside() { env -i "${variables[@]}" chroot --userspec="$user" "$image" "$@"; }
while read -r instruction rest; do
    read -ra words <<<"$rest"
    case $instruction in
    '#' | '' | FROM | VOLUME | EXPOSE) ;;
    RUN) inside sh -c "$rest" ;;
    COPY) mkdir -p "$image${words[-1]}" && (cd "$context" && cp -R "${words[@]:0:${#words[@]}-1}" "$image${words[-1]}") ;;
    ENV) variables+=("${words[@]}") ;;
    USER) user=$rest ;;
    HEALTHCHECK) health=${rest#CMD } ;;
    ENTRYPOINT) entrypoint=${rest//[][\"]/} ;;
    *) false ;;
    esac </dev/null || fail "this step fails: $instruction $rest"
done <"$file"

# run_node VARIABLE…: starts the container with these variables.
run_node() {
    : >"$folder/node.log"
    env -i "${variables[@]}" "$@" chroot --userspec="$user" "$image" "$entrypoint" >>"$folder/node.log" 2>&1 </dev/null &
    pid=$!
    started+=("$pid")
}
run_node
ends "$pid" 30
((status == 2)) && grep -q 'toystore secret FILE' "$folder/node.log" || fail "a missing secret is not explained" "$folder/node.log"
for secret in '' none; do
    run_node TOYSTORE_SECRET_FILE=$secret
    ends "$pid" 30
    ((status == 2)) || fail "with the secret \"$secret\", the node has ended with $status" "$folder/node.log"
done
run_node TOYSTORE_SECRET_FILE=none TOYSTORE_INSECURE=on TOYSTORE_DATA_DIR=/var/lib/toystore/plain
eventually curl -sf -m 10 http://127.0.0.1:7401/v1/cluster
kill_now "$pid"
rm -r "$image/var/lib/toystore/plain"
inside toystore secret /etc/toystore/secret >/dev/null || fail "the image cannot create a secret in its volume"

# publish NAME: updates the volume of the Secret as the kubelet does, by swapping a link to a folder that root owns.
volume=$image/etc/toystore
publish() {
    install -D -m 440 -g 7400 "$folder/secret" "$volume/..$1/secret" && ln -s "..$1" "$volume/..data_tmp" &&
        mv -T "$volume/..data_tmp" "$volume/..data"
}
mv "$volume/secret" "$folder/secret" && ln -s ..data/secret "$volume/secret" && publish first || exit 1

run_node TOYSTORE_NAME=toystore-0 TOYSTORE_ALLOW_HOST=toystore.shop.svc
says node '^ready .* rpc=127.0.0.2:7400' 60
port_taken 7404 || fail "the Sentinel port is off" "$folder/node.log"
port_taken 7403 || fail "the atomic Redis port is off" "$folder/node.log"
[[ $(stat -c %u "/proc/$pid") != 0 ]] || fail "the node runs as root"
inside sh -c "$health" >/dev/null || fail "the health check fails" "$folder/node.log"
inside toystore put -q key value && [[ $(inside toystore get key) == value ]] || fail "the node does not serve" "$folder/node.log"
[[ $(curl -s -m 10 http://127.0.0.1:7401/v1/kv/key) == *tls-required* ]] || fail "the node serves plaintext"
curl -sf -m 10 http://127.0.0.2:7401/readyz >/dev/null || fail "the probe of the example fails" "$folder/node.log"
token=$(inside toystore token create shop --read '') || fail "a token cannot be created" "$folder/node.log"
# get: reads the key by the name of the service, with the CA of the current secret.
get() {
    inside toystore ca >"$folder/ca.pem" &&
        curl -sSf -m 10 --noproxy '*' --cacert "$folder/ca.pem" --oauth2-bearer "$token" \
            --resolve toystore.shop.svc:7401:127.0.0.2 https://toystore.shop.svc:7401/v1/kv/key
}
[[ $(get) == value ]] || fail "a client cannot use the name of the service" "$folder/node.log"
for step in add drop-first; do
    "$context/bin/toystore" secret "$folder/secret" "--$step" >/dev/null && publish "$step" || fail "the rotation fails"
done
eventually get

# The settings and the hook of the example, for its first pod.
/usr/bin/python3 -c '
import re, sys, yaml
pod = next(each for each in yaml.safe_load_all(sys.stdin) if each["kind"] == "StatefulSet")["spec"]["template"]["spec"]
node = pod["containers"][0]
print(*node["lifecycle"]["preStop"]["exec"]["command"])
known = {"metadata.name": "toystore-0", "metadata.namespace": "shop", "status.podIP": "10.1.2.3"}
for each in node["env"]:
    value = each.get("value") or known[each["valueFrom"]["fieldRef"]["fieldPath"]]
    known[each["name"]] = re.sub(r"\$\((\w+)\)", lambda name: known[name[1]], value)
    print(each["name"] + "=" + known[each["name"]])
[volume] = [each for each in pod["volumes"] if "secret" in each]
[mount] = [each for each in node["volumeMounts"] if each["name"] == volume["name"]]
assert known["TOYSTORE_SECRET_FILE"] == mount["mountPath"] + "/secret" and "subPath" not in mount
assert volume["secret"]["defaultMode"] == 0o440 and pod["securityContext"]["fsGroup"] == 7400
' <"$context/container/kubernetes.yaml" >"$folder/pod" || fail "the example is not YAML, or its node cannot read the secret"
inside test -x "$(awk 'NR == 1 { print $1 }' "$folder/pod")" || fail "the image lacks the hook of the example"
mapfile -s 1 -t settings <"$folder/pod"
inside env "${settings[@]}" "$entrypoint" --print-config >"$folder/config.log" 2>&1 ||
    fail "a node rejects the settings of the example" "$folder/config.log"
for line in 'advertise: "10.1.2.3"' '  - toystore.shop.svc.cluster.local' '  - toystore-0.toystore-peers'; do
    grep -qxF "$line" "$folder/config.log" || fail "the settings of the example lack $line"
done
# The hook logs in with the secret, even if the pod has a token. A stand-in for curl answers for Kubernetes.
account=$image/run/secrets/kubernetes.io/serviceaccount
mkdir -p "$account" "$image/stand-in" && echo shop | tee "$account/namespace" >"$account/token" || exit 1
printf '#!/bin/sh\necho \x27{"spec":{"replicas":3}}\x27\n' >"$image/stand-in/curl" && chmod +x "$image/stand-in/curl"
read -ra hook <"$folder/pod"
inside env "${settings[@]}" PATH=/stand-in:/usr/local/bin:/usr/bin:/bin TOYSTORE_TOKEN="$token" "${hook[@]}" \
    >"$folder/hook.log" 2>&1 || fail "the hook fails" "$folder/hook.log"

# addresses HOST ADVERTISED ARGUMENT…: checks the addresses that the entry point chooses with these arguments.
addresses() {
    inside "$entrypoint" --print-config "${@:3}" >"$folder/config.log" 2>&1
    [[ $(grep -E '^(host|advertise): ' "$folder/config.log" | xargs) == "host: $1 advertise: $2" ]] ||
        fail "with the arguments ${*:3}, the node does not listen on $1 and advertise $2" "$folder/config.log"
}
addresses :: ::1 --host ::
addresses :: fd00::2 --advertise=fd00::2 --name n1
echo "::1 $(hostname)" >"$image/etc/hosts"
addresses :: ::1

kill -TERM "$pid"
ends "$pid" 20
((status == 0)) || fail "the node ended with $status" "$folder/node.log"
echo "the steps of the container file give a node that serves TLS as user $user, and stops at SIGTERM"
