# Functions for the scripts about tables. Sourced, not run. Their current folder is `$folder`.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/secure.sh"
venv=$root/.build/venv-tables

# require_aws_clients: installs boto3, the AWS CLI and PynamoDB in `$venv`. They get dummy keys and none of the user's
# settings. Until use_tables names a node, their endpoint is a free port of this host.
require_aws_clients() {
    require_packages python3-venv || exit 1
    [[ -f $venv/complete ]] || { pip_install "$venv" boto3 awscli pynamodb && touch "$venv/complete"; } ||
        fail "AWS's clients could not be installed in $venv"
    unset "${!AWS_@}"
    new_port
    export AWS_ENDPOINT_URL=http://127.0.0.1:$port AWS_EC2_METADATA_DISABLED=true AWS_DEFAULT_REGION=us-east-1
    export AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy no_proxy='*' NO_PROXY='*'
    export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null BOTO_CONFIG=/dev/null PYNAMODB_CONFIG=/dev/null
}

# use_tables BASE_PORT [SCHEME]: directs the clients to a node of this host.
use_tables() { export AWS_ENDPOINT_URL_DYNAMODB=${2-http}://127.0.0.1:$(($1 + 1)); }

# dynamodb ARGUMENT…: runs `aws dynamodb`.
dynamodb() { "$venv/bin/python" -m awscli dynamodb "$@"; }
