import IdealComponents
import JSONText
import StateMachines
import TableEngine
import TableItems

@testable import DynamoProtocol

/// A table with an item of all types. The JSON has single quotes.
private enum Sample {
    static let key: String = "{'p':{'S':'a'},'c':{'N':'1'}}"
    static let json: String = """
        {'p':{'S':'a'},'c':{'N':'1'},'n':{'N':'-1.5e9'},'b':{'B':'AP8='},'s':{'SS':['a','\\u00e9']},
        'l':{'L':[{'NULL':true},{'NS':['1','2']},{'BS':['']}]},'m':{'M':{'x':{'BOOL':true},'y':{'L':[]}}}}
        """
    static let index: String = """
        'KeySchema':[{'AttributeName':'c','KeyType':'HASH'},{'AttributeName':'b','KeyType':'RANGE'},
        {'AttributeName':'p','KeyType':'RANGE'}],'Projection':{'ProjectionType':'INCLUDE','NonKeyAttributes':['n']}
        """
    static let table: String = """
        'BillingMode':'PAY_PER_REQUEST','GlobalSecondaryIndexes':[{'IndexName':'iii',\(index)}],
        'KeySchema':[{'AttributeName':'p','KeyType':'HASH'},{'AttributeName':'c','KeyType':'RANGE'}],
        'AttributeDefinitions':[{'AttributeName':'p','AttributeType':'S'},{'AttributeName':'c','AttributeType':'N'},
        {'AttributeName':'b','AttributeType':'B'}]
        """
    static let stream: String = ",'StreamSpecification':{'StreamEnabled':true,'StreamViewType':'NEW_AND_OLD_IMAGES'}"
    static let condition: String = "NOT (size(l) IN (:n, c) OR contains(s, :p)) AND #a.x BETWEEN :n AND :c"
    static let update: String = "SET n = n - :c, m.y = list_append(if_not_exists(q, :l), l) REMOVE l[0] ADD z :s"
    static let item: Item = succeeding("reading the item") { try Parameter(bytes(json)).item() }
    static let schema: TableSchema = TableSchema(
        name: "ttt", key: KeySchema(partition: KeyAttribute("p", .string), sort: KeyAttribute("c", .number)))
    static let setup: [DynamoCall] = succeeding("reading the sample") {
        try [call("CreateTable", body(table + stream)), call("PutItem", body("'Item':\(json)"))]
    }

    static func bytes(_ json: String) -> ByteBuffer { ByteBuffer(bytes: json.utf8.map { $0 == 0x27 ? 0x22 : $0 }) }
    static func body(_ members: String) -> ByteBuffer { bytes("{'TableName':'ttt',\(members)}") }

    /// Each attribute is also a value.
    static func substitutions() throws -> Substitutions {
        try Substitutions(
            names: Parameter(bytes("{'#a':{'S':'m'}}")).item(),
            values: Item(item.attributes.map { Item.Attribute($0.name.after(UInt8(ascii: ":")), $0.value) }))
    }

    static func change(_ action: ItemChange.Action, if condition: Condition? = nil) -> ItemChange {
        var change: ItemChange = ItemChange(action, item.keeping(schema.key.names), if: condition)
        change.returned = .updatedNew
        return change
    }

    @Sendable static func apply(_ change: ItemChange) {
        require((try? ItemChange(packed: change.packed)) == change, "\(change) does not survive encoding")
        guard let (new, report) = try? change.apply(to: item, in: schema) else { return }
        require((try? ChangeReport(packed: report)) != nil, "the report of \(change) cannot be read")
        require(new.flatMap { try? Item(packed: $0.packed) } == new, "the item of \(change) cannot be read")
    }

    static func call(_ operation: String, _ body: ByteBuffer) throws -> DynamoCall {
        try DynamoCall(
            operation: operation, body: body,
            from: DynamoCall.Origin(caller: "", invocation: "1", isRetry: false, region: "r", host: "h"))
    }

    /// Returns the same tables at each call, so that the seeds can name their stream.
    static func tables() -> IdealTables {
        var limits: TableLimits = TableLimits()
        limits.shardCount = 2
        let tables: IdealTables = IdealTables(limits: limits)
        for call in setup { require(perform(call, on: tables).status == 200, "the sample is refused") }
        return tables
    }

    @discardableResult static func perform(_ call: DynamoCall, on tables: IdealTables) -> DynamoReply {
        let reply: DynamoReply = call.reply(to: call.request.map { tables.perform($0) }) { _ in true }
        let isJSON: Bool = reply.body.readableBytes == 0 || (try? Parameter(reply.body).members()) != nil
        require(reply.status < 500 && isJSON, "a call gets \(reply.body.text)")
        return reply
    }

    static func reply(to operation: String, _ members: String) throws -> Parameters {
        try Parameter(perform(call(operation, body(members)), on: tables()).body).members()
    }
}

