import DynamoProtocol
import StateMachines
import Testing

@Suite struct PageTests {
    let client = Client(hasIndexes: true)
    let query = "ExpressionAttributeValues:{:p:{S:'a'}},KeyConditionExpression:'p = :p',"

    init() {
        for item in [book(-1, "g:{S:'z'}"), book(2), book(10, "g:{S:'y'},v:{N:'1'},w:{N:'1'}")] {
            client.expect("PutItem", "Item:" + item)
        }
    }

    @Test func aPageEndsAtItsLimitBeforeTheFilter() {
        let start = query + "ProjectionExpression:'c',Limit:2"
        let (end, after) = ("ScannedCount:2,LastEvaluatedKey:\(book(2))", ",ExclusiveStartKey:\(book(2))")
        client.expect("Query", start, "Items:[{c:{N:'-1'}},{c:{N:'2'}}],Count:2," + end)
        client.expect("Query", start + ",FilterExpression:'v = w'", "Items:[],Count:0," + end)
        client.expect("Query", start + after, "Items:[{c:{N:'10'}}],Count:1,ScannedCount:1")
        client.expect("Query", start + after + ",ScanIndexForward:false", "Items:[{c:{N:'-1'}}],Count:1,ScannedCount:1")
        let legacy = """
            KeyConditions:{p:{ComparisonOperator:'EQ',AttributeValueList:[{S:'a'}]},
            c:{ComparisonOperator:'GE',AttributeValueList:[{N:'2'}]}},QueryFilter:{g:{ComparisonOperator:'NULL'}}
            """
        client.expect("Query", legacy, "Items:[\(book(2))],Count:1,ScannedCount:2")
        client.expect(
            "Query", legacy.replacing("QueryFilter", with: "Unknown") + ",FilterExpression:'v = w'", "…,Count:1,…")
    }

    @Test func anIndexGivesItsProjectionAndALocalOneFetchesTheRest() {
        let (local, keys) = (query + "IndexName:'local',Limit:1", "c:{N:'10'},g:{S:'y'},p:{S:'a'}")
        client.expect("Query", local, "Items:[{\(keys)}],…LastEvaluatedKey:{\(keys)}")
        client.expect("Query", local + ",ExclusiveStartKey:{\(keys)}", "Items:[{c:{N:'-1'}…")
        client.expect("Query", local + ",FilterExpression:'v = w'", "Items:[{\(keys)}]…")
        client.expect("Query", local + ",ProjectionExpression:'w'", "Items:[{w:{N:'1'}}]…")
        client.expect("Query", local + ",Select:'ALL_ATTRIBUTES'", "Items:[{\(keys),v:{N:'1'},w:{N:'1'}}]…")
        client.expect("Scan", "IndexName:'global'", "…{\(keys),v:{N:'1'}}…ScannedCount:2")
        client.refuses(
            "PutItem",
            [
                book(1, "g:{N:'1'}"): "mismatch", book(1, "g:{S:''}"): "empty",
                book(1, "g:{S:'\(letters(1025))'}"): "1024",
            ],
            after: "Item:")
        client.refuses("UpdateItem", ["Key:\(book(2)),UpdateExpression:'SET g = c'": "mismatch"])
    }

    @Test func aKeyIsInOneSegment() {
        let replies = (0..<3).map { client.send("Scan", "Segment:\($0),TotalSegments:3,ExclusiveStartKey:\(book(2))") }
        #expect(replies.map(\.status).sorted() == [200, 400, 400])
        #expect(replies.contains { String(buffer: $0.body).contains(#""Count":1"#) })
    }

    @Test func aPageThatCannotBeReadIsRefused() {
        client.refuses(
            "Query",
            [
                "'p > :p'": "not supported", "'v = :p'": "missed key", "'p = :p AND v = :p'": "missed key",
                "'p = :p OR c = :p'": "OR", "'p = :p AND c = :p'": "type", "'p = :p AND p = :p'": "one condition",
                "'p.x = :p'": "nested", "'p <> :p'": "Invalid operator",
                "'p = :p',FilterExpression:'c = v'": "non-primary",
                "'p = :p',ExclusiveStartKey:{p:{S:'b'},c:{N:'1'}}": "outside",
            ], after: query + "KeyConditionExpression:")
        client.refuses(
            "Scan",
            [
                "Limit:0": "limit", "Segment:0": "required", "Segment:2,TotalSegments:2": "zero-based",
                "IndexName:'other'": "specified index", "IndexName:'global',ConsistentRead:true": "Consistent",
                "IndexName:'global',Select:'ALL_ATTRIBUTES'": "not ALL", "Select:'SPECIFIC_ATTRIBUTES'": "Must specify",
                "IndexName:'global',ExclusiveStartKey:\(book(1))": "starting key",
            ])
    }
}
