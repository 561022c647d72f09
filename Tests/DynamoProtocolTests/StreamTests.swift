import DynamoProtocol
import IdealComponents
import StateMachines
import TableEngine
import TableItems
import Testing

@Suite struct StreamTests {
    let client: Client = Client()

    @Test func `a table describes its stream, and still names it when it is disabled`() throws {
        let names =
            "LatestStreamArn:'arn:aws:dynamodb:north:000000000000:table/books/stream/2027-01-15T08:00:00.000',"
            + "LatestStreamLabel:'2027-01-15T08:00:00.000'"
        let on = StreamReader.enabling()
        client.expect("UpdateTable", on, "…TableStatus:'UPDATING'…\(on),\(names)…")
        client.expect("DescribeTable", "", "…TableStatus:'ACTIVE'…\(on),\(names)…")
        client.refuses(
            "UpdateTable",
            [
                StreamReader.enabling("OLD_IMAGE"): "already", StreamReader.enabling("ALL"): "enum value set",
                "StreamSpecification:{StreamEnabled:true}": "streamViewType", "StreamSpecification:{}": "streamEnabled",
            ])
        client.expect("UpdateTable", "StreamSpecification:{StreamEnabled:false}", "…\(names)…")
        #expect(client.send("DescribeTable", "").fields("StreamEnabled").isEmpty)
        client.expect("CreateTable", "\(Client.table()),TableName:'other',\(on)", "…\(on)…table/other/stream/2027…")
    }

    @Test func `a record has the members of DynamoDB's`() throws {
        let reader = try StreamReader(client)
        reader.put(1)
        let iterator = try reader.iterator("'LATEST'")
        client.expect("PutItem", "Item:\(book(1, "v:{S:'xyz'}"))")
        client.expect(
            "GetRecords", iterator,
            "Records:[{eventID:'…',eventName:'MODIFY',eventVersion:'1.1',eventSource:'aws:dynamodb',awsRegion:'north',"
                + "dynamodb:{ApproximateCreationDateTime:18000000…,Keys:\(book(1)),NewImage:\(book(1, "v:{S:'xyz'}")),"
                + "OldImage:\(book(1)),SequenceNumber:'1…',SizeBytes:19,StreamViewType:'NEW_AND_OLD_IMAGES'}}],"
                + "NextShardIterator:'…'")
    }

    @Test(arguments: [("KEYS_ONLY", 0, 0), ("NEW_IMAGE", 2, 0), ("OLD_IMAGE", 0, 2), ("NEW_AND_OLD_IMAGES", 2, 2)])
    func `each change has one record, with the images of its view`(view: String, newCount: Int, oldCount: Int) throws {
        let reader = try StreamReader(client, view: view)
        reader.put(1, 1)
        client.expect("TransactWriteItems", "TransactItems:[{Put:{TableName:'books',Item:\(book(1, "v:{S:''}"))}}]")
        let deletes = [1, 2].map { "{DeleteRequest:{Key:\(book($0))}}" }.joined(separator: ",")
        client.expect("BatchWriteItem", "RequestItems:{books:[\(deletes)]}", "…")
        let page = try reader.read()
        #expect(page.fields("eventName") == ["INSERT", "MODIFY", "REMOVE"])
        #expect([page.fields("NewImage").count, page.fields("OldImage").count] == [newCount, oldCount])
        #expect(page.fields("userIdentity").isEmpty)
    }

    @Test func `an expiry is a removal by the service`() throws {
        let reader = try StreamReader(client)
        client.expect("UpdateTimeToLive", "TimeToLiveSpecification:{AttributeName:'t',Enabled:true}", "…")
        client.expect("PutItem", "Item:\(book(1, "t:{N:'1800000100'}"))")
        reader.wait(hours: 1)
        client.expect(
            "GetRecords", try reader.iterator(),
            "…'INSERT'…'REMOVE'…,userIdentity:{Type:'Service',PrincipalId:'dynamodb.amazonaws.com'}}]…")
    }