extension FuzzTarget {
    /// A text as each kind of expression, which is then evaluated.
    static func expressions() -> FuzzTarget {
        let texts: [String] = [
            Sample.condition, Sample.update, "DELETE s :s", "p = :p AND :c >= c", "l[1], m.y[0], #a.x",
            "attribute_exists(b) OR begins_with(b, :b) OR attribute_not_exists(q)", "attribute_type(n, :p)",
        ]
        return FuzzTarget(seeds: texts.map(Sample.bytes)) { text in
            let given: Substitutions = succeeding("substituting", Sample.substitutions)
            if let update = try? Update(parsing: text, with: given) { Sample.apply(Sample.change(.update(update))) }
            if let part = try? Projection(parsing: text, with: given).apply(to: Sample.item) {
                require(part.byteCount <= Sample.item.byteCount, "\(text.text) enlarges an item")
            }
            guard let condition = try? Condition(parsing: text, as: "", with: given) else { return }
            Sample.apply(Sample.change(.check, if: condition))
            guard let keys = try? KeyCondition(condition).keys(in: Sample.schema.key) else { return }
            let isSelected: Bool = keys.partition.text == "a" && keys.sort.contains(Number(1).keyBytes)
            require(isSelected == condition.holds(for: Sample.item), "\(text.text) differs from its range")
        }
    }

    /// A text as a statement, which is performed. Its ranges must have the item once if that meets its condition.
    static func partiQL() -> FuzzTarget {
        let texts: [String] = [
            "SELECT l[1], m['y'] FROM ttt WHERE p IN ['a', 'b'] AND (c < 2 OR c BETWEEN 1 AND 3) ORDER BY p DESC, c;",
            "SELECT * FROM \"ttt\".iii WHERE c = 1 AND begins_with(b, ?) AND NOT n IS NULL -- x",
            "INSERT INTO ttt VALUE {'p': 'it''s', 'c': -.5e1, 'l': [TRUE, NULL, <<?>>, {}]} /* x */",
            "UPDATE ttt SET n = n - 1, s = set_add(s, <<'b'>>) REMOVE m.x WHERE p = 'a' AND c = 1 RETURNING ALL NEW *",
            "UPDATE ttt SET l = list_append(if_not_exists(q, []), l) WHERE p = 'a' AND c = 1 AND size(l) <> 2",
            "DELETE FROM ttt WHERE p = 'a' AND 1 = c AND q IS MISSING",
            "EXISTS(SELECT * FROM ttt WHERE p = 'a' AND c = 1)",
        ]
        return FuzzTarget(texts: texts) { text in
            let count: Int = text.utf8.count { $0 == UInt8(ascii: "?") }
            let values: [Value] = Array(repeating: .binary(ByteBuffer(bytes: [0])), count: count)
            guard let statement = try? Statement(parsing: ByteBuffer(string: text), parameters: values) else { return }
            if let change = try? statement.change(in: Sample.schema.key) { Sample.apply(change) }
            if statement.condition?.holds(for: Sample.item) == true,
                let ranges = try? statement.ranges(in: Sample.schema.key)
            {
                let hits: Int = ranges.parts.count { $0.partition.text == "a" && $0.sort.contains(Number(1).keyBytes) }
                require(hits == 1, "\(text) reads the item \(hits) times")
            }
            var json: JSONWriter = JSONWriter(escaping: .letters)
            json.object { json in
                json.write("Statement", text)
                json.objects("Parameters", values) { json, _ in json.write("B", "AA==") }
            }
            guard let call = try? Sample.call("ExecuteStatement", ByteBuffer(bytes: json.bytes)) else { return }
            Sample.perform(call, on: Sample.tables())
        }
    }

