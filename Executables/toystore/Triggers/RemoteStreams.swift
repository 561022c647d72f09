import CommandSupport
import DynamoProtocol
import TableEngine
import TableTriggers

/// The streams and the checkpoints of a table, in DynamoDB's JSON. The calls are those of `StreamPort`.
struct RemoteStreams: Sendable {
    /// The region in the replies of the base port.
    private static let region: String = "us-east-1"

    let table: String
    let members: any StreamEndpoint

    private var tableName: (String, JSONSlice?) { ("TableName", JSONSlice(string: table)) }

    func list() async throws(StreamFailure) -> [UInt64] {
        var (labels, last): ([UInt64], JSONSlice?) = ([], nil)
        repeat {
            let page: JSONSlice = try await members.call("ListStreams", [tableName, ("ExclusiveStartStreamArn", last)])
            for stream in try required(page["Streams"]).elements {
                labels.append(try required(stream["StreamArn"]?.string.flatMap { StreamARN($0) }).name.label)
            }
            last = page["LastEvaluatedStreamArn"]
        } while last != nil
        return labels
    }

    /// Returns whether a stream still gets the changes of its table.
    func isOpen(_ stream: UInt64) async throws(StreamFailure) -> Bool {
        let reply: JSONSlice = try await members.call("DescribeStream", [("StreamArn", arn(of: stream))])
        return try required(reply["StreamDescription"]?["StreamStatus"]?.string).hasPrefix("ENABL")
    }

    func start(of stream: UInt64) async throws(StreamFailure) -> TriggerPosition {
        let reply: JSONSlice = try await members.call("DescribeStream", [("StreamArn", arn(of: stream))])
        let range: JSONSlice? = reply["StreamDescription"]?["Shards"]?.elements.first?["SequenceNumberRange"]
        return try position(range?["StartingSequenceNumber"], in: stream)
    }

    func read(after start: TriggerPosition, iterator: String?, limit: Int) async throws(StreamFailure) -> TriggerPage {
        let place: JSONSlice = if let iterator { JSONSlice(string: iterator) } else { try await seek(start) }
        let page = try await members.call("GetRecords", [("ShardIterator", place), ("Limit", JSONSlice("\(limit)"))])
        let source: JSONSlice = arn(of: start.stream)
        let records = try required(page["Records"]).elements.map { record throws(StreamFailure) -> TriggerRecord in
            let change: JSONSlice = try required(record["dynamodb"])
            let seconds: Int = try required(change["ApproximateCreationDateTime"]?.wholeNumber)
            return TriggerRecord(
                position: try position(change["SequenceNumber"], in: start.stream),
                time: UInt64(clamping: seconds) &* 1000, content: LambdaFormat.record(record, from: source).bytes)
        }
        return TriggerPage(
            records: records, next: page["NextShardIterator"]?.string,
            remainder: try required(page["RecordsBehind"]?.wholeNumber))
    }

    func checkpoints() async throws(StreamFailure) -> [(name: String, text: String, hasLapsed: Bool)] {
        let reply: JSONSlice = try await members.call("ListCheckpoints", [tableName])
        return try required(reply["Checkpoints"]).elements.map { entry throws(StreamFailure) in
            (try required(entry["Name"]?.string), try required(entry["Value"]?.string), entry["HasLapsed"] != nil)
        }
    }

    func swap(_ name: String, from old: String?, to new: String?, within limit: Duration? = nil)
        async throws(StreamFailure) -> String?
    {
        let texts: [(String, String?)] = [("TableName", table), ("Name", name), ("Old", old), ("New", new)]
        let given: [(String, JSONSlice?)] = texts.map { ($0, $1.map(JSONSlice.init(string:))) }
        return try await members.call("SwapCheckpoint", given, within: limit)["Value"]?.string
    }

    /// Returns a checkpoint without changing it. Throws if it has another creator, unless it takes the place of that.
    func claim(_ name: String, takingOver: Bool) async throws(StreamFailure) -> String? {
        let given: [(String, JSONSlice?)] = [
            tableName, ("Name", JSONSlice(string: name)), ("TakeOver", takingOver ? JSONSlice("true") : nil),
        ]
        return try await members.call("SwapCheckpoint", given)["Value"]?.string
    }

    private func seek(_ start: TriggerPosition) async throws(StreamFailure) -> JSONSlice {
        let given: [(String, JSONSlice?)] = [
            ("StreamArn", arn(of: start.stream)),
            ("ShardId", JSONSlice(string: StreamARN(StreamName(table: table, label: start.stream)).shardID)),
            ("ShardIteratorType", JSONSlice(string: "AFTER_SEQUENCE_NUMBER")),
            ("SequenceNumber", JSONSlice(string: SequenceNumber(ofGapAfter: start.record).text)),
        ]
        let reply: JSONSlice
        do {
            reply = try await members.call("GetShardIterator", given)
        } catch {
            // A stream that has lost its end refuses the position. No other refusal may move a trigger.
            if case .refused = error, try await end(of: start.stream) < start.record { throw .trimmed }
            throw error
        }
        return try required(reply["ShardIterator"])
    }

    func end(of stream: UInt64) async throws(StreamFailure) -> UInt64 {
        let given: [(String, JSONSlice?)] = [("StreamArn", arn(of: stream)), ("WithExtent", JSONSlice("true"))]
        let reply: JSONSlice = try await members.call("DescribeStream", given)
        // An empty stream does not have a valid number.
        let latest: String = try required(reply["StreamDescription"]?["LatestSequenceNumber"]?.string)
        return SequenceNumber(text: latest)?.position ?? 0
    }

    private func arn(of stream: UInt64) -> JSONSlice {
        JSONSlice(string: StreamARN(StreamName(table: table, label: stream)).text(in: Self.region))
    }

    private func position(_ number: JSONSlice?, in stream: UInt64) throws(StreamFailure) -> TriggerPosition {
        TriggerPosition(
            stream: stream, record: try required(number?.string.flatMap(SequenceNumber.init(text:))).position)
    }

    private func required<Value>(_ value: Value?) throws(StreamFailure) -> Value {
        guard let value else { throw .refused("this release of toystore cannot read the node's answer") }
        return value
    }
}
