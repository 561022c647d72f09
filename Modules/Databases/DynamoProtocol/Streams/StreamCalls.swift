import JSONText
import TableEngine
import TableItems

/// The operations of DynamoDB Streams.
enum StreamCalls {
    private enum IteratorType: String, CaseIterable {
        case oldest = "TRIM_HORIZON"
        case latest = "LATEST"
        case atNumber = "AT_SEQUENCE_NUMBER"
        case afterNumber = "AFTER_SEQUENCE_NUMBER"
        case atTime = "AT_TIMESTAMP"
    }

    static let readers: [String: DynamoCall.Reader] = [
        "ListStreams": list, "DescribeStream": describe, "GetShardIterator": seek, "GetRecords": read,
    ]
    private static let shardIDLengths: ClosedRange<Int> = 28...65

    private static func list(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let table: String? = try given["TableName"]?.tableName()
        let limit: Int = try given["Limit"]?.integer(1...100) ?? 100
        let start: StreamName =
            if let member = given["ExclusiveStartStreamArn"] { try StreamARN(member).name } else {
                StreamName(table: "", label: 0)
            }
        let accesses: [DynamoCall.Access] = table.map { [DynamoCall.Access(table: $0)] } ?? []
        return Translation(accesses: accesses, request: .stream(.list(table: table))) { answer, json in
            guard case .stream(.streams(let all)) = answer else { throw Translation.mismatch }
            let streams = all.filter { ($0.name.table, $0.name.label) > (start.table, start.label) }
            let region = origin.region()
            json.objects("Streams", streams.prefix(limit)) {
                StreamDescription(stream: $1, region: region).writeSummary(to: &$0)
            }
            guard streams.count > limit else { return }
            json.write("LastEvaluatedStreamArn", StreamARN(streams[limit - 1].name).text(in: region))
        }
    }

    private static func describe(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation
    {
        let member = try given.required("StreamArn")
        let arn = try StreamARN(member)
        let text = try member.text(0...Int.max)
        _ = try given["Limit"]?.integer(1...Int.max)
        let start: String = try given["ExclusiveStartShardId"]?.text(shardIDLengths) ?? ""
        let filter = try given["ShardFilter"]?.members()
        _ = try filter?.required("Type").choice(["CHILD_SHARDS": true])
        _ = try filter?.required("ShardId").text(shardIDLengths)
        let listsShard = filter == nil && arn.shardID > start
        // DynamoDB does not have it. The dashboard needs it to read the end of a stream.
        let showsExtent: Bool = try given["WithExtent"]?.flag() ?? false
        return translate(.describe(arn.name), of: arn.name) { answer, json in
            guard case .description(let stream, let extent) = answer else { throw Translation.mismatch }
            let description = StreamDescription(stream: stream, region: origin.region())
            json.object("StreamDescription") { json in
                description.writeSummary(as: text, to: &json)
                description.writeDetails(with: extent, listsShard: listsShard, to: &json)
                guard showsExtent else { return }
                json.write("RecordCount", literal: extent.recordCount)
                json.write("SizeBytes", literal: extent.byteCount)
                json.write("LatestSequenceNumber", SequenceNumber(ofRecordAt: extent.end).text)
            }
        }
    }

    private static func seek(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let arn = try StreamARN(given.required("StreamArn"))
        let shard = try given.required("ShardId").text(shardIDLengths)
        let start = try start(given)
        guard shard == arn.shardID else {
            throw TableError(.notFound, "Requested resource not found: Shard: \(shard) is not a shard of the stream")
        }
        return translate(.seek(arn.name, start), of: arn.name) { answer, json in
            guard case .iterator(let place) = answer else { throw Translation.mismatch }
            // The iterator would read records from before that time. A client's clock may be a second ahead.
            if case .time(let time) = start, place.time > 0, time > place.time &+ 1000 {
                throw TableError.validation(
                    "Invalid Timestamp: it is in the future. LATEST reads the records from now on")
            }
            json.write("ShardIterator", ShardIterator(place, in: arn.name).text)
        }
    }

    private static func read(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let iterator = try ShardIterator(given.required("ShardIterator"))
        let limit: Int = try given["Limit"]?.integer(1...1000) ?? 1000
        return translate(.read(iterator.stream, iterator.place, limit: limit), of: iterator.stream) { answer, json in
            guard case .page(let stream, let page) = answer else { throw Translation.mismatch }
            let description = StreamDescription(stream: stream, region: origin.region())
            try json.objects("Records", page.records) { try description.write($1, to: &$0) }
            json.write("NextShardIterator", page.next.map { ShardIterator($0, in: stream.name).text })
            if origin.offersDrafts { json.write("RecordsBehind", literal: page.remainder) }
        }
    }

    private static func start(_ given: Parameters) throws(TableError) -> StreamRequest.Start {
        let type = try given.required("ShardIteratorType").choice(among: IteratorType.allCases, by: \.rawValue)
        let needs = [("SequenceNumber", type == .atNumber || type == .afterNumber), ("Timestamp", type == .atTime)]
        for (name, isNeeded) in needs where isNeeded != (given[name] != nil) {
            throw .validation("The ShardIteratorType \(type.rawValue) \(isNeeded ? "needs" : "cannot have") a \(name)")
        }
        switch type {
        case .oldest: return .oldest
        case .latest: return .latest
        case .atNumber: return try SequenceNumber(given.required("SequenceNumber")).inclusiveStart
        case .afterNumber: return try SequenceNumber(given.required("SequenceNumber")).exclusiveStart
        case .atTime: return .time(try given.required("Timestamp").time())
        }
    }

    /// Returns a call that needs the grant to read a stream's table. A standby refuses it for that reason, where it
    /// would otherwise not find the stream.
    private static func translate(
        _ request: StreamRequest, of stream: StreamName,
        reply: @escaping @Sendable (StreamAnswer, inout JSONWriter) throws -> Void
    ) -> Translation {
        let access = DynamoCall.Access(table: stream.table, reads: true)
        return Translation(accesses: [access], request: .stream(request)) { answer, json in
            switch answer {
            case .stream(.trimmed):
                throw DynamoReply(
                    error: "TrimmedDataAccessException",
                    "Some of the requested records of \(stream.table) are gone: TRIM_HORIZON reads those that are left")
            case .stream(.expired):
                throw DynamoReply(
                    error: "ExpiredIteratorException",
                    "The iterator is older than 15 minutes: get another one with the last sequence number")
            case .stream(.beyondEnd):
                throw TableError.validation("Invalid SequenceNumber: the stream has not reached it")
            case .stream(let answer): try reply(answer, &json)
            default: throw Translation.mismatch
            }
        }
    }
}
