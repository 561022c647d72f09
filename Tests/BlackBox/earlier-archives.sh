#!/usr/bin/env bash
# runs: ci
# The archives of tools/record-archives are restored whole. Their node goes on from its pins, and its standby follows.
# shellcheck source=Tests/BlackBox/lib/recorded-archives.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/recorded-archives.sh"

for record in "$root"/Tests/EarlierReleases/{archives-*,*/archives}.tar.gz; do
    rm -rf "${folder:?}"/*
    succeeds tar xf "$record"

    place=(encrypted --archive-key-file key)
    succeeds archive --verify
    succeeds "$toystore" secret secret
    admin ca >ca.pem || fail "there is no CA"
    # Only a node that gets its secret later can serve plaintext too.
    open restored && close
    open restored --secret-file secret --keep-plaintext
    succeeds restore --secret-file secret
    groups check
    prints '^first second \$-1$' resp 7402 'MGET kept changed deleted'
    prints '^second$' "$toystore" get changed --token-file token --tls-ca ca.pem
    place=(plain)
    prints 'with 13 items' restore --table orders --named-backup first --as first
    succeeds restore --table orders --atomic-db 2 --replace
    groups check
    kill_now "$node"

    open_archiving primary
    groups change check
    prints '"RecoveryPeriodInDays":9' call DescribeContinuousBackups '{"TableName":"orders"}'
    prints '"SourceTableArn":"[^"]*/orders"' call DescribeTable '{"TableName":"copy"}'
    prints '"BackupStatus":"AVAILABLE"' call ListBackups '{}'
    succeeds "$toystore" put changed third
    await_point
    kill_now "$node"
    # A new base would have 12 rows.
    succeeds holds '.parts[] | select(.table == "orders") | .baseRows == 13' archive --verify

    open standby
    prints promote resp 7402 'GET kept'
    succeeds holds ".point >= $point" "$toystore" promote --archive plain
    # Only a standby's record of format 2 has the tables with streams.
    [[ $record == */archives-1.* || $record == */0.6/* ]] || grep -q '"streamsOff":\["copy"\]' out ||
        fail "the stream is not named" out
    groups change check
    prints '^first third \$-1$' resp 7402 'MGET kept changed deleted'
    kill_now "$node"
    echo "the archives and the data directories of ${record#*/EarlierReleases/} are read whole"
done
