import StateMachines

/// The commands for lists.
enum ListCommands {
    static let all: [ValueCommand] = [
        .read("llen", 2) { .integer(try $0.value.scan(.list)?.count ?? $0.value.list().count) },
        .read("lindex", 3, element),
        .read("lrange", 4, range),
        .read("lpos", -3, positions),
        .write("lpush", -3) { try push($0, atEnd: false) },
        .write("rpush", -3) { try push($0, atEnd: true) },
        .write("lpushx", -3) { $0.value.exists ? try push($0, atEnd: false) : .integer(0) },
        .write("rpushx", -3) { $0.value.exists ? try push($0, atEnd: true) : .integer(0) },
        .write("lpop", -2) { try pop($0, fromEnd: false) },
        .write("rpop", -2) { try pop($0, fromEnd: true) },
        .write("lset", 4, set),
        .write("linsert", 5, insert),
        .write("lrem", 4, remove),
        .write("ltrim", 4, trim),
    ]

    /// Returns the position that an index names in a list, or `nil` if it is outside.
    private static func position(_ argument: ByteBuffer, among count: Int) throws -> Int? {
        let index = try argument.integer()
        return (-count..<count).contains(index) ? (index + count) % count : nil
    }

    /// `LINDEX key index`
    private static func element(_ call: Invocation) throws -> Reply {
        guard call.value.exists else { return .null }
        if let reader = try call.value.scan(.list) {
            return .optional(try position(call[2], among: reader.count).map(reader.string))
        }
        let list = try call.value.list()
        return .optional(try position(call[2], among: list.count).flatMap { try list.elements($0..<$0 + 1).first })
    }

    /// `LRANGE key first last`
    private static func range(_ call: Invocation) throws -> Reply {
        let (first, last) = try (call[2].integer(), call[3].integer())
        if let reader = try call.value.scan(.list) {
            let range = Range(elements: first, through: last, of: reader.count)
            return .array(try range.map { .bulk(try reader.string(at: $0)) })
        }
        let list = try call.value.list()
        return .array(try list.elements(Range(elements: first, through: last, of: list.count)).map(Reply.bulk))
    }

    /// `LPOS key element [RANK rank] [COUNT count] [MAXLEN length]`. For the last two, 0 stands for no limit.
    private static func positions(_ call: Invocation) throws -> Reply {
        var (rank, count, length, rest) = (1, Int?.none, 0, call.arguments.dropFirst(3))
        while let option = rest.popFirst()?.keyword {
            switch (option, rest.popFirst()) {
            case ("rank", let argument?): rank = try argument.integer()
            case ("count", let argument?): count = try argument.count(orFail: "COUNT can't be negative")
            case ("maxlen", let argument?): length = try argument.count(orFail: "MAXLEN can't be negative")
            default: throw CommandError.syntax
            }
            guard rank != 0 else {
                throw CommandError(
                    "RANK can't be zero: use 1 to start from the first match, 2 from the second ... "
                        + "or use negative to start from the end of the list")
            }
        }
        let (skipped, wanted) = (min(Int(rank.magnitude - 1), .max / 2), min(count ?? 1, .max / 2))
        let found = try call.value.list().positions(
            of: call[2], fromEnd: rank < 0, limit: wanted == 0 ? .max : skipped + wanted,
            within: length == 0 ? .max : length
        ).dropFirst(skipped).map(Reply.integer)
        return count == nil ? found.first ?? .null : .array(found)
    }

    /// `LPUSH key element [element …]`, `RPUSH`
    private static func push(_ call: Invocation, atEnd: Bool) throws -> Reply {
        let (list, elements) = (try call.value.list(), call.arguments.dropFirst(2))
        try list.push(elements, atEnd: atEnd)
        return .integer(list.count)
    }

    /// `LPOP key [count]`, `RPOP key [count]`
    private static func pop(_ call: Invocation, fromEnd: Bool) throws -> Reply {
        guard call.arguments.count <= 3 else { throw CommandError.argumentCount(of: call.name) }
        let count = try call.argument(2)?.count()
        guard call.value.exists else { return count == nil ? .null : .nullArray }
        let popped = try call.value.list().pop(count ?? 1, fromEnd: fromEnd).map(Reply.bulk)
        return count == nil ? popped.first ?? .null : .array(popped)
    }

    /// `LSET key index element`
    private static func set(_ call: Invocation) throws -> Reply {
        guard call.value.exists else { throw CommandError("no such key") }
        let list = try call.value.list()
        guard let position = try position(call[2], among: list.count) else { throw CommandError("index out of range") }
        try list.replace(at: position, by: call[3])
        return .ok
    }

    /// `LINSERT key BEFORE | AFTER pivot element`
    private static func insert(_ call: Invocation) throws -> Reply {
        let side = call[2].keyword
        guard side == "before" || side == "after" else { throw CommandError.syntax }
        let list = try call.value.list()
        guard let pivot = try list.positions(of: call[3], fromEnd: false, limit: 1).first else {
            return .integer(call.value.exists ? -1 : 0)
        }
        try list.insert([call[4]], at: side == "before" ? pivot : pivot + 1)
        return .integer(list.count)
    }

    /// `LREM key count element`. A negative count begins at the end, and 0 stands for all.
    private static func remove(_ call: Invocation) throws -> Reply {
        let (count, list) = try (call[2].integer(), call.value.list())
        let limit = count == 0 ? .max : Int(clamping: count.magnitude)
        let matches = try list.positions(of: call[3], fromEnd: count < 0, limit: limit)
        try list.remove(at: count < 0 ? matches.reversed() : matches)
        return .integer(matches.count)
    }

    /// `LTRIM key first last`
    private static func trim(_ call: Invocation) throws -> Reply {
        let (first, last, list) = try (call[2].integer(), call[3].integer(), call.value.list())
        guard call.value.exists else { return .ok }
        let kept = Range(elements: first, through: last, of: list.count)
        try list.remove(kept.upperBound..<list.count)
        try list.remove(0..<kept.lowerBound)
        return .ok
    }
}
