/// A table of a workload, and the requests for it. An item has the keys `p` and `s`, and the number `n`.
struct TestTable {
    typealias Request = (operation: String, json: String)

    private let name: String
    private let hasIndex: Bool

    /// Returns `nil` for a database of the atomic Redis port.
    init?(_ database: Int) {
        guard database >= RedisWorkload.tableTransfers.databases.lowerBound else { return nil }
        (name, hasIndex) = ("teardown-\(database)", !database.isMultiple(of: 2))
    }

    var creation: Request {
        let index: String = """
            "GlobalSecondaryIndexes": [{"IndexName": "numbers", "Projection": {"ProjectionType": "ALL"},
                "KeySchema": [{"AttributeName": "n", "KeyType": "HASH"}]}],
            """
        let attributes: [String] = [("p", "S"), ("s", "N"), ("n", "N")].prefix(hasIndex ? 3 : 2).map {
            #"{"AttributeName": "\#($0)", "AttributeType": "\#($1)"}"#
        }
        let json: String = """
            {"TableName": "\(name)", "BillingMode": "PAY_PER_REQUEST", \(hasIndex ? index : "")
            "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}, {"AttributeName": "s", "KeyType": "RANGE"}],
            "AttributeDefinitions": [\(attributes.joined(separator: ","))]}
            """
        return ("CreateTable", json)
    }

    func request(for call: RedisCall) -> Request {
        switch call.action {
        case .transferByTransaction:
            let transfer: AccountTransfer = AccountTransfer(call.number)
            let updates: [String] = [
                addition(-transfer.amount, to: item("account-\(transfer.from)")),
                addition(transfer.amount, to: item("account-\(transfer.to)")),
                addition(1, to: item("journal", call.number)),
            ]
            return ("TransactWriteItems", #"{\#(actions("Update", updates)), "ClientRequestToken": "\#(call.number)"}"#)
        case .readAccounts:
            let accounts: [String] = (0..<RedisWorkload.accountCount).map { item("account-\($0)") }
            return ("TransactGetItems", "{\(actions("Get", accounts))}")
        case .readJournal:
            let json: String = """
                {"TableName": "\(name)", "KeyConditionExpression": "p = :p AND s >= :s", "Limit": \(RedisCall.pageLength),
                "ExpressionAttributeValues": {":p": {"S": "journal"}, ":s": {"N": "\(call.number)"}}}
                """
            return ("Query", json)
        case .increment: return ("UpdateItem", #"{\#(addition(1, to: item("counter"))), "ReturnValues": "ALL_NEW"}"#)
        case .readCounter: return ("GetItem", "{\(item("counter"))}")
        default: preconditionFailure("tables do not have \(call.action)")
        }
    }

    private func item(_ partition: String, _ sort: Int = 0) -> String {
        #""TableName": "\#(name)", "Key": {"p": {"S": "\#(partition)"}, "s": {"N": "\#(sort)"}}"#
    }

    private func addition(_ amount: Int, to item: String) -> String {
        #"\#(item), "UpdateExpression": "ADD n :n", "ExpressionAttributeValues": {":n": {"N": "\#(amount)"}}"#
    }

    private func actions(_ kind: String, _ members: [String]) -> String {
        let objects: [String] = members.map { #"{"\#(kind)": {\#($0)}}"# }
        return #""TransactItems": [\#(objects.joined(separator: ","))]"#
    }
}