    /// The JSON of each operation, which is performed if it is valid.
    static func dynamoDB() throws -> FuzzTarget {
        let (key, item): (String, String) = ("'Key':\(Sample.key)", "'Item':\(Sample.json)")
        let test: String = "{'ComparisonOperator':'EQ','AttributeValueList':[{'N':'1'}]}"
        let add: String = "\(key),'UpdateExpression':'ADD n :n','ExpressionAttributeValues':{':n':{'N':'9.9e-3'}}"
        let tags: String = "'ResourceArn':'arn:aws:dynamodb:r:0:table/ttt','Tags':[{'Key':'k','Value':'v'}]"
        let backup: String = "BackupArn':'arn:aws:dynamodb:r:0:table/ttt/backup/01489602797149-73d8d5bc'"
        let arn = try StreamARN(
            Sample.reply(to: "DescribeTable", key).required("Table").members().required("LatestStreamArn"))
        let stream: String = "StreamArn':'\(arn.text(in: "region"))'"
        let seek: String = "'\(stream),'ShardId':'\(arn.shardID)','ShardIteratorType':"
        let iterator = try Sample.reply(to: "GetShardIterator", seek + "'TRIM_HORIZON'").required("ShardIterator")
        let select: String = "'Statement':'SELECT * FROM ttt','Limit':1"
        let token = try Sample.reply(to: "ExecuteStatement", select).required("NextToken")
        let byKey: String = "FROM ttt WHERE p = ? AND c = 1','Parameters':[{'S':'a'}]"
        let seeds: [String: String] = [
            "ListStreams": "'ExclusiveStart\(stream),'Limit':1", "DescribeStream": "'\(stream)",
            "GetShardIterator": seek + "'AT_SEQUENCE_NUMBER','SequenceNumber':'100000000000000000001'",
            "GetRecords": "'ShardIterator':\(iterator.json.text),'Limit':1",
            "ExecuteStatement": "\(select),'NextToken':\(token.json.text)",
            "BatchExecuteStatement": "'Statements':[{'Statement':'SELECT n \(byKey)},{\(select)}]",
            "ExecuteTransaction": "'TransactStatements':[{'Statement':'DELETE \(byKey)}],'ClientRequestToken':'t'",
            "UpdateContinuousBackups": "'PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':true}",
            "CreateBackup": "'BackupName':'bbb'", "DescribeBackup": "'\(backup)", "DeleteBackup": "'\(backup)",
            "ListBackups": "'ExclusiveStart\(backup),'TimeRangeLowerBound':1.5e9,'Limit':1,'BackupType':'ALL'",
            "RestoreTableFromBackup": "'\(backup),'TargetTableName':'uuu'",
            "RestoreTableToPointInTime": "'SourceTableName':'ttt','TargetTableName':'uuu','RestoreDateTime':1.25",
            "CreateTable": Sample.table + Sample.stream + ",'TableName':'uuu'",
            "UntagResource": tags + ",'TagKeys':['k']",
            "UpdateTable": Sample.table
                + ",'GlobalSecondaryIndexUpdates':[{'Create':{'IndexName':'jjj',\(Sample.index)}}]",
            "UpdateTimeToLive": "'TimeToLiveSpecification':{'AttributeName':'c','Enabled':true}",
            "PutItem": item + ",'ReturnConsumedCapacity':'INDEXES'", "GetItem": key + ",'AttributesToGet':['l']",
            "UpdateItem": key
                + ",'AttributeUpdates':{'n':{'Action':'ADD','Value':{'N':'1e9'}}},'ReturnValues':'ALL_NEW'",
            "DeleteItem": key + ",'Expected':{'c':\(test),'q':{'Exists':false}},'ConditionalOperator':'OR'",
            "Query": "'IndexName':'iii','KeyConditions':{'c':\(test)},'Limit':1,'ScanIndexForward':false",
            "Scan": "'Segment':0,'TotalSegments':1,'ExclusiveStartKey':\(Sample.key),'FilterExpression':'n < c'",
            "BatchGetItem": "'RequestItems':{'ttt':{'Keys':[\(Sample.key)]}}",
            "BatchWriteItem": "'RequestItems':{'ttt':[{'PutRequest':{\(item)}},{'DeleteRequest':{\(key)}}]}",
            "TransactGetItems": "'TransactItems':[{'Get':{'TableName':'ttt',\(key)}}]",
            "TransactWriteItems": "'TransactItems':[{'Update':{'TableName':'ttt',\(add)}}],'ClientRequestToken':'t'",
        ]
        let parts: [FuzzTarget] = DynamoCall.operations.map { operation in
            FuzzTarget(seeds: [Sample.body(seeds[operation] ?? tags)]) { body in
                if let call = try? Sample.call(operation, body) { Sample.perform(call, on: Sample.tables()) }
            }
        }
        return FuzzTarget(oneOf: parts)
    }

    /// The packed forms that are stored, or travel between nodes.
    static func items() throws -> FuzzTarget {
        func packed<Kind: Packable & Equatable & Sendable>(
            _ samples: Kind..., use: @escaping @Sendable (Kind) -> Void = { _ in }
        ) -> FuzzTarget {
            FuzzTarget(samples, isUnique: true, decode: { try $0.unpack() }, encode: { $1.pack($0) }, use: use)
        }
        let given: Substitutions = try Sample.substitutions()
        let update: ItemChange = try Sample.change(.update(Update(parsing: Sample.bytes(Sample.update), with: given)))
        let condition: Condition = try Condition(parsing: Sample.bytes(Sample.condition), as: "", with: given)
        return FuzzTarget(oneOf: [
            packed(Sample.item) { _ = ($0.seconds(in: "n"), Sample.schema.key.key(of: $0)) },
            packed(update, ItemChange(.put, Sample.item, if: condition), use: Sample.apply),
            packed(try ChangeReport(packed: update.apply(to: Sample.item, in: Sample.schema).report)),
            packed(TableError(.conditionFailed, "x", item: Sample.item)) { _ = DynamoReply($0) },
            packed(Sample.schema), packed(TableSettings()),
        ])
    }
}
