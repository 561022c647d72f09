# Functions for the scripts about archives in S3. Sourced, not run.
#
# micromamba installs MinIO from conda-forge. S3_PORT can name another server at 127.0.0.1, which is then not killed. It
# must let the key `dummy` with the secret `dummy-secret` create a bucket, which stays.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/archive.sh"
minio=$root/.build/minio/bin/minio
[[ ${S3_PORT-} =~ ^[0-9]*$ ]] || fail "S3_PORT is not a number"
[[ -n ${S3_PORT-} || -x $minio ]] || micromamba create -qy -p "${minio%/bin/*}" -c conda-forge minio-server ||
    fail "MinIO cannot be installed with micromamba: set S3_PORT"
require_aws_clients
# shellcheck disable=SC2034
client=("$venv/bin/python" "$root/Tests/BlackBox/tables/archives.py")
new_port
export AWS_ENDPOINT_URL_S3=http://127.0.0.1:${S3_PORT:-$port} AWS_SECRET_ACCESS_KEY=dummy-secret TMPDIR=$folder

start_minio() {
    background minio env -i HOME="$folder" MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off MINIO_BROWSER=off \
        MINIO_ROOT_USER=dummy MINIO_ROOT_PASSWORD=dummy-secret \
        "$minio" server buckets --address "${AWS_ENDPOINT_URL_S3#http://}"
    # shellcheck disable=SC2034
    server=$pid
    eventually curl -sSf -m 5 "$AWS_ENDPOINT_URL_S3/minio/health/cluster"
}

[[ -n ${S3_PORT-} ]] || start_minio
