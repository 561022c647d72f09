import DynamoProtocol
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import Testing

/// What consumers of streams rely on beyond DynamoDB's documentation. Most skip records silently if it does not hold.
@Suite struct ConsumerAssumptionTests {
    let client: Client = Client()

    /// KCL and Flink give a shard up for good if it is not found.
    @Test func `neither a stale catalogue nor a failure looks like an absent stream`() throws {
        func error(atOtherNode operation: String, _ members: String) throws -> String? {
            let call = try client.call(operation, members)
            return call.reply(to: call.request.map { client.tables.perform($0, at: 1) }) { _ in true }.errorType
        }
        #expect(try error(atOtherNode: "GetItem", "Key:\(book(1))") == nil)
        let reader = try StreamReader(client)
        let members = "\(reader.seeking("'LATEST'")),\(try reader.iterator())"
        let retried: [String?] = ["ThrottlingException", "ServiceUnavailable", "InternalServerError"]
        let causes: [GroupFailure] = [.unavailable, .busy, .damaged, .full, .expired].map { GroupFailure($0, "failed") }
        for operation in ["GetRecords", "GetShardIterator", "DescribeStream"] {
            for hasCatalogue in [false, true] {
                for outcome in causes.map(GroupOutcome.notApplied) + [.unknown(causes[0])] {
                    client.tables.intercept = { hasCatalogue && $1 == TableGroup.catalogue.name ? nil : outcome }
                    let type = try error(atOtherNode: operation, members)
                    #expect(retried.contains(type), "\(operation) after \(outcome)")
                }
            }
            client.tables.intercept = { _, _ in nil }
            #expect(try error(atOtherNode: operation, members) == nil)
        }
    }

    /// Flink gives a shard up at this error too, and restarts after the last record that it has read.
    @Test func `a position is trimmed only if a record after it is gone`() throws {
        let reader = try StreamReader(client)
        reader.put(1, 2)
        let numbers = try reader.read().fields("SequenceNumber")
        try #require(numbers.count == 2)
        reader.wait(hours: 25)
        #expect(try reader.read(afterNumber(numbers[1])).changedBooks.isEmpty)
        reader.put(3)
        #expect(try reader.read(afterNumber(numbers[1])).changedBooks == [3])
        client.refuses(
            "GetShardIterator", [afterNumber(numbers[0]): "gone", atNumber(numbers[1]): "gone"],
            after: reader.seeking(""), as: "TrimmedDataAccess")
    }

    /// With `LATEST`, Flink reads a shard from its beginning if that is younger than the job.
    @Test func `the ID of a shard has the milliseconds of its creation`() throws {
        client.tables.wait(.milliseconds(1234))
        let shard = try StreamReader(client).shard
        #expect(shard.wholeMatch(of: /shardId-00000001800000001234-[0-9a-f]{8}/) != nil)
    }

    /// KCL's older adapter asks for the shards after the greatest ID that it knows.
    @Test func `shards are listed in the lexical order of their IDs`() throws {
        let reader = try StreamReader(client)
        for (start, shards) in [(String(reader.shard.dropLast()), [reader.shard]), (reader.shard, [])] {
            let reply = reader.describe(",Limit:1,ExclusiveStartShardId:'\(start)'")
            #expect(reply.status == 200 && reply.fields("ShardId") == shards)
            #expect(reply.fields("LastEvaluatedShardId").isEmpty)
        }
    }

    /// KCL and Flink would keep asking for its child.
    @Test func `an enabled stream never has a closed shard`() throws {
        let reader = try StreamReader(client)
        let arn = "StreamArn:'\(reader.arn)'"
        reader.wait(hours: 72)
        var earlier: TableStream?
        let open = client.send("DescribeStream", arn) { answer in
            if case .stream(.description(let stream, _)) = answer { earlier = stream }
            return answer
        }
        #expect(open.fields("StreamStatus") == ["ENABLED"] && open.fields("EndingSequenceNumber").isEmpty)
        reader.disable()
        let children = "\(arn),ShardFilter:{Type:'CHILD_SHARDS',ShardId:'\(reader.shard)'}"
        client.expect("DescribeStream", children, "…StreamStatus:'DISABLED'…\(Client.keys),Shards:[]}")
        // The stream is closed between the reads of the catalogue and of the log.
        client.expect("DescribeStream", arn, "…StreamStatus:'DISABLING'…EndingSequenceNumber…") { answer in
            guard case .stream(.description(_, let extent)) = answer, let earlier else { return answer }
            return .stream(.description(earlier, extent))
        }
    }

    /// KCL's adapter 2 keeps only the parts, and has `_` in place of each `:` of the label.
    @Test func `an ARN can be rebuilt from its parts, in any region`() throws {
        client.origin.region = { "eu-west-1" }
        let reader = try StreamReader(client)
        let shape = /arn:aws:dynamodb:eu-west-1:\d{12}:table\/books\/stream\/([-\dT:.]{23})/
        let label = try #require(reader.arn.wholeMatch(of: shape)).1
        let arn = "StreamArn:'arn:aws:dynamodb:ddblocal:123456789012:table/books/stream/\(label)'"
        client.expect("DescribeStream", arn, "…\(arn),TableName:'books',StreamLabel:'\(label)'…\(reader.shard)…")
    }

    /// bloop sorts records by their times first.
    @Test func `the times of records do not go back with the clock`() throws {
        let reader = try StreamReader(client)
        reader.put(1)
        client.tables.epoch -= 600_000
        reader.put(2)
        let times = try reader.read().fields("ApproximateCreationDateTime").compactMap { Int($0) }
        #expect(times.count == 2 && times == times.sorted())
    }

    /// Consumers skip what is not after their checkpoint, or has an ID that they have seen.
    @Test func `numbers never repeat under one ARN, and a restored table gets another`() throws {
        let reader = try StreamReader(client)
        reader.put(1)
        let first = try reader.read()
        reader.wait(hours: 72)
        reader.put(2)
        let second = try reader.read()
        let numbers = try [first, second].map { try $0.field("SequenceNumber") }
        #expect(numbers[0] < numbers[1] && numbers.map(\.count) == [21, 21])

        client.origin.offersDrafts = true
        let id = try client.send("DescribeTable", "").field("TableId")
        let draft = try client.send("BeginTableDraft", "\(Client.table()),\(StreamReader.enabling())").field("Draft")
        client.expect("InstallTableDraft", "Draft:'\(draft)',ItemCount:0,Source:'1',ReplacedTableId:'\(id)'")
        #expect(client.send("DescribeTable", "").fields("LatestStreamArn").isEmpty)
        let next = try StreamReader(client)
        next.put(1)
        #expect(next.arn != reader.arn)
        #expect(try Set([first, second, next.read()].map { try $0.field("eventID") }).count == 3)
        #expect(try reader.read().fields("eventID") == second.fields("eventID"))
    }

    /// Trustpilot's connector for Kafka trusts a stream for 20 hours.
    @Test func `records stay for 24 hours, also in a disabled stream`() throws {
        let reader = try StreamReader(client)
        reader.put(1)
        reader.disable()
        client.tables.wait(.seconds(24 * 3600 - 60))
        #expect(try reader.read().changedBooks == [1])
    }
}
