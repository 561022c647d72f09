extension RedisCall {
    /// The most elements that one read of a list returns.
    static let pageLength: Int = 200

    private static let refusals: [String] = ["CLUSTERDOWN", "TRYAGAIN", "LOADING", "REFUSED", "EXECABORT"]
    /// Makes a job large enough for a short run to fill pages of its database.
    private static let padding: String = String(repeating: "0", count: 500)
    /// Reads and then writes, so that it loses updates unless it is atomic.
    private static let script: String = """
        local from, to = redis.call('get', KEYS[1]) or 0, redis.call('get', KEYS[2]) or 0
        redis.call('set', KEYS[1], from - ARGV[1])
        redis.call('set', KEYS[2], to + ARGV[1])
        return redis.call('rpush', KEYS[3], ARGV[2])
        """

    /// The commands that are sent together. The reply to the last one has the result.
    var commands: [[String]] {
        let transfer: AccountTransfer = AccountTransfer(number)
        let (from, to): (String, String) = ("account:\(transfer.from)", "account:\(transfer.to)")
        let (amount, last): (String, String) = ("\(transfer.amount)", "\(number + Self.pageLength - 1)")
        switch action {
        case .push: return [["RPUSH", "waiting", "\(Self.padding)\(number)"]]
        case .pop: return [["BLPOP", "waiting", "1"]]
        case .move: return [["BLMOVE", "waiting", "taken", "LEFT", "RIGHT", "1"]]
        case .transferByMulti:
            return [
                ["MULTI"], ["DECRBY", from, amount], ["INCRBY", to, amount], ["RPUSH", "journal", "\(number)"],
                ["EXEC"],
            ]
        case .transferByScript: return [["EVAL", Self.script, "3", from, to, "journal", amount, "\(number)"]]
        case .readAccounts: return [["MGET"] + (0..<RedisWorkload.accountCount).map { "account:\($0)" }]
        case .readWaiting: return [["LRANGE", "waiting", "\(number)", last]]
        case .readTaken: return [["LRANGE", "taken", "\(number)", last]]
        case .readJournal: return [["LRANGE", "journal", "\(number)", last]]
        case .transferByTransaction, .increment, .readCounter: preconditionFailure("only tables have \(action)")
        }
    }

    /// Ends the call with the reply to its last command.
    mutating func end(with reply: RESPValue) {
        if case .error(let text) = reply {
            let code: String = String(text.prefix { $0 != " " })
            outcome = Self.refusals.contains(code) ? .notApplied : code == "UNCERTAIN" ? .unknown : .unexpected
            reason = text
        } else if let found: [Int] = numbers(in: reply) {
            (outcome, values) = (.done, found)
        } else {
            (outcome, reason) = (.unexpected, "\(reply)")
        }
    }

    /// Returns the values of a reply, or `nil` if it does not fit the action.
    private func numbers(in reply: RESPValue) -> [Int]? {
        switch (action, reply) {
        case (.push, .number), (.transferByScript, .number), (.pop, .null), (.move, .null):
            return []
        case (.transferByMulti, .array(let parts)) where parts.count == 3:
            for part in parts {
                guard case .number = part else { return nil }
            }
            return []
        case (.pop, .array(let parts)) where parts.count == 2:
            return Self.parse([parts[1]])
        case (.move, .bytes):
            return Self.parse([reply])
        case (.readAccounts, .array(let parts)) where parts.count == RedisWorkload.accountCount:
            return Self.parse(parts.map { $0 == .null ? .text("0") : $0 })
        case (.readWaiting, .array(let parts)), (.readTaken, .array(let parts)), (.readJournal, .array(let parts)):
            return Self.parse(parts)
        default:
            return nil
        }
    }

    private static func parse(_ strings: [RESPValue]) -> [Int]? {
        let numbers: [Int] = strings.compactMap { Int($0.string ?? "") }
        return numbers.count == strings.count ? numbers : nil
    }
}
