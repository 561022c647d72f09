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
    static let condition: String = "NOT (size(l) IN (:n, c) OR contains(s, :p)) AND #a.x BETWEEN :n AND :c"
    static let update: String = "SET n = n - :c, m.y = list_append(if_not_exists(q, :l), l) REMOVE l[0] ADD z :s"
    static let item: Item = succeeding("reading the item") { try Parameter(bytes(json)).item() }
    static let schema: TableSchema = TableSchema(
        name: "ttt", key: KeySchema(partition: KeyAttribute("p", .string), sort: KeyAttribute("c", .number)))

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

    /// The JSON of each operation, which is performed if it is valid.
    static func dynamoDB() throws -> FuzzTarget {
        let (key, item): (String, String) = ("'Key':\(Sample.key)", "'Item':\(Sample.json)")
        let test: String = "{'ComparisonOperator':'EQ','AttributeValueList':[{'N':'1'}]}"
        let add: String = "\(key),'UpdateExpression':'ADD n :n','ExpressionAttributeValues':{':n':{'N':'9.9e-3'}}"
        let tags: String = "'ResourceArn':'arn:aws:dynamodb:r:0:table/ttt','Tags':[{'Key':'k','Value':'v'}]"
        let backup: String = "BackupArn':'arn:aws:dynamodb:r:0:table/ttt/backup/01489602797149-73d8d5bc'"
        let seeds: [String: String] = [
            "UpdateContinuousBackups": "'PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':true}",
            "CreateBackup": "'BackupName':'bbb'", "DescribeBackup": "'\(backup)", "DeleteBackup": "'\(backup)",
            "ListBackups": "'ExclusiveStart\(backup),'TimeRangeLowerBound':1.5e9,'Limit':1,'BackupType':'ALL'",
            "RestoreTableFromBackup": "'\(backup),'TargetTableName':'uuu'",
            "RestoreTableToPointInTime": "'SourceTableName':'ttt','TargetTableName':'uuu','RestoreDateTime':1.25",
            "CreateTable": Sample.table + ",'TableName':'uuu'", "UntagResource": tags + ",'TagKeys':['k']",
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
        let setup: [DynamoCall] = try [
            Sample.call("CreateTable", Sample.body(Sample.table)), Sample.call("PutItem", Sample.body(item)),
        ]
        let parts: [FuzzTarget] = DynamoCall.operations.map { operation in
            FuzzTarget(seeds: [Sample.body(seeds[operation] ?? tags)]) { body in
                guard let last = try? Sample.call(operation, body) else { return }
                var limits: TableLimits = TableLimits()
                limits.shardCount = 2
                let tables: IdealTables = IdealTables(limits: limits)
                for call in setup + [last] {
                    let reply: DynamoReply = call.reply(to: call.request.map { tables.perform($0) }) { _ in true }
                    let isJSON: Bool = reply.body.readableBytes == 0 || (try? Parameter(reply.body).members()) != nil
                    require(reply.status < 500 && isJSON, "\(operation) gets \(reply.body.text)")
                }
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
