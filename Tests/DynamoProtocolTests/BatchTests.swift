import DynamoProtocol
import RowGroups
import TableEngine
import Testing

@Suite struct BatchTests {
    let client = Client()
    let busy = TableFailure.notApplied(GroupFailure(.busy, "busy"))

    private func puts(_ numbers: some Sequence<Int>) -> String {
        numbers.map { "{PutRequest:{Item:\(book($0))}}" }.joined(separator: ",")
    }

    @Test func aRetriedBatchThatFailsInPartDoesNotDenyItsWrites() {
        client.origin.isRetry = true
        let batch = "RequestItems:{books:[\(puts([1, 2]))]}"
        client.expect(
            "BatchWriteItem", batch, "…may have…", error: "InternalServerError", alter: failing(0, with: busy))
        client.expect(
            "BatchWriteItem", batch, "…was not…", error: "ThrottlingException", alter: failing(0, 1, with: busy))
    }

    @Test func eachWriteOfABatchIsAppliedUnlessOneIsInvalid() {
        client.origin.invocation = "1"
        client.refuses(
            "BatchWriteItem",
            [
                "\(puts([1]))]}": "duplicates", "{DeleteRequest:{Key:{}}}]}": "schema", "{}]}": "exactly one",
                "\(puts(2...26))]}": "25", "\(puts(2...25))],other:[\(puts([1]))]}": "Too many",
            ], after: "RequestItems:{books:[\(puts([1])),")
        client.expect("Scan", "Select:'COUNT'", "Count:0,ScannedCount:0")
        client.expect("BatchWriteItem", "RequestItems:{books:[\(puts(1...25))]}", "UnprocessedItems:{}")
        client.expect("Scan", "Select:'COUNT'", "Count:25,ScannedCount:25")
    }

    @Test func whatWasNotAppliedIsHandedBack() {
        let write = "RequestItems:{books:[\(puts(1...2))]}"
        client.expect("BatchWriteItem", write, "UnprocessedItems:{books:[\(puts([2]))]}", alter: failing(1, with: busy))
        client.expect("BatchWriteItem", write, "…", error: "ThrottlingException", alter: failing(0, 1, with: busy))
        let unknown = failing(1, with: .unknown(GroupFailure(.unavailable, "")))
        client.expect("BatchWriteItem", write, "…may have been…", error: "InternalServerError", alter: unknown)
        client.expect(
            "BatchGetItem", "RequestItems:{books:{Keys:[\(book(1)),\(book(2)),\(book(3))],AttributesToGet:['c']}}",
            "Responses:{books:[{c:{N:'2'}}]},UnprocessedKeys:{books:{Keys:[\(book(1))],AttributesToGet:['c']}}",
            alter: failing(0, with: busy))
    }

    @Test func aTransactionChangesAllItsTablesOrGivesItsReasons() {
        client.expect("CreateTable", Client.table() + ",TableName:'other'", "…")
        let (here, there) = ("TableName:'books',Key:\(book(1))", "TableName:'other',Key:\(book(1))")
        let put = "{Put:{TableName:'books',Item:\(book(1))}}"
        let get = "TransactItems:[{Get:{\(here)}},{Get:{\(there),ProjectionExpression:'v'}}]"
        client.refuses(
            "TransactWriteItems",
            [
                "{ConditionCheck:{\(there),ConditionExpression:'v = w'}}]":
                    "CancellationReasons:[{Code:'None'},{Code:'ConditionalCheckFailed',Message:",
                "{Update:{\(there),UpdateExpression:'SET v = w'}}]": "[None, ValidationError]",
            ], after: "TransactItems:[\(put),", as: "TransactionCanceled")
        client.refuses(
            "TransactWriteItems", ["{Delete:{\(here)}}]": "on one item", "{ConditionCheck:{\(there)}}]": "null"],
            after: "TransactItems:[\(put),")
        client.expect("TransactGetItems", get, "Responses:[{},{}]")
        client.expect("TransactWriteItems", "TransactItems:[\(put),{Update:{\(there),UpdateExpression:'SET v = p'}}]")
        client.expect("TransactGetItems", get, "Responses:[{Item:\(book(1))},{Item:{v:{S:'a'}}}]")
        client.expect(
            "TransactGetItems", get, "…[None, TransactionConflict]…", error: "TransactionCanceledException",
            alter: failing(0, with: .conflict([1])))
    }

    @Test func aTokenNamesOneTransactionOfOneCaller() {
        func add(_ step: Int) -> String {
            """
            ClientRequestToken:'t',ReturnConsumedCapacity:'TOTAL',TransactItems:[{Update:{TableName:'books',
            Key:\(book(1)),UpdateExpression:'ADD v :v',ExpressionAttributeValues:{:v:{N:'\(step)'}}}}]
            """
        }
        client.expect("TransactWriteItems", add(1), "…WriteCapacityUnits:2.0}]")
        client.expect("TransactWriteItems", add(1) + " ", "…ReadCapacityUnits:2.0}]")
        client.refuses("TransactWriteItems", [add(2): "other parameters"], as: "IdempotentParameterMismatch")
        client.origin.caller = "bob"
        client.expect("TransactWriteItems", add(10), "…")
        client.expect("GetItem", "Key:\(book(1))", "…v:{N:'11'}}")
    }
}
