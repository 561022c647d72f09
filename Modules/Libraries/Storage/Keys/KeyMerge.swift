import StateMachines

/// Reads the keys of a range from several tables, in one order, and each of them once.
struct KeyMerge: Sendable {
    /// A position in one table.
    private struct Reader {
        let table: KeyTable
        var blocks: Range<Int>
        var block: KeyBlock?
        var indices: Range<Int> = 0..<0

        mutating func next(in range: KeyRange, isReversed: Bool) throws(StorageFailure) -> KeyTable.Entry? {
            while indices.isEmpty, let index = isReversed ? blocks.popLast() : blocks.popFirst() {
                block = try table.block(at: index)
                indices = block?.indices(in: range) ?? 0..<0
            }
            guard let block, let index = isReversed ? indices.popLast() : indices.popFirst() else { return nil }
            return KeyTable.Entry(key: block.key(at: index), token: block.token(at: index))
        }
    }

    private let range: KeyRange
    private let isReversed: Bool
    private var readers: [Reader]
    /// The next key of each reader that has one. The first in the order is the last here.
    private var heads: [(entry: KeyTable.Entry, reader: Int)] = []

    init(_ tables: [KeyTable], in range: KeyRange, isReversed: Bool) throws(StorageFailure) {
        (self.range, self.isReversed) = (range, isReversed)
        readers = tables.map { Reader(table: $0, blocks: $0.blocks(in: range)) }
        for reader in readers.indices { try advance(reader) }
    }

    /// Reads the part of a range that comes after the closed keys.
    init(_ tables: [KeyTable], beyondClosedKeysIn range: KeyRange, isReversed: Bool) throws(StorageFailure) {
        let closed: KeyRange = KeyRange(prefix: ClosedKeys.prefix)
        let rest: KeyRange? = isReversed ? range.before(closed.start) : closed.end.map(range.from)
        let isEmpty: Bool = rest.map { !$0.contains($0.start) } ?? true
        try self.init(isEmpty ? [] : tables, in: rest ?? range, isReversed: isReversed)
    }

    var isAtEnd: Bool { heads.isEmpty }

    mutating func next() throws(StorageFailure) -> KeyTable.Entry? {
        guard let entry = heads.last?.entry else { return nil }
        while heads.last?.entry.key == entry.key { try advance(heads.removeLast().reader) }
        return entry
    }

    private mutating func advance(_ reader: Int) throws(StorageFailure) {
        guard let entry = try readers[reader].next(in: range, isReversed: isReversed) else {
            return readers[reader].block = nil
        }
        let place: Int = heads.indices.partitionPoint {
            heads[$0].entry.key.precedes(entry.key, isReversed: isReversed)
        }
        heads.insert((entry, reader), at: place)
    }
}
