import RDBFormat
import StateMachines

extension ValueKind {
    package init(_ kind: RDBKind) {
        self = Self(rawValue: kind.rawValue) ?? .unknown
    }

    /// Returns the value that the shared port stores for some items, or `nil` if there are none.
    package func sharedValue(limit: Int, of next: () throws -> RDBItem?) throws -> ByteBuffer? {
        let noStreams: CommandError = .refused("only the atomic port has streams")
        guard self != .stream else { throw noStreams }
        var (writer, size): (CollectionWriter, Int) = (CollectionWriter(of: self, capacity: 64), 1)
        var string: ByteBuffer?
        while let item = try next() {
            let member: Member =
                switch item {
                case .element(let name): Member(name: name)
                case .field(let name, let value): Member(name: name, value: value)
                case .scored(let name, let score): Member(name: name, score: score)
                default: throw noStreams
                }
            size = self == .string ? member.name.readableBytes : size + CollectionWriter.byteCount(of: member, in: self)
            guard size <= limit else { throw CommandError.tooLarge(self, limit: limit) }
            if self == .string { string = member.name.detached } else { writer.write(member) }
        }
        guard self != .string, size > 1 else { return string }
        let json: ByteBuffer = writer.finish()
        // This puts the members into the order of the stored form.
        return self == .list ? json : try Members(CollectionReader(json, of: self), byteLimit: limit).encoded()
    }
}

extension RDBItem {
    /// The item of a ``KeyPart``.
    package var strings: [ByteBuffer] {
        func text(_ value: some CustomStringConvertible) -> ByteBuffer { ByteBuffer(string: value.description) }
        return switch self {
        case .element(let string): [string]
        case .field(let name, let value): [name, value]
        case .scored(let name, let score): [name, text(score)]
        case .entry(let id, let fields): [text("entry"), text(id)] + fields
        case .state(let last, let added, let deleted): [text("state"), text(last), text(added), text(deleted)]
        case .group(let name, let last, let read): [text("group"), name, text(last), text(read)]
        case .delivery(let id, let group, let time, let count):
            [text("delivery"), group, text(id), text(time), text(count)]
        case .consumer(let name, let group, let seen): [text("consumer"), group, name, text(seen)]
        case .owner(let id, let group, let consumer): [text("owner"), group, consumer, text(id)]
        }
    }

    /// Returns why the atomic port cannot store the item, given its limit for a value.
    package func flaw(valueBytes: Int) -> String? {
        let (checked, limit): ([ByteBuffer], Int) =
            switch self {
            case .element(let string), .scored(let string, _): ([string], valueBytes)
            case .field(let name, let value): ([name, value], valueBytes)
            case .entry(_, let fields): (fields, valueBytes)
            case .group(let name, _, _), .consumer(let name, _, _): ([name], ConsumerGroup.nameByteLimit)
            case .state, .delivery, .owner: ([], 0)
            }
        if let large = checked.first(where: { $0.readableBytes > limit }) {
            return "it has a string of \(large.readableBytes) bytes, and the limit is \(limit)"
                + (limit == valueBytes ? " (--redis-atomic-value-size, or else --max-value-size)" : "")
        }
        return checked.encodedByteLimit > DatabaseLimits.storedBytes
            ? "it has an element of more than \(DatabaseLimits.storedBytes) bytes" : nil
    }
}

extension [ByteBuffer] {
    /// The most bytes that the strings take in a request.
    package var encodedByteLimit: Int { reduce(0) { $0 + $1.readableBytes + 4 } }
}

extension RowStream {
    func dumpedItems() throws -> [RDBItem] {
        func id(_ id: StreamID) -> RDBStreamID { RDBStreamID(id.time, id.number) }
        var items: [RDBItem] = try entries(limit: .max).map { .entry(id($0.id), fields: $0.fields ?? []) }
        items.append(.state(last: id(lastID), added: addedCount, lastDeleted: id(lastDeletedID)))
        for group in try ConsumerGroup.all(of: self) {
            let pending: [ConsumerGroup.Pending] = try group.pending(limit: .max)
            let owned: [ByteBuffer: [ConsumerGroup.Pending]] = Dictionary(grouping: pending, by: \.consumer)
            items.append(.group(group.name, last: id(group.lastID), read: group.readCount ?? -1))
            items += pending.map { .delivery(id($0.id), group: group.name, time: $0.delivered, count: $0.deliveries) }
            for (name, active) in try group.consumers() {
                items.append(.consumer(name, group: group.name, seen: active))
                items += owned[name, default: []].map { .owner(id($0.id), group: group.name, consumer: name) }
            }
        }
        return items
    }
}
