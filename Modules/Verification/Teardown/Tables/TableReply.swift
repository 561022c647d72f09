import Foundation

/// The JSON of a response to a request for a ``TestTable``.
private struct TableReply: Decodable {
    struct Item: Decodable {
        let s: [String: String]
        let n: [String: String]

        var sort: Int? { Int(s["N"] ?? "") }
        var number: Int? { Int(n["N"] ?? "") }
    }

    enum CodingKeys: String, CodingKey {
        case message
        case error = "__type"
        case reasons = "CancellationReasons"
        case item = "Item"
        case items = "Items"
        case attributes = "Attributes"
        case responses = "Responses"
    }

    let message: String?
    let error: String?
    let reasons: [[String: String]]?
    let item: Item?
    let items: [Item]?
    let attributes: Item?
    let responses: [TableReply]?

    var failure: RedisCall.Outcome {
        switch error?.split(separator: "#").last {
        case "ServiceUnavailable", "ThrottlingException": .notApplied
        case "TransactionCanceledException" where reasons?.contains { $0["Code"] == "TransactionConflict" } == true:
            .notApplied
        // DynamoDB has one type for a full disk, an unknown outcome and an internal error.
        case "InternalServerError" where message?.hasPrefix("The request was not applied") == true: .notApplied
        case "InternalServerError" where message?.hasPrefix("The request may have been applied") == true: .unknown
        default: .unexpected
        }
    }

    /// Returns the values of a success, with `nil` for what does not fit the action.
    func values(of action: RedisCall.Action) -> [Int?] {
        switch action {
        case .transferByTransaction: []
        case .increment: [attributes?.number]
        case .readCounter: [number]
        case .readAccounts where responses?.count == RedisWorkload.accountCount: (responses ?? []).map(\.number)
        // A transfer that has counted more than once appears twice, as it would in a list.
        case .readJournal: items?.flatMap { Array(repeating: $0.sort, count: $0.number == 1 ? 1 : 2) } ?? [nil]
        default: [nil]
        }
    }

    private var number: Int? { if let item { item.number } else { 0 } }
}

extension RedisCall {
    /// Notes the response to one of the requests of a call on a table.
    mutating func note(status: UInt, json: String) {
        let reply: TableReply? = try? JSONDecoder().decode(TableReply.self, from: Data(json.utf8))
        guard status == 200, let found: [Int?] = reply?.values(of: action), !found.contains(nil) else {
            return note(reply?.failure ?? .unexpected, json)
        }
        (outcome, values, reason) = (.done, found.compactMap { $0 }, "")
    }

    /// Notes that one of its requests has failed. A refusal says nothing about the earlier ones.
    mutating func note(_ failure: Outcome, _ cause: String) {
        if outcome != .unknown || failure != .notApplied { (outcome, reason) = (failure, cause) }
    }
}
