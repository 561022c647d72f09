import DynamoProtocol
import RowGroups
import TableEngine
import Testing

struct StatementBatchTests {
    private let client: Client = Client()
    private let batch: String = "BatchExecuteStatement"
    private let add: String = "UPDATE books SET v = v + 1 WHERE p = 'a' AND c = 1"

    init() {
        client.execute(insert(1))
    }

    private func insert(_ number: Int) -> String { "INSERT INTO books VALUE {'p': 'a', 'c': \(number), 'v': 0}" }
    private func select(_ number: Int) -> String { "SELECT v FROM books WHERE p = 'a' AND c = \(number)" }
    private func list(_ texts: String...) -> String { "Statements:\(statements(texts))" }

    @Test func eachStatementOfABatchHasItsOwnOutcome() {
        client.expect(
            batch, list("DELETE FROM absent", "DROP", insert(1), insert(2), "DELETE FROM books"),
            "Responses:[{Error:{Code:'ResourceNotFound'…{Error:{Code:'ValidationError'…Code:'DuplicateItem'…"
                + "{TableName:'books'},{TableName:'books',Error:{Code:'ValidationError',Message:'Where…")
        client.expect(
            batch, list(select(2), select(1) + " AND v = 1", "SELECT * FROM books") + ",ReturnConsumedCapacity:'TOTAL'",
            "Responses:[{TableName:'books',Item:{v:{N:'0'}}},{TableName:'books'},…primary key…CapacityUnits:1.0}]")
        client.expect(
            batch,
            "Statements:" + statements([add + " AND v = 1"], each: "ReturnValuesOnConditionCheckFailure:'ALL_OLD'"),
            "…Code:'ConditionalCheckFailed'…Item:\(book(1, "v:{N:'0'}"))}}]")
        client.expect(batch, list("DROP"), "Responses:[{Error:{Code:'ValidationError'…")
        client.refuses(
            batch,
            [
                list(add, select(2)): "both read and write", list(add, add): "duplicates",
                "Statements:\(statements((1...26).map(select)))": "25",
            ])
    }

    @Test func aBatchFailsAsAWholeOnlyIfItsRetryIsSafe() {
        let (request, cause) = (list(add, insert(2)), GroupFailure(.busy, "busy"))
        client.origin.invocation = "one"
        client.expect(
            batch, request, "…may have…", error: "InternalServerError", alter: failing(1, with: .unknown(cause)))
        client.origin.isRetry = true
        client.expect(batch, request, "…may have…", error: "InternalServerError", alter: failing(1, with: .noRoom))
        client.expect(batch, request, "Responses:[{TableName:'books'},{TableName:'books'}]")
        client.execute(select(1), gives: "{v:{N:'1'}}")
        (client.origin.invocation, client.origin.isRetry) = (nil, false)
        client.expect(batch, request, "…Code:'InternalServerError'…may have…", alter: failing(1, with: .unknown(cause)))
        client.expect(batch, request, "…Code:'ThrottlingError'…", alter: failing(1, with: .noRoom))
        client.expect(batch, request, "…", error: "ThrottlingException", alter: failing(0, 1, with: .noRoom))
    }

    @Test func aTransactionIsAppliedWhollyAndOnce() {
        let (operation, start) = ("ExecuteTransaction", "ClientRequestToken:'t',Transact")
        client.refuses(
            operation,
            [list(insert(2), insert(1), "EXISTS(\(select(3)))"): "[None, DuplicateItem, ConditionalCheckFailed]"],
            after: "Transact", as: "TransactionCanceled")
        client.expect(operation, "Transact" + list(insert(2), "EXISTS(\(select(1)) AND v = 0)"), "Responses:[]")
        for _ in 0..<2 { client.expect(operation, start + list(add, insert(3)), "Responses:[]") }
        client.refuses(operation, [list(add, insert(4)): "other"], after: start, as: "IdempotentParameterMismatch")
        client.expect(
            operation, "ReturnConsumedCapacity:'TOTAL',Transact" + list(select(1), select(4)),
            "Responses:[{Item:{v:{N:'1'}}},{}],…ReadCapacityUnits:4.0}]")
        client.refuses(
            operation,
            [
                list(add, select(2)): "both read and write", list(add, add): "multiple operations",
                list(add, "DROP"): "TransactStatements[1]", list(add + " RETURNING ALL NEW *"): "RETURNING",
                list("SELECT * FROM books"): "primary key",
                list("SELECT * FROM books.other WHERE p = 'a' AND c = 1"): "primary key",
            ], after: "Transact")
    }

    @Test func eachStatementOfARetriedBatchHasItsOwnReceipt() {
        for isRetry in [false, true] {
            (client.origin.invocation, client.origin.isRetry) = ("one", isRetry)
            client.expect(
                batch, list(add + " RETURNING MODIFIED NEW *", insert(2)),
                "Responses:[{TableName:'books',Item:{v:{N:'1'}}},{TableName:'books'}]")
        }
    }
}
