import IdealComponents
import StateMachines
import TableItems
import Testing

@testable import DynamoProtocol
@testable import TableEngine

@Suite struct TableTests {
    let client = Client()
    let arn = "ResourceArn:'arn:aws:dynamodb:north:000000000000:table/books'"
    let units = "ProvisionedThroughput:{ReadCapacityUnits:3,WriteCapacityUnits:4}"

    @Test func aTableIsDescribedProtectedAndDeleted() {
        client.expect("PutItem", "Item:\(book(1))")
        client.expect(
            "DescribeTable", "",
            "…'arn:aws:dynamodb:north:000000000000:table/books'…ItemCount:1,TableSizeBytes:5,PendingIntents:0…ShardCount:4…\(Client.keys)}"
        )
        client.refuses("CreateTable", [Client.table(): "already exists"], as: "ResourceInUse")
        client.refuses("UpdateTable", ["": "at least one", units: "Neither", "BillingMode:'PROVISIONED'": "both"])
        client.expect(
            "UpdateTable", "BillingMode:'PROVISIONED',\(units),DeletionProtectionEnabled:true",
            "…'PROVISIONED'…ReadCapacityUnits:3,WriteCapacityUnits:4…DeletionProtectionEnabled:true…")
        client.refuses("DeleteTable", ["": "protected"])
        client.expect(
            "UpdateTable", "BillingMode:'PAY_PER_REQUEST',DeletionProtectionEnabled:false", "…ReadCapacityUnits:0…")
        client.expect("DescribeContinuousBackups", "", "…'DISABLED'…'DISABLED'}}")
        client.expect("DeleteTable", "", "…TableStatus:'DELETING'…")
        client.refuses("DescribeTable", ["": "books"], as: "ResourceNotFound")
        client.refuses("DescribeContinuousBackups", ["": "books"], as: "TableNotFound")
    }

    @Test func aListingHasOnlyWhatTheCallerMaySee() {
        for name in ["hidden", "other", "zoo"] {
            client.expect("CreateTable", Client.table() + ",TableName:'\(name)'", "…")
        }
        client.expect("ListTables", "Limit:2", "TableNames:['books','other'],LastEvaluatedTableName:'other'")
        client.expect("ListTables", "Limit:1,ExclusiveStartTableName:'other'", "TableNames:['zoo']")
        client.expect("DescribeEndpoints", "", "Endpoints:[{Address:'node:1',CachePeriodInMinutes:1440}]")
    }

    @Test func whatATableCannotHaveIsRefused() {
        let index = Client.globalIndex
        client.refuses(
            "CreateTable",
            [
                "Tags:[]": "g is not used", "GlobalSecondaryIndexes:[\(index),\(index)]": "Duplicate index",
                "LocalSecondaryIndexes:[\(index)]": "range key", "AttributeDefinitions:[]": "not defined",
                "KeySchema:[{AttributeName:'p',KeyType:'RANGE'}]": "not a HASH",
                "KeySchema:[{AttributeName:'p',KeyType:'X'}]": "keySchema.1.member.keyType",
                "KeySchema:[{AttributeName:'p',KeyType:'HASH'},{AttributeName:'c',KeyType:'HASH'}]": "at most 1",
                "BillingMode:'PROVISIONED',\(units),GlobalSecondaryIndexes:[\(index)]": "for index",
                "ResourcePolicy:''": "grants", "VectorIndexes:[]": "vector",
            ], after: Client.table(definesG: true) + ",TableName:'other',")
        client.expect("UpdateTable", "StreamSpecification:{StreamEnabled:false},SSESpecification:{Enabled:false}", "…")
    }

    @Test func aNewIndexShowsItsProgressAndLeavesOutItemsThatDoNotFit() throws {
        for item in [book(1, "g:{S:'x'}"), book(2, "g:{N:'1'}")] { client.expect("PutItem", "Item:" + item) }
        let create = Client.table(definesG: true) + ",GlobalSecondaryIndexUpdates:[{Create:\(Client.globalIndex)}]"
        client.expect("UpdateTable", create, "…IndexStatus:'CREATING',Backfilling:true,BackfillProgress:0.0}]}")
        client.expect("DescribeTable", "", "…IndexStatus:'ACTIVE'}]}")
        client.expect("UpdateItem", "Key:\(book(2)),UpdateExpression:'SET v = c'")
        client.expect("Scan", "IndexName:'global',Select:'COUNT'", "Count:1,ScannedCount:1")
        client.refuses("UpdateTable", [create: "already exists"])

        var building = try table()
        building.building = building.schema.indexes.map(\.id)
        guard case .perform(_, let plan) = try client.call("Scan", "IndexName:'global'").request else {
            throw Translation.mismatch
        }
        let error = #expect(throws: TableError.self) { try plan([building]) }
        #expect(error?.message.contains("backfilling") == true)

        let delete = "GlobalSecondaryIndexUpdates:[{Delete:{IndexName:'global'}}]"
        client.expect("UpdateTable", delete, "…\(Client.keys)}")
        client.refuses("UpdateTable", [delete: "global"], as: "ResourceNotFound")
    }

    @Test func tagsAreReplacedAndRemoved() {
        #expect(client.send("TagResource", arn + ",Tags:[{Key:'a',Value:'1'},{Key:'b',Value:''}]").status == 200)
        #expect(client.send("TagResource", arn + ",Tags:[{Key:'a',Value:'2'}]").status == 200)
        #expect(client.send("UntagResource", arn + ",TagKeys:['b','c']").body.readableBytes == 0)
        let many = (1...50).map { "{Key:'\($0)',Value:''}" }.joined(separator: ",")
        client.refuses(
            "TagResource", ["[\(many)]": "limit of 50", "[{Key:'!',Value:''}]": "letters"], after: arn + ",Tags:")
        client.expect("ListTagsOfResource", arn, "Tags:[{Key:'a',Value:'2'}]")
    }

    @Test func theTimeToLiveIsSwitchedOnAndOff() {
        func wish(_ name: String, _ isOn: Bool) -> String {
            "TimeToLiveSpecification:{AttributeName:'\(name)',Enabled:\(isOn)}"
        }
        client.expect("UpdateTimeToLive", wish("t", true), wish("t", true))
        client.refuses("UpdateTimeToLive", [wish("t", true): "already enabled", wish("u", false): "different"])
        client.expect("DescribeTimeToLive", "", "…{TimeToLiveStatus:'ENABLED',AttributeName:'t'}")
        client.expect("UpdateTimeToLive", wish("t", false), wish("t", false))
        client.expect("DescribeTimeToLive", "", "…{TimeToLiveStatus:'DISABLED'}")
    }

    @Test func settingsHaveTheirGoldenBytes() throws {
        let warm = "WarmThroughput:{ReadUnitsPerSecond:5}"
        client.expect("UpdateTable", "BillingMode:'PROVISIONED',\(units),\(warm),DeletionProtectionEnabled:true", "…")
        _ = client.send("TagResource", arn + ",Tags:[{Key:'a',Value:'b'}]")
        let golden = ByteBuffer(bytes: [1, 0, 1, 0, 1, 0, 1, 1, 3, 1, 4, 0, 1, 1, 5, 0, 1, 1, 97, 0, 1, 98])
        #expect(try table().settings == golden && TableSettings(packed: golden).packed == golden)
    }

    private func table() throws -> Table {
        guard case .table(let table, _) = try client.tables.perform(.describe("books", withSizes: false)).get() else {
            throw Translation.mismatch
        }
        return table
    }
}
