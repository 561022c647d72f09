import StateMachines

/// The commands for lists.
enum ListCommands {
    static let all: [ValueCommand] = [
        .read("llen", 2) { .integer(try $0.reader(of: .list).count) },
        .read("lindex", 3, element),
        .read("lrange", 4) { .array(try range(&$0).map(Reply.bulk)) },
        .read("lpos", -3, positions),
        .write("lpush", -3) { try push(&$0, atEnd: false) },
        .write("rpush", -3) { try push(&$0, atEnd: true) },
        .write("lpushx", -3) { $0.exists ? try push(&$0, atEnd: false) : .integer(0) },
        .write("rpushx", -3) { $0.exists ? try push(&$0, atEnd: true) : .integer(0) },
        .write("lpop", -2) { try pop(&$0, fromEnd: false) },
        .write("rpop", -2) { try pop(&$0, fromEnd: true) },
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
    private static func element(_ call: inout Invocation) throws -> Reply {
        guard call.exists else { return .null }
        let reader = try call.reader(of: .list)
        return .optional(try position(call[2], among: reader.count).map(reader.string))
    }

    /// Returns the elements that `key first last` selects.
    private static func range(_ call: inout Invocation) throws -> [ByteBuffer] {
        let (first, last, reader) = try (call[2].integer(), call[3].integer(), call.reader(of: .list))
        return try Range(elements: first, through: last, of: reader.count).map(reader.string)
    }

    /// `LPOS key element [RANK rank] [COUNT count] [MAXLEN length]`. For the last two, 0 stands for no limit.
    private static func positions(_ call: inout Invocation) throws -> Reply {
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
        let list = try call.list()
        let searched = (rank < 0 ? list.indices.reversed() : Array(list.indices)).prefix(length == 0 ? .max : length)
        let found = searched.filter { list[$0] == call[2] }.dropFirst(Int(rank.magnitude - 1)).map(Reply.integer)
        guard let count else { return found.first ?? .null }
        return .array(count == 0 ? found : Array(found.prefix(count)))
    }

    /// `LPUSH key element [element …]`, `RPUSH`
    private static func push(_ call: inout Invocation, atEnd: Bool) throws -> Reply {
        var list = try call.list()
        let elements = call.arguments.dropFirst(2)
        if atEnd { list += elements } else { list.insert(contentsOf: elements.reversed(), at: 0) }
        try call.store(list: list)
        return .integer(list.count)
    }

    /// `LPOP key [count]`, `RPOP key [count]`
    private static func pop(_ call: inout Invocation, fromEnd: Bool) throws -> Reply {
        guard call.arguments.count <= 3 else { throw CommandError.argumentCount(of: call.name) }
        let count = try call.argument(2)?.count()
        guard call.exists else { return count == nil ? .null : .nullArray }
        var list = try call.list()
        let popped = list.pop(count ?? 1, fromEnd: fromEnd)
        if !popped.isEmpty { try call.store(list: list) }
        return count == nil ? .optional(popped.first) : .array(popped.map(Reply.bulk))
    }

    /// `LSET key index element`
    private static func set(_ call: inout Invocation) throws -> Reply {
        guard call.exists else { throw CommandError("no such key") }
        var list = try call.list()
        guard let position = try position(call[2], among: list.count) else { throw CommandError("index out of range") }
        list[position] = call[3]
        try call.store(list: list)
        return .ok
    }

    /// `LINSERT key BEFORE | AFTER pivot element`
    private static func insert(_ call: inout Invocation) throws -> Reply {
        let side = call[2].keyword
        guard side == "before" || side == "after" else { throw CommandError.syntax }
        var list = try call.list()
        guard let pivot = list.firstIndex(of: call[3]) else { return .integer(call.exists ? -1 : 0) }
        list.insert(call[4], at: side == "before" ? pivot : pivot + 1)
        try call.store(list: list)
        return .integer(list.count)
    }

    /// `LREM key count element`. A negative count begins at the end, and 0 stands for all.
    private static func remove(_ call: inout Invocation) throws -> Reply {
        let (count, list) = try (call[2].integer(), call.list())
        let matches = list.indices.filter { list[$0] == call[3] }
        let limit = count == 0 ? .max : Int(clamping: count.magnitude)
        let removed = Set(count < 0 ? matches.suffix(limit) : matches.prefix(limit))
        if !removed.isEmpty { try call.store(list: list.indices.filter { !removed.contains($0) }.map { list[$0] }) }
        return .integer(removed.count)
    }

    /// `LTRIM key first last`
    private static func trim(_ call: inout Invocation) throws -> Reply {
        let kept = try range(&call)
        if call.exists { try call.store(list: kept) }
        return .ok
    }
}

extension Array {
    /// Removes up to `count` elements from one end, and returns them in the order of their removal.
    mutating func pop(_ count: Int, fromEnd: Bool) -> [Element] {
        let popped = fromEnd ? suffix(count).reversed() : Array(prefix(count))
        if fromEnd { removeLast(popped.count) } else { removeFirst(popped.count) }
        return popped
    }
}
