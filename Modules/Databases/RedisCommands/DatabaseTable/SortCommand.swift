import StateMachines

/// `SORT key [BY pattern] [LIMIT offset count] [GET pattern …] [ASC | DESC] [ALPHA] [STORE target]`
struct SortCommand {
    static let all: [DatabaseCommand] = [
        .write("sort", -2) { try Self($0).reply() }, .read("sort_ro", -2) { try Self($0).reply() },
    ]

    private let call: DatabaseCall
    private var (isDescending, isAlphabetic, keepsOrder): (Bool, Bool, Bool) = (false, false, false)
    private var (offset, count): (Int, Int) = (0, -1)
    private var weights: ByteBuffer?
    private var outputs: [ByteBuffer] = []
    private var target: ByteBuffer?

    private init(_ call: DatabaseCall) throws {
        self.call = call
        var rest: ArraySlice<ByteBuffer> = call.arguments[2...]
        while let option = rest.popFirst()?.keyword {
            switch (option, rest.count) {
            case ("asc", _), ("desc", _): isDescending = option == "desc"
            case ("alpha", _): isAlphabetic = true
            case ("limit", 2...): (offset, count) = try (rest.removeFirst().integer(), rest.removeFirst().integer())
            case ("store", 1...) where call.name == "sort": target = rest.removeFirst()
            case ("get", 1...): outputs.append(rest.removeFirst())
            case ("by", 1...):
                weights = rest.removeFirst()
                if weights?.readableBytesView.contains(UInt8(ascii: "*")) == false { keepsOrder = true }
            default: throw CommandError.syntax
            }
        }
        // A set has no order of its own that could be stored.
        if keepsOrder, try call.value().kind == .set, target != nil || call.database.isInScript {
            (keepsOrder, isAlphabetic, weights) = (false, true, nil)
        }
    }

    private func reply() throws -> Reply {
        let value: StoredValue = try call.value()
        let elements: [ByteBuffer] =
            switch value.kind {
            case .set: try value.members(of: .set).all().map(\.name)
            case .sortedSet: try value.members(of: .sortedSet).all().map(\.name)
            default: try value.list().elements(0..<value.list().count)
            }
        let ordered: [ByteBuffer] =
            keepsOrder ? (isDescending && value.kind != .set ? elements.reversed() : elements) : try sorted(elements)
        let results: [ByteBuffer?] = try ordered.dropFirst(max(offset, 0)).prefix(count < 0 ? .max : count).flatMap {
            element in
            outputs.isEmpty ? [element] : try outputs.map { try lookUp($0, for: element) }
        }
        guard let stored = try target.map(call.database.value) else { return .array(results.map(Reply.optional)) }
        stored.delete()
        if !results.isEmpty { try stored.list().push(results.map { $0 ?? ByteBuffer() }[...], atEnd: true) }
        return .integer(results.count)
    }

    private func sorted(_ elements: [ByteBuffer]) throws -> [ByteBuffer] {
        typealias Entry = (element: ByteBuffer, number: Double, text: ByteBuffer)
        let entries: [Entry] = try elements.map { element in
            let weight: ByteBuffer? = if let weights { try lookUp(weights, for: element) } else { element }
            if isAlphabetic { return (element, weight == nil ? 0 : 1, weight ?? ByteBuffer()) }
            guard let weight, weight.readableBytes > 0 else { return (element, 0, element) }
            let digits: ByteBuffer = weight.dropping(
                weight.readableBytesView.prefix { $0 == 0x20 || (9...13).contains($0) }.count)
            return (element, try digits.real(orFail: "One or more scores can't be converted into double"), element)
        }
        return entries.sorted { left, right in
            left.number == right.number
                ? left.text.precedes(right.text, isReversed: isDescending)
                : (left.number < right.number) != isDescending
        }.map(\.element)
    }

    /// Returns what a pattern such as `#`, `weight:*` or `user:*->name` stands for.
    private func lookUp(_ pattern: ByteBuffer, for element: ByteBuffer) throws -> ByteBuffer? {
        try call.database.access.spend()
        try call.database.access.hold(0)
        let text: [UInt8] = Array(pattern.readableBytesView)
        guard let star = text.firstIndex(of: UInt8(ascii: "*")) else {
            return text == [UInt8(ascii: "#")] ? element : nil
        }
        let arrow: Int? = text.indices[star...].dropLast(2).first { text[$0...].starts(with: "->".utf8) }
        let name: ByteBuffer = pattern.first(star).followed(by: element).followed(
            by: pattern.first(arrow ?? text.count).dropping(star + 1))
        let value: StoredValue = try StoredValue(named: name, in: call.database)
        guard let arrow else { return value.kind == .string ? try value.string() : nil }
        return value.kind == .hash
            ? try value.members(of: .hash).member(named: pattern.dropping(arrow + 2))?.value : nil
    }
}
