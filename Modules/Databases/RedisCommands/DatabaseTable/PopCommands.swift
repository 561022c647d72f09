import StateMachines

/// The commands that take from the first of several lists or sorted sets, or that wait until they can.
enum PopCommands {
    static let ofLists: [DatabaseCommand] = [
        .write("lmove", 5, keys: (1, 2, 1)) { try move($0, fromEnd: isEnd($0[3]), toEnd: isEnd($0[4])) },
        .write("rpoplpush", 3, keys: (1, 2, 1)) { try move($0, fromEnd: true, toEnd: false) },
        .write("lmpop", -4, keys: (0, 0, 0)) { try popSeveral($0, .list, from: 1) },
        blocking("blpop", -3) { try popOne($0, .list, fromEnd: false) },
        blocking("brpop", -3) { try popOne($0, .list, fromEnd: true) },
        blocking("blmove", 6, lastKey: 2) { try move($0, fromEnd: isEnd($0[3]), toEnd: isEnd($0[4]), timeout: $0[5]) },
        blocking("brpoplpush", 4, lastKey: 2) { try move($0, fromEnd: true, toEnd: false, timeout: $0[3]) },
        .write("blmpop", -5, keys: (0, 0, 0)) { try popSeveral($0, .list, from: 2) }.blocking { try patience($0[1]) },
    ]

    static let ofSortedSets: [DatabaseCommand] = [
        .write("zmpop", -4, keys: (0, 0, 0)) { try popSeveral($0, .sortedSet, from: 1) },
        blocking("bzpopmin", -3) { try popOne($0, .sortedSet, fromEnd: false) },
        blocking("bzpopmax", -3) { try popOne($0, .sortedSet, fromEnd: true) },
        .write("bzmpop", -5, keys: (0, 0, 0)) { try popSeveral($0, .sortedSet, from: 2) }.blocking {
            try patience($0[1])
        },
    ]

    /// Returns a command whose last argument is its timeout.
    private static func blocking(
        _ name: String, _ arity: Int, lastKey: Int = -2, _ function: @escaping DatabaseCommand.Function
    ) -> DatabaseCommand {
        .write(name, arity, keys: (1, lastKey, 1), function).blocking { try $0.last.map(patience) }
    }

    private static func patience(_ seconds: ByteBuffer) throws -> Duration {
        let milliseconds: Double = try seconds.real(orFail: "timeout is not a float or out of range") * 1000
        return try DatabaseCall.patience(milliseconds: Int(exactly: milliseconds.rounded(.up)) ?? -1)
    }

    private static func isEnd(_ side: ByteBuffer, of kind: ValueKind = .list) throws -> Bool {
        guard let index = (kind == .list ? ["left", "right"] : ["min", "max"]).firstIndex(of: side.keyword) else {
            throw CommandError.syntax
        }
        return index == 1
    }

    /// Returns the first key that has a value. If there is none, a command with a timeout waits for all of them.
    private static func source(_ call: DatabaseCall, among keys: Range<Int>, _ kind: ValueKind, timeout: ByteBuffer?)
        throws -> StoredValue?
    {
        _ = try timeout.map(patience)
        if let name = call.wakingName {
            // A value of another kind is an error only before the wait.
            let value: StoredValue = try call.database.value(named: name)
            if value.kind == kind { return value }
        } else if let index = try keys.first(where: { try call.value($0).exists }) {
            try call.value(index).check(kind)
            return try call.value(index)
        }
        if timeout != nil, call.mayWait { call.database.wait = RowDatabase.Wait(values: try call.values(keys)) }
        return nil
    }

    /// Returns the elements of a list, or the names and scores of a sorted set.
    private static func take(_ count: Int, from value: StoredValue, fromEnd: Bool) throws -> [[Reply]] {
        let isList: Bool = value.kind == .list
        let taken: [[Reply]] =
            isList
            ? try value.list().pop(count, fromEnd: fromEnd).map { [.bulk($0)] }
            : try value.members(of: .sortedSet).pop(count, isDescending: fromEnd).map {
                [.bulk($0.name), .double($0.score)]
            }
        try value.announce(isList ? (fromEnd ? "rpop" : "lpop") : (fromEnd ? "zpopmax" : "zpopmin"))
        return taken
    }

    /// `BLPOP key [key …] timeout`, `BRPOP`, `BZPOPMIN`, `BZPOPMAX`
    private static func popOne(_ call: DatabaseCall, _ kind: ValueKind, fromEnd: Bool) throws -> Reply {
        guard let value = try source(call, among: 1..<call.arguments.count - 1, kind, timeout: call.arguments.last)
        else { return .nullArray }
        return .array([.bulk(value.name)] + (try take(1, from: value, fromEnd: fromEnd)[0]))
    }

    /// `LMPOP count key [key …] LEFT | RIGHT [COUNT count]`, `ZMPOP … MIN | MAX …`, and both behind a timeout
    private static func popSeveral(_ call: DatabaseCall, _ kind: ValueKind, from first: Int) throws -> Reply {
        let keyCount: Int = try call[first].positive(orFail: "numkeys should be greater than 0")
        guard keyCount < call.arguments.count - first - 1 else { throw CommandError.syntax }
        let keys: Range<Int> = first + 1..<first + 1 + keyCount
        var (rest, count): (ArraySlice<ByteBuffer>, Int?) = (call.arguments[keys.upperBound...], nil)
        let fromEnd: Bool = try isEnd(rest.removeFirst(), of: kind)
        while let option = rest.popFirst() {
            guard count == nil, option.keyword == "count", let number = rest.popFirst() else {
                throw CommandError.syntax
            }
            count = try number.positive(orFail: "count should be greater than 0")
        }
        guard let value = try source(call, among: keys, kind, timeout: first == 2 ? call[1] : nil) else {
            return .nullArray
        }
        let taken: [[Reply]] = try take(count ?? 1, from: value, fromEnd: fromEnd)
        return .array([.bulk(value.name), .array(taken.map { kind == .list ? $0[0] : .array($0) })])
    }

    /// `LMOVE source target LEFT | RIGHT LEFT | RIGHT`, `RPOPLPUSH source target`, and both with a timeout
    private static func move(_ call: DatabaseCall, fromEnd: Bool, toEnd: Bool, timeout: ByteBuffer? = nil) throws
        -> Reply
    {
        guard let value = try source(call, among: 1..<2, .list, timeout: timeout) else {
            return call.database.wait == nil ? .null : .nullArray
        }
        let (target, list): (any ListView, any ListView) = try (call.value(2).list(), value.list())
        let moved: [ByteBuffer] = try list.pop(1, fromEnd: fromEnd)
        try target.push(moved[...], atEnd: toEnd)
        try call.value(2).announce(toEnd ? "rpush" : "lpush")
        // A rotation has both events too.
        if target === list { try list.remove(0..<0) }
        try value.announce(fromEnd ? "rpop" : "lpop")
        return .bulk(moved[0])
    }
}
