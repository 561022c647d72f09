import Hashing
import StateMachines
import TableItems

/// The keys of a shard's rows, whose layout is on the module's page. A *space* is the ID of a table, of an index, or of
/// a time to live.
package enum RowKeys {
    package enum Tag: UInt8 {
        case state = 0
        case intent = 1
        case record = 2
        case receipt = 3
        case expiry = 4
        case item = 5
        case reply = 6
        case tally = 7
        case draft = 8
        case source = 9
        case standby = 10
        case stream = 11
        case outbox = 12
        case note = 13
        case checkpoint = 14
        case log = 15
        case logged = 16
        case dating = 17
        case claim = 18
    }

    static let hashes: Range<Int> = 0..<1 << 32

    static func hash(of partition: ByteBuffer) -> Int { Int(Murmur3.hash128(partition).0 >> 32) }

    /// Returns the first hash of one among some equal parts.
    static func firstHash(ofPart part: Int, among count: Int) -> Int { (part << 32 + count - 1) / count }

    static func hash(inRow key: ByteBuffer) -> Int {
        Int(key.getInteger(at: key.readerIndex + 9, as: UInt32.self) ?? 0)
    }

    /// Returns a number that follows the tag of a key.
    static func number(_ place: Int, in key: ByteBuffer) -> UInt64 {
        key.getInteger(at: key.readerIndex + 1 + 8 * place) ?? 0
    }

    static func key(_ tag: Tag, _ numbers: UInt64..., rest: ByteBuffer = ByteBuffer()) -> ByteBuffer {
        var key: ByteBuffer = ByteBuffer(capacity: 64 + rest.readableBytes)
        key.writeInteger(tag.rawValue)
        for number in numbers { key.writeInteger(number) }
        key.writeImmutableBuffer(rest)
        return key
    }

    static func rest(of key: ByteBuffer, afterNumbers count: Int) -> ByteBuffer {
        var rest: ByteBuffer = key
        rest.moveReaderIndex(forwardBy: min(1 + 8 * count, key.readableBytes))
        return rest
    }

    package static func all(_ tag: Tag) -> KeyRange { KeyRange(prefix: key(tag)) }
    static func all(_ tag: Tag, in space: UInt64) -> KeyRange { KeyRange(prefix: key(tag, space)) }

    /// Returns the key of an item, or with that of its item, of an entry.
    static func row(_ own: ItemKey, in space: UInt64, of item: ItemKey? = nil) -> ByteBuffer {
        var key: ByteBuffer = start(of: own.partition, in: space, sort: own.sort)
        key.writeInteger(UInt16(0))
        if let item {
            key.writePrefixed(item.partition)
            key.writeImmutableBuffer(item.sort)
        }
        return key
    }

    /// Returns the entry that an index has for an item; `nil` if the item does not fit its key.
    static func entry(for item: Item?, in index: IndexSchema, of schema: TableSchema) -> (row: ByteBuffer, item: Item)?
    {
        guard let item, let key = index.key.key(of: item) else { return nil }
        return (row(key, in: index.id, of: schema.key.key(of: item)), schema.entry(for: item, in: index))
    }

    static func rows(of partition: ByteBuffer, in space: UInt64, sortKeys: KeyRange) -> KeyRange {
        let rest: KeyRange = KeyRange(prefix: start(of: partition, in: space, sort: ByteBuffer()))
            .from(start(of: partition, in: space, sort: sortKeys.start))
        return sortKeys.end.map { rest.before(start(of: partition, in: space, sort: $0)) } ?? rest
    }

    static func rows(withHashes wanted: Range<Int>, in space: UInt64) -> KeyRange {
        let rest: KeyRange = all(.item, in: space).from(start(ofHash: wanted.lowerBound, in: space))
        return hashes.contains(wanted.upperBound) ? rest.before(start(ofHash: wanted.upperBound, in: space)) : rest
    }

    static func start(ofHash hash: Int, in space: UInt64) -> ByteBuffer {
        var key: ByteBuffer = key(.item, space)
        key.writeInteger(UInt32(hash))
        return key
    }

    /// A zero in a sort key is followed by 255, so that two zeros can end it without a change of the order.
    private static func start(of partition: ByteBuffer, in space: UInt64, sort: ByteBuffer) -> ByteBuffer {
        var key: ByteBuffer = start(ofHash: hash(of: partition), in: space)
        key.writePrefixed(partition)
        sort.withUnsafeReadableBytes { bytes in
            var rest: Slice<UnsafeRawBufferPointer> = bytes[...]
            while let zero = rest.firstIndex(of: 0) {
                key.writeBytes(rest[...zero])
                key.writeInteger(UInt8.max)
                rest = rest[(zero + 1)...]
            }
            key.writeBytes(UnsafeRawBufferPointer(rebasing: rest))
        }
        return key
    }
}

extension Sharding {
    func shard(ofRow key: ByteBuffer) -> Int { shard(ofHash: RowKeys.hash(inRow: key)) }
}

extension KeyRange: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(start: buffer.unpack(), end: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(start, end) }
}
