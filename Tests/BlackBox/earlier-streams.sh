#!/usr/bin/env bash
# runs: ci
# A node reads the streams of tools/record-streams, and moves the notes that wait. A trigger goes on at its position.
# shellcheck source=Tests/BlackBox/lib/recorded-streams.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/recorded-streams.sh"
changes='[.[].Records[] | .eventName, (.dynamodb | .Keys.p, .OldImage.v, .NewImage.v | .S // "-")] | join(" ")'

# replay INDEX: prints the status and the records of a stream.
replay() {
    call DescribeStream "$(call ListStreams '{}' Streams | jq ".Streams[$1] | {StreamArn}")" Streams >description
    local start='.StreamDescription | {StreamArn, ShardId: .Shards[0].ShardId, ShardIteratorType: "TRIM_HORIZON"}'
    jq -j '.StreamDescription.StreamStatus, " "' description
    call GetRecords "$(call GetShardIterator "$(jq "$start" description)" Streams)" Streams | jq -rs "$changes"
}

for record in "$root"/Tests/EarlierReleases/{streams-*,*/streams}.tar.gz; do
    rm -rf n1 events
    succeeds tar xf "$record"
    open 1
    prints '"SSEDescription":[^}]*"ENABLED"' call DescribeTable '{"TableName":"orders"}'
    succeeds call PutItem "$(item kept later)"
    trigger_until later
    rest='MODIFY kept handled moved MODIFY kept moved WAITING MODIFY kept WAITING later'
    prints "^$rest\$" jq -rs "$changes" events
    prints '^DISABLED INSERT gone - - REMOVE gone - -$' replay 0
    prints "^ENABLED INSERT kept - handled $rest\$" replay 1
    kill_now "${pids[1]}"
    echo "the streams of ${record#*/EarlierReleases/} are read whole"
done