    @Test func `each type of iterator begins at its record`() throws {
        let reader = try StreamReader(client)
        for number in 1...3 {
            reader.put(number)
            reader.wait(hours: 1)
        }
        let latest = try reader.iterator("'LATEST'")
        reader.put(4)
        let all = try reader.read()
        try #require(all.changedBooks == [1, 2, 3, 4])
        let number = all.fields("SequenceNumber")[1]
        let time = all.fields("ApproximateCreationDateTime")[1]
        #expect(try reader.page(latest).changedBooks == [4])
        #expect(try reader.read(atNumber(number)).changedBooks == [2, 3, 4])
        #expect(try reader.read(afterNumber(number)).changedBooks == [3, 4])
        #expect(try reader.read("'AT_TIMESTAMP',Timestamp:\(time)").changedBooks == [2, 3, 4])
    }

    @Test func `a page ends at its limit or at 1 MB, and only the base port counts the rest`() throws {
        let reader = try StreamReader(client)
        for number in 1...4 { client.expect("PutItem", "Item:\(book(number, "v:{S:'\(letters(380_000))'}"))") }
        let first = try reader.page(reader.iterator() + ",Limit:1")
        #expect(first.changedBooks == [1] && first.fields("RecordsBehind").isEmpty)
        client.origin.offersDrafts = true
        let second = try reader.read(following: first)
        #expect(second.changedBooks == [2, 3] && second.fields("RecordsBehind") == ["1"])
    }

    @Test func `the start of a shard reads all records that are left`() throws {
        let reader = try StreamReader(client)
        func left() throws -> [[Int]] {
            let start = try reader.describe().field("StartingSequenceNumber")
            return try [atNumber(start), afterNumber(start)].map { try reader.read($0).changedBooks }
        }
        #expect(try left() == [[], []])
        reader.put(1)
        reader.wait(hours: 20)
        reader.put(2)
        #expect(try left() == [[1, 2], [1, 2]])
        reader.wait(hours: 5)
        #expect(try left() == [[2], [2]])
    }

    @Test func `a closed shard ends at its last record, or else at its start`() throws {
        let empty = try StreamReader(client)
        empty.disable()
        let end = try empty.describe().field("EndingSequenceNumber")
        #expect(empty.describe().fields("StartingSequenceNumber") == [end])
        client.expect("GetRecords", try empty.iterator(afterNumber(end)), "Records:[]")

        let reader = try StreamReader(client)
        reader.put(1)
        client.expect("DeleteTable", "", "…")
        let page = try reader.read()
        #expect(page.fields("NextShardIterator").isEmpty)
        #expect(try reader.describe().field("EndingSequenceNumber") == page.field("SequenceNumber"))
        reader.wait(hours: 25)
        #expect(reader.describe().errorType == "ResourceNotFoundException")
    }

    @Test func `an iterator is valid at any node, for 15 minutes`() throws {
        let reader = try StreamReader(client)
        reader.put(1)
        let iterator = try reader.iterator()
        client.tables.wait(.seconds(14 * 60))
        let call = try client.call("GetRecords", iterator)
        let page = call.reply(to: call.request.map { client.tables.perform($0, at: 1) }) { _ in true }
        #expect(page.changedBooks == [1])
        client.tables.wait(.seconds(2 * 60))
        client.refuses("GetRecords", [iterator: "15 minutes"], as: "ExpiredIterator")
        #expect(try reader.read(following: page).changedBooks.isEmpty)
    }

