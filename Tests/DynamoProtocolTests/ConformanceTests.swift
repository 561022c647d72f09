import DynamoProtocol
import StateMachines
import Testing

/// Details of DynamoDB that its documentation lacks, and that programs rely on.
@Suite struct ConformanceTests {
    let client = Client()

    @Test func anUpdateDropsTheDefinitionsThatItDoesNotUse() {
        let definitions = ["p", "g", "h"].map { "{AttributeName:'\($0)',AttributeType:'S'}" }.joined(separator: ",")
        client.expect(
            "UpdateTable",
            "AttributeDefinitions:[\(definitions)],GlobalSecondaryIndexUpdates:[{Create:\(Client.globalIndex)}]",
            "…{AttributeName:'g',AttributeType:'S'}],KeySchema:…")
    }

    @Test func aFlagMayBeInQuotes() {
        client.expect("PutItem", "Item:" + book(1, "v:{L:[{BOOL:'true'},{BOOL:'false'},{NULL:'true'}]}"))
        client.expect("GetItem", "Key:\(book(1)),ConsistentRead:'true'", "…[{BOOL:true},{BOOL:false},{NULL:true}]}}")
    }

    @Test(arguments: [
        "com.amazon.coral.validate#ValidationException", "com.amazon.coral.service#SerializationException",
        "com.amazon.coral.availability#ThrottlingException", "com.amazonaws.dynamodb.v20120810#ResourceInUseException",
    ])
    func anErrorHasItsNamespace(type: String) {
        let reply = DynamoReply(error: String(type.split(separator: "#")[1]), "x")
        #expect(String(buffer: reply.body) == #"{"__type":"\#(type)","message":"x"}"#)
    }

    @Test func onlyACallOnATableNamesTheAbsentOne() {
        let request = "TableName:'other',Key:\(book(1))"
        for operation in ["GetItem", "DeleteItem", "Scan"] {
            client.refuses(operation, [request: "'Requested resource not found'"], as: "ResourceNotFound")
        }
        client.refuses("DescribeTable", [request: "other not found"], as: "ResourceNotFound")
    }

    @Test func anUpdateHasToChangeTheThroughputAndDescribesTheWholeTable() {
        let units = "ProvisionedThroughput:{ReadCapacityUnits:3,WriteCapacityUnits:4}"
        client.expect("PutItem", "Item:\(book(1))")
        client.expect("DescribeTable", "", "…{ReadUnitsPerSecond:12000,WriteUnitsPerSecond:4000,…")
        client.expect(
            "UpdateTable", "BillingMode:'PROVISIONED',\(units)",
            "…ItemCount:1,TableSizeBytes:5,…{ReadUnitsPerSecond:3,WriteUnitsPerSecond:4,…")
        client.refuses("UpdateTable", [units: "will not change"])
        client.expect("UpdateTable", "\(units),DeletionProtectionEnabled:true", "…")
    }

    @Test func aPathCannotLeadIntoAKey() {
        let client = Client(hasIndexes: true)
        client.refuses("GetItem", ["Key:\(book(1)),ProjectionExpression:'p.x'": "allowed: Key: p"])
        client.refuses(
            "Scan", ["ProjectionExpression:'c[0]'": "allowed: Key: c", "FilterExpression:'g.x = v'": "IndexKey: g"])
        client.expect("Scan", "ProjectionExpression:'p, v.p',FilterExpression:'g = v.g'", "Items:[]…")
    }
}
