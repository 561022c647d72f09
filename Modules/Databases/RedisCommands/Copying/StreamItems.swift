import StateMachines

/// Converts between the rows of a stream and the items of a ``KeyPart``.
struct StreamItems {
    let stream: RowStream

    /// The last item.
    var state: [ByteBuffer] {
        [Self.text("state"), stream.lastID.text, Self.text(stream.addedCount), stream.lastDeletedID.text]
    }

    /// Returns the item of a row, or `nil` if that is only an index. ``ConsumerGroup`` has the layout.
    func item(in row: Section.Row) throws -> [ByteBuffer]? {
        var (key, value): (ByteBuffer, ByteBuffer) = (row.key, row.value)
        func enters(_ section: UInt64) -> Bool {
            let prefix: ByteBuffer = ByteBuffer(sorting: section)
            return key.begins(with: prefix) && key.readSlice(length: prefix.readableBytes) != nil
        }
        if enters(0) { return try [Self.text("entry"), StreamID(key: key).text] + value.decodeStrings("fields") }
        if enters(1), let group = try ConsumerGroup.find(key, of: stream) {
            return [Self.text("group"), key, group.lastID.text, Self.text(group.readCount ?? -1)]
        }
        guard enters(2) else { throw DecodingFailure.invalid("stream") }
        let group: ConsumerGroup = ConsumerGroup(named: try key.decodePrefixed(limit: .max, "group"), of: stream)
        if enters(0) {
            return [Self.text("consumer"), group.name, key, Self.text(try value.decodeInteger(as: Int.self, "time"))]
        }
        guard enters(1), let entry = try group.pending(StreamID(key: key)) else { return nil }
        return [
            Self.text("pending"), group.name, entry.consumer, entry.id.text, Self.text(entry.delivered),
            Self.text(entry.deliveries),
        ]
    }

    func add(_ item: [ByteBuffer]) throws {
        switch (item.first?.keyword, item.count) {
        case ("entry", 4...) where item.count.isMultiple(of: 2):
            let id: StreamID = try StreamID(item[1])
            guard id > stream.lastID else { throw CommandError("the IDs of its entries do not ascend") }
            try stream.append(Array(item[2...]), as: id)
        case ("group", 4):
            var group: ConsumerGroup = ConsumerGroup(named: item[1], of: stream)
            (group.lastID, group.readCount) = try (StreamID(item[2]), item[3].decimal == -1 ? nil : item[3].count())
            try group.save()
        case ("consumer", 4):
            guard let group = try ConsumerGroup.find(item[1], of: stream) else {
                throw CommandError("a consumer must follow its group")
            }
            try group.note(consumer: item[2], activeAt: item[3].count())
        case ("pending", 6):
            let group: ConsumerGroup = ConsumerGroup(named: item[1], of: stream)
            guard try group.has(consumer: item[2]) else {
                throw CommandError("a pending entry must follow its consumer")
            }
            try group.assign(
                ConsumerGroup.Pending(
                    id: StreamID(item[3]), consumer: item[2], delivered: item[4].count(), deliveries: item[5].count()))
        // An RDB file has all pending entries of a group before it names their consumers.
        case ("delivery", 5):
            try ConsumerGroup(named: item[1], of: stream).assign(
                ConsumerGroup.Pending(
                    id: StreamID(item[2]), consumer: ByteBuffer(), delivered: item[3].count(),
                    deliveries: item[4].count()))
        case ("owner", 4):
            let group: ConsumerGroup = ConsumerGroup(named: item[1], of: stream)
            guard var entry = try group.pending(StreamID(item[3])), entry.consumer.readableBytes == 0 else {
                throw CommandError("a consumer has an entry that is not pending, or that another one has")
            }
            entry.consumer = item[2]
            try group.assign(entry)
        case ("state", 4):
            let (last, added): (StreamID, Int) = try (StreamID(item[1]), item[2].count())
            guard last >= stream.lastID, added >= stream.count else {
                throw CommandError("its state is behind its entries")
            }
            (stream.lastID, stream.addedCount, stream.lastDeletedID) = (last, added, try StreamID(item[3]))
        default:
            throw CommandError("an item is not a complete entry, group, consumer, pending entry or state")
        }
    }

    private static func text(_ value: some CustomStringConvertible) -> ByteBuffer {
        ByteBuffer(string: value.description)
    }
}