    @Test func `streams are listed in pages, without those that the caller may not see`() throws {
        try StreamReader(client).disable()
        let second = try StreamReader(client)
        for name in ["hidden", "books-2", "zoo"] {
            client.expect("CreateTable", "\(Client.table()),TableName:'\(name)',\(StreamReader.enabling())", "…")
        }
        func list(_ members: String) throws -> DynamoReply {
            let body = ByteBuffer(string: "{\(members)}")
            let call = try DynamoCall(operation: "ListStreams", body: body, from: client.origin)
            return call.reply(to: call.request.map { client.tables.perform($0) }) { $0 != "hidden" }
        }
        #expect(client.send("ListStreams", "").fields("TableName") == ["books", "books"])
        #expect(try list(#""Limit":2"#).field("LastEvaluatedStreamArn") == second.arn)
        let rest = try list(#""Limit":2,"ExclusiveStartStreamArn":"\#(second.arn)""#)
        #expect(rest.fields("TableName") == ["books-2", "zoo"] && rest.fields("LastEvaluatedStreamArn").isEmpty)
    }

    @Test func `each call for a stream needs the grant to read its table`() throws {
        let reader = try StreamReader(client)
        for operation in ["DescribeStream", "GetShardIterator", "GetRecords"] {
            let call = try client.call(operation, "TableName:'other',\(reader.seeking()),\(reader.iterator())")
            #expect(call.accesses == [DynamoCall.Access(table: "books", reads: true)])
        }
    }

    @Test func `bad parameters are refused`() throws {
        let reader = try StreamReader(client)
        let limits: KeyValuePairs<String, String> = ["Limit:0": "greater than", "Limit:1001": "less than"]
        client.refuses("ListStreams", limits)
        client.refuses("GetRecords", limits, after: try reader.iterator() + ",")
        client.refuses(
            "DescribeStream",
            [
                "x'": "not the ARN", "/'": "not the ARN", "',Limit:0": "greater than",
                "',ShardFilter:{Type:'ALL'}": "CHILD_SHARDS", "',ShardFilter:{Type:'CHILD_SHARDS'}": "shardId",
            ], after: "StreamArn:'\(reader.arn)")
        client.refuses(
            "GetShardIterator",
            [
                "'AT_TIMESTAMP',Timestamp:1800000060": "future",
                "'FIRST'": "enum value set", "'AT_SEQUENCE_NUMBER'": "needs a SequenceNumber",
                "'AT_TIMESTAMP'": "needs a Timestamp", "'LATEST',SequenceNumber:'1'": "cannot have",
                atNumber("1"): "21",
                atNumber(letters(21)): "not a sequence", atNumber("100000000000000000000"): "not a sequence",
                afterNumber("136893488147419103232"): "not a sequence",
                afterNumber("136893488147419103231"): "not reached",
            ], after: reader.seeking(""))
        client.refuses(
            "GetShardIterator", [",ShardId:'\(letters(30))'": "Shard"], after: reader.seeking(), as: "ResourceNotFound")
    }

    @Test func `a cut or garbled iterator is refused`() throws {
        let reader = try StreamReader(client)
        let text = Array(try reader.read().field("NextShardIterator"))
        // The last characters of Base64 have bits without a meaning.
        for place in text.indices.dropLast(3) {
            var garbled = text
            garbled[place] = text[place] == "A" ? "B" : "A"
            for iterator in [String(garbled), String(text[..<place])] {
                #expect(client.send("GetRecords", "ShardIterator:'\(iterator)'").errorType == "ValidationException")
            }
        }
    }

    @Test func `the definition in a backup has the stream, so that a restore can name it`() throws {
        _ = try StreamReader(client)
        guard case .table(let table, _) = try client.tables.perform(.describe("books", withSizes: false)).get() else {
            throw TableFailure.notFound(table: "books")
        }
        let definition = String(decoding: try CopyJSON.definition(packed: table.packed), as: UTF8.self)
        #expect(definition.contains("books") && definition.contains(#""StreamEnabled":true"#))
        #expect(try #require(try PinnedTables.definition(in: table.packed)).schema.stream == table.schema.stream)
    }

    @Test func `a purge needs the grant to write, and sizes leave out what the caller may not see`() throws {
        _ = try StreamReader(client)
        client.expect("CreateTable", "\(Client.table()),TableName:'hidden',\(StreamReader.enabling())", "…")
        client.origin.offersDrafts = true
        #expect(try client.call("PurgeStreams", "").accesses == [DynamoCall.Access(table: "books", writes: true)])
        #expect(client.send("MeasureStreams", "").fields("TableName") == ["books"])
    }

    @Test func `a closed shard has a next iterator until its last record`() throws {
        let reader = try StreamReader(client)
        reader.put(1, 2)
        reader.disable()
        let first = try reader.page(reader.iterator() + ",Limit:1")
        #expect(try reader.read(following: first).changedBooks == [2])
    }

    @Test(arguments: [("books", "other"), ("other", "books")])
    func `a transaction gives a stream only the changes of its table`(first: String, second: String) throws {
        let reader = try StreamReader(client)
        client.expect("CreateTable", "\(Client.table()),TableName:'other',\(StreamReader.enabling())", "…")
        let puts = [first, second].map { "{Put:{TableName:'\($0)',Item:\(book($0 == "books" ? 1 : 2))}}" }
        client.expect("TransactWriteItems", "TransactItems:[\(puts.joined(separator: ","))]")
        #expect(try reader.read().changedBooks == [1])
    }
}
