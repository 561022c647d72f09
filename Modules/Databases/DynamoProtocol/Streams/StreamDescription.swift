import Hashing
import JSONText
import StateMachines
import TableEngine
import TableItems

/// A stream, its shard and its records, as replies give them.
struct StreamDescription {
    let stream: TableStream
    let region: String

    private var arn: StreamARN { StreamARN(stream.name) }

    var status: String {
        switch stream.phase {
        case .enabling: "ENABLING"
        case .enabled: "ENABLED"
        case .disabling: "DISABLING"
        case .disabled: "DISABLED"
        }
    }

    func writeSummary(as givenARN: String? = nil, to json: inout JSONWriter) {
        json.write("StreamArn", givenARN ?? arn.text(in: region))
        json.write("TableName", stream.name.table)
        json.write("StreamLabel", arn.label)
    }

    func writeDetails(with extent: LogExtent, listsShard: Bool, to json: inout JSONWriter) {
        // The log is read after the catalogue. If an enabled stream has a closed shard, consumers wait for its child.
        json.write("StreamStatus", extent.isClosed && stream.phase != .disabled ? "DISABLING" : status)
        json.write("StreamViewType", stream.view.word)
        json.write("CreationRequestDateTime", time: stream.name.label)
        TableDescription.write(stream.key, to: &json)
        json.objects("Shards", listsShard ? [extent] : []) { json, extent in
            let start = SequenceNumber(ofGapAfter: extent.start)
            let end = extent.start == extent.end ? start : SequenceNumber(ofRecordAt: extent.end)
            json.write("ShardId", arn.shardID)
            json.object("SequenceNumberRange") { json in
                json.write("StartingSequenceNumber", start.text)
                if extent.isClosed { json.write("EndingSequenceNumber", end.text) }
            }
        }
    }

    func write(_ record: StreamRecord, to json: inout JSONWriter) throws {
        let key = try Item(packed: record.note.key)
        let new = try record.note.new.map { try Item(packed: $0) }
        let old = try record.note.old.map { try Item(packed: $0) }
        let name: String =
            switch record.note.kind {
            case .insert: "INSERT"
            case .modify: "MODIFY"
            case .remove, .expire: "REMOVE"
            }
        json.write("eventID", eventID(at: record.position))
        json.write("eventName", name)
        json.write("eventVersion", "1.1")
        json.write("eventSource", "aws:dynamodb")
        json.write("awsRegion", region)
        json.object("dynamodb") { json in
            json.write("ApproximateCreationDateTime", literal: record.time / 1000)
            json.write("Keys", key)
            json.write("NewImage", new)
            json.write("OldImage", old)
            json.write("SequenceNumber", SequenceNumber(ofRecordAt: record.position).text)
            json.write("SizeBytes", literal: key.byteCount + (new?.byteCount ?? 0) + (old?.byteCount ?? 0))
            json.write("StreamViewType", stream.view.word)
        }
        guard record.note.kind == .expire else { return }
        json.object("userIdentity") { json in
            json.write("Type", "Service")
            json.write("PrincipalId", "dynamodb.amazonaws.com")
        }
    }

    /// Returns an ID that no other record has, because the mixing can be reversed.
    private func eventID(at position: UInt64) -> String {
        let high = Murmur3.finish(stream.id &+ position)
        return String(high, radix: 16, digits: 16) + String(Murmur3.finish(high ^ stream.id), radix: 16, digits: 16)
    }
}
