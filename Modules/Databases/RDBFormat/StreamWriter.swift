import StateMachines

/// Writes a stream as Redis 7.0 does.
enum StreamWriter {
    private typealias Entry = (id: RDBStreamID, fields: [ByteBuffer])

    /// The default of `stream-node-max-entries`.
    private static let nodeEntries: Int = 100

    static func write(_ items: [RDBItem], to bytes: inout ByteBuffer) {
        var entries: [Entry] = []
        for case .entry(let id, let fields) in items { entries.append((id, fields)) }
        bytes.write(length: (entries.count + nodeEntries - 1) / nodeEntries)
        for start in stride(from: 0, to: entries.count, by: nodeEntries) {
            bytes.write(length: 16)
            bytes.writeMultipleIntegers(entries[start].id.time, entries[start].id.number)
            bytes.write(counted: node(of: entries[start...].prefix(nodeEntries), master: entries[start].id))
        }
        var rest: ArraySlice<RDBItem> = items.dropFirst(entries.count)
        guard case .state(let last, let added, let lastDeleted) = rest.popFirst() else {
            preconditionFailure("the state of a stream does not follow its \(entries.count) entries")
        }
        bytes.write(length: entries.count)
        for id in [last, entries.first?.id ?? RDBStreamID(0, 0), lastDeleted] { write(id, to: &bytes) }
        bytes.write(length: added)
        writeList(from: &rest, to: &bytes, each: writeGroup)
    }

    private static func writeGroup(from rest: inout ArraySlice<RDBItem>, to bytes: inout ByteBuffer) -> Bool {
        guard case .group(let name, let last, let read) = rest.popFirst() else { return false }
        bytes.write(counted: name)
        write(last, to: &bytes)
        bytes.write(length: read)
        writeList(from: &rest, to: &bytes) { rest, bytes in
            guard case .delivery(let id, _, let time, let count) = rest.popFirst() else { return false }
            bytes.writeMultipleIntegers(id.time, id.number, time.byteSwapped)
            bytes.write(length: count)
            return true
        }
        writeList(from: &rest, to: &bytes, each: writeConsumer)
        return true
    }

    private static func writeConsumer(from rest: inout ArraySlice<RDBItem>, to bytes: inout ByteBuffer) -> Bool {
        guard case .consumer(let name, _, let seen) = rest.popFirst() else { return false }
        bytes.write(counted: name)
        bytes.writeInteger(seen, endianness: .little)
        writeList(from: &rest, to: &bytes) { rest, bytes in
            guard case .owner(let id, _, _) = rest.popFirst() else { return false }
            bytes.writeMultipleIntegers(id.time, id.number)
            return true
        }
        return true
    }

    /// Writes how often `each` accepts the next item, and then its output. The item that it rejects stays.
    private static func writeList(
        from items: inout ArraySlice<RDBItem>, to bytes: inout ByteBuffer,
        each: (inout ArraySlice<RDBItem>, inout ByteBuffer) -> Bool
    ) {
        var (rest, list, count): (ArraySlice<RDBItem>, ByteBuffer, Int) = (items, ByteBuffer(), 0)
        while each(&rest, &list) { (items, count) = (rest, count + 1) }
        bytes.write(length: count)
        bytes.writeImmutableBuffer(list)
    }

    private static func write(_ id: RDBStreamID, to bytes: inout ByteBuffer) {
        bytes.write(length: id.time)
        bytes.write(length: id.number)
    }

    private static func node(of entries: ArraySlice<Entry>, master: RDBStreamID) -> ByteBuffer {
        func column(_ first: Int, of fields: [ByteBuffer]) -> [ByteBuffer] {
            stride(from: first, to: fields.count, by: 2).map { fields[$0] }
        }
        let names: [ByteBuffer] = column(0, of: entries.first?.fields ?? [])
        var pack: Listpack = Listpack()
        pack.add(numbers: entries.count, 0, names.count)
        pack.add(names)
        pack.add(numbers: 0)
        for (id, fields) in entries {
            let (hasSameNames, start): (Bool, Int) = (column(0, of: fields) == names, pack.count)
            pack.add(
                numbers: hasSameNames ? 2 : 0, Int(truncatingIfNeeded: id.time &- master.time),
                Int(truncatingIfNeeded: id.number &- master.number))
            if !hasSameNames { pack.add(numbers: fields.count / 2) }
            pack.add(hasSameNames ? column(1, of: fields) : fields)
            pack.add(numbers: pack.count - start)
        }
        return pack.bytes
    }
}

private struct Listpack {
    private var entries: ByteBuffer = ByteBuffer()
    private(set) var count: Int = 0

    var bytes: ByteBuffer {
        var all: ByteBuffer = ByteBuffer()
        all.writeMultipleIntegers(UInt32(entries.readableBytes + 7), UInt16(clamping: count), endianness: .little)
        all.writeImmutableBuffer(entries)
        all.writeInteger(UInt8(0xFF))
        return all
    }

    mutating func add(numbers: Int...) {
        for number in numbers {
            endEntry(
                of: (0..<128).contains(number)
                    ? entries.writeInteger(UInt8(number))
                    : entries.writeMultipleIntegers(UInt8(0xF4), number, endianness: .little))
        }
    }

    mutating func add(_ strings: [ByteBuffer]) {
        for string in strings {
            let header: Int =
                string.readableBytes < 64
                ? entries.writeInteger(0x80 | UInt8(string.readableBytes))
                : entries.writeMultipleIntegers(UInt8(0xF0), UInt32(string.readableBytes), endianness: .little)
            endEntry(of: header + entries.writeImmutableBuffer(string))
        }
    }

    private mutating func endEntry(of length: Int) {
        let size: Int = PackedNode.backLengthBytes(for: length)
        for index in 0..<size {
            let digit: Int = length >> (7 * (size - 1 - index)) & 127
            entries.writeInteger(UInt8(index == 0 ? digit : digit | 128))
        }
        count += 1
    }
}
