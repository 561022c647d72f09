import DynamoProtocol
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import Testing

@Suite struct ItemTests {
    let client = Client()
    let key = "Key:\(book(1))"

    @Test func allTypesComeBackInTheirNormalForm() {
        let same = #"q:{L:[{NULL:true},{BOOL:false},{M:{x:{B:'/+8='}}},{L:[]}]},r:{BS:['','AA==']},s:{S:'\n\\é'}"#
        client.expect("PutItem", "Item:" + book(1, #"u:{SS:['\ud83d\ude00','']},t:{S:null,NS:['1e1','2.0']},"# + same))
        client.expect("GetItem", key, "Item:" + book(1, same + ",t:{NS:['2','10']},u:{SS:['','😀']}"))
        client.expect("GetItem", key + ",ProjectionExpression:'q[1]'", "Item:{q:{L:[{BOOL:false}]}}")
        client.expect("GetItem", key + ",AttributesToGet:['q[1]']", "Item:{}")
        client.expect("DeleteItem", key + ",TableName:'arn:aws:dynamodb:south:1:table/books'")
        client.expect("GetItem", key)
    }

    @Test func invalidItemsAndKeysAreRefused() {
        client.refuses(
            "PutItem",
            [
                "v:{}}": "is empty", "v:{S:'',N:'1'}}": "more than one", "v:{NULL:false}}": "true",
                "v:{SS:[]}}": "empty", "v:{NS:['1','1.0']}}": "duplicates", "'':{S:''}}": "Empty attribute name",
                "p:{N:'1'}}": "Type mismatch for key p", "p:{S:''}}": "empty string",
                "p:{S:'\(letters(2049))'}}": "hashkey", "v:{S:'\(letters(409_595))'}}": "Item size",
                "v:{S:''}},ReturnValues:'ALL_NEW'": "ALL_OLD or NONE", "v:{S:''}},TableName:'a b'": "pattern",
            ], after: "Item:{c:{N:'1'},p:{S:'a'},")
        client.refuses("GetItem", ["Key:{p:{S:'a'}}": "schema", "Key:\(book(1, "v:{S:''}"))": "schema", "": "null"])
        client.refuses("GetItem", [key + ",TableName:'other'": "not found"], as: "ResourceNotFound")
        client.expect("Scan", "", "Items:[],Count:0,ScannedCount:0")
        client.expect("PutItem", "Item:{c:{N:'1'},p:{S:'\(letters(2048))'}}")
        client.expect("PutItem", "Item:" + book(1, "v:{S:'\(letters(409_594))'}"))
        client.refuses("UpdateItem", [key + ",UpdateExpression:'SET w = p'": "Item size"])
    }

    @Test(arguments: [
        ("NONE", ""), ("ALL_OLD", book(1, "v:{N:'1'},w:{N:'2'}")), ("UPDATED_OLD", "{v:{N:'1'},w:{N:'2'}}"),
        ("ALL_NEW", book(1, "v:{N:'3'},x:{N:'1'}")), ("UPDATED_NEW", "{v:{N:'3'},x:{N:'1'}}"),
    ])
    func anUpdateReturnsWhatIsAskedFor(choice: String, values: String) {
        let legacy = "AttributeUpdates:{v:{Action:'ADD',Value:{N:'2'}},w:{Action:'DELETE'},x:{Value:{N:'1'}}}"
        for update in ["UpdateExpression:'SET v = v + w, x = v REMOVE w'", legacy] {
            client.expect("PutItem", "Item:" + book(1, "v:{N:'1'},w:{N:'2'}"))
            client.expect(
                "UpdateItem", "\(key),\(update),ReturnValues:'\(choice)'", values == "" ? "" : "Attributes:\(values)")
        }
    }

    @Test func aFailedConditionShowsTheItemOnlyIfAsked() {
        let put = "Item:\(book(1)),ConditionExpression:'attribute_not_exists(p)'"
        let error = "ConditionalCheckFailedException"
        client.expect("PutItem", put)
        client.expect("PutItem", put, "…message:'The conditional request failed'", error: error)
        client.expect(
            "PutItem", put + ",ReturnValuesOnConditionCheckFailure:'ALL_OLD'", "…Item:\(book(1))", error: error)
    }

    @Test(arguments: [
        ("EQ", "bc", "b"), ("NE", "b", "bc"), ("LT", "c", "bc"), ("LE", "bc", "b"), ("GT", "b", "bc"),
        ("GE", "bc", "c"), ("BETWEEN", "a c", "a b"), ("IN", "a bc", "a c"), ("BEGINS_WITH", "b", "c"),
        ("CONTAINS", "c", "a"), ("NOT_CONTAINS", "a", "c"),
    ])
    func legacyOperatorsCompare(name: String, holding: String, failing: String) {
        func test(_ values: String) -> String {
            let list = values.split(separator: " ").map { "{S:'\($0)'}" }.joined(separator: ",")
            return "v:{ComparisonOperator:'\(name)',AttributeValueList:[\(list)]}"
        }
        client.expect("PutItem", "Item:" + book(1, "v:{S:'bc'}"))
        client.expect("UpdateItem", "\(key),Expected:{\(test(holding)),p:{Value:{S:'a'}}}")
        let mixed = "\(key),Expected:{\(test(failing)),w:{Exists:false}}"
        client.refuses("UpdateItem", [mixed: "failed"], as: "ConditionalCheckFailed")
        client.expect("UpdateItem", mixed + ",ConditionalOperator:'OR'")
    }

    @Test func parametersThatContradictEachOtherAreRefused() {
        client.refuses(
            "UpdateItem",
            [
                "UpdateExpression:'REMOVE v',Expected:{}": "both", "ExpressionAttributeNames:{#v:'v'}": "only be",
                "UpdateExpression:'REMOVE v',ExpressionAttributeNames:{#v:'v'}": "unused",
                "UpdateExpression:'REMOVE v',ExpressionAttributeValues:{:v:{S:''}}": "unused",
                "UpdateExpression:'REMOVE v',ExpressionAttributeValues:{v:{S:''}}": "invalid key",
                "UpdateExpression:'REMOVE v',ExpressionAttributeValues:{}": "not be empty",
                "Expected:{v:{Exists:true}}": "must be provided", "ConditionalOperator:'OR'": "without",
                "Expected:{v:{ComparisonOperator:'EQ'}}": "number of", "AttributeUpdates:{v:{}}": "Only DELETE",
            ], after: key + ",")
    }

    @Test func aRepeatedInvocationCountsOnceForItsCallerAndItsBody() {
        let cases = [
            ("ann", "1", 1, 1), ("ann", "1", 1, 1), ("bob", "1", 1, 2), ("ann", "2", 1, 3), ("ann", "1", 2, 5),
        ]
        client.origin.isRetry = true
        for (caller, invocation, step, sum) in cases {
            (client.origin.caller, client.origin.invocation) = (caller, invocation)
            let add = "\(key),AttributeUpdates:{v:{Action:'ADD',Value:{N:'\(step)'}}},ReturnValues:'UPDATED_NEW'"
            client.expect("UpdateItem", add, "Attributes:{v:{N:'\(sum)'}}")
        }
    }

    @Test func callsThatShareAnInvocationAreAllApplied() {
        client.origin.invocation = "1"
        let puts = [
            ("PutItem", "Item:\(book(1))"), ("BatchWriteItem", "RequestItems:{books:[{PutRequest:{Item:\(book(1))}}]}"),
            ("TransactWriteItems", "TransactItems:[{Put:{TableName:'books',Item:\(book(1))}}]"),
        ]
        for (operation, members) in puts + puts {
            client.expect(operation, members, "…")
            client.expect("GetItem", key, "Item:\(book(1))")
            client.expect("DeleteItem", key)
            client.expect("GetItem", key)
        }
        for _ in 0..<2 {
            client.expect("DeleteTable", "", "…")
            client.expect("ListTables", "", "TableNames:[]")
            client.expect("CreateTable", Client.table(), "…")
            client.expect("CreateTable", Client.table(), "…", error: "ResourceInUseException")
        }
        #expect(client.tables.collisions == Array(repeating: "books", count: 12))
    }

    @Test func aRepeatedChangeOfATableHasItsFirstReply() {
        for (invocation, isRetry, status) in [("1", false, 200), ("1", true, 200), ("2", true, 400)] {
            (client.origin.invocation, client.origin.isRetry) = (invocation, isRetry)
            #expect(client.send("DeleteTable", "").status == status)
        }
    }

    @Test func capacityCountsTheTableAndTheIndexesThatChange() {
        let client = Client(hasIndexes: true)
        func put(_ g: String) -> String {
            "Item:\(book(1, "g:{S:'\(g)'},v:{S:'\(letters(4096))'}")),ReturnConsumedCapacity:'INDEXES'"
        }
        client.expect("PutItem", put("x"), "…11.0,Table:{CapacityUnits:5.0},…local:{…1.0}…global:{…5.0}}}")
        client.expect("PutItem", put("x"), "…5.0,Table:{CapacityUnits:5.0}}")
        client.expect("PutItem", put("y"), "…CapacityUnits:17.0…")
        client.expect("GetItem", key + ",ReturnConsumedCapacity:'TOTAL'", "…CapacityUnits:1.0}")
        client.expect("GetItem", key + ",ReturnConsumedCapacity:'TOTAL',ConsistentRead:true", "…CapacityUnits:2.0}")
        client.expect(
            "DeleteItem", key + ",ReturnItemCollectionMetrics:'SIZE'",
            "…{ItemCollectionKey:{p:{S:'a'}}}")
    }

    @Test func aFailureHasTheTypeAndTheStatusThatClientsBranchOn() {
        let cases: [(TableFailure, String, Int)] = [
            (.notApplied(GroupFailure(.busy, "why")), "ThrottlingException", 400),
            (.notApplied(GroupFailure(.tooLarge, "why")), "ValidationException", 400),
            (.notApplied(GroupFailure(.unavailable, "why")), "ServiceUnavailable", 503),
            (.notApplied(GroupFailure(.full, "why")), "InternalServerError", 500),
            (.unknown(GroupFailure(.busy, "why")), "InternalServerError", 500),
            (.conflict([0]), "ThrottlingException", 400),
        ]
        for (failure, type, status) in cases {
            let reply = client.send("DeleteItem", key, alter: failing(0, with: failure))
            #expect(reply.errorType == type && reply.status == status)
            #expect(String(buffer: reply.body).contains("why") || failure == .conflict([0]))
        }
    }

    @Test func aCallNeedsToReadIfItsReplyCanTellAboutAnItem() throws {
        let check = "{ConditionCheck:{TableName:'books',\(key),ConditionExpression:'v = w'}}"
        let cases = [
            ("GetItem", key, "r"), ("Scan", "", "r"), ("PutItem", "Item:{}", "w"), ("UpdateItem", key, "rw"),
            ("DeleteItem", key + ",ReturnValues:'ALL_OLD'", "rw"), ("DescribeTable", "", ""), ("DeleteTable", "", "w"),
            ("DeleteItem", key + ",Expected:{v:{Exists:false}}", "rw"), ("CreateTable", Client.table(), "w"),
            ("TransactWriteItems", "TransactItems:[\(check)]", "r"),
            ("TransactWriteItems", "TransactItems:[{Put:{TableName:'books',Item:{}}},\(check)]", "rw"),
            ("BatchGetItem", "RequestItems:{'arn:aws:dynamodb:x:1:table/books':{Keys:[{}]}}", "r"),
        ]
        for (operation, members, needs) in cases {
            let access = DynamoCall.Access(table: "books", reads: needs.contains("r"), writes: needs.contains("w"))
            #expect(try client.call(operation, members).accesses == [access], "\(operation) \(members)")
        }
    }
}
