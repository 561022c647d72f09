import Hashing
import StateMachines

/// Sorts keys into a ``KeyTable``. A key that is added again is kept once.
struct KeyTableBuilder: Sendable {
    private struct Item {
        /// The eight bytes of the key that are being compared, as a number.
        var word: UInt64 = 0
        /// The offset of the token in the arena. The key follows it.
        let offset: UInt32
        let keyCount: UInt16
        /// How many bytes of the word the key has: 9 if further ones follow.
        var width: UInt8 = 0
        var isRepeated: Bool = false

        var keyOffsets: Range<Int> { Int(offset) + 8..<Int(offset) + 8 + Int(keyCount) }
    }

    private static let blockByteCount: Int = 4 << 10
    private static let blockByteLimit: Int = 256 << 10

    private var arena: [UInt8] = []
    private var items: [Item] = []
    private var newestSequence: UInt64 = 0

    var count: Int { items.count }

    var byteCount: Int { arena.count }

    mutating func add(_ key: ByteBuffer, token: UInt64, sequence: UInt64) {
        items.append(Item(offset: UInt32(arena.count), keyCount: UInt16(key.readableBytes)))
        withUnsafeBytes(of: token.bigEndian) { arena.append(contentsOf: $0) }
        key.withUnsafeReadableBytes { arena.append(contentsOf: $0) }
        newestSequence = max(newestSequence, sequence)
    }

    mutating func add(_ table: KeyTable) throws(StorageFailure) {
        for index in table.directory.fences.indices {
            let block: KeyBlock = try table.block(at: index)
            for entry in 0..<block.count {
                add(block.key(at: entry), token: block.token(at: entry), sequence: table.directory.newestSequence)
            }
        }
    }

    /// Returns the table in memory.
    consuming func table() -> KeyTable {
        let (blocks, directory) = finish(seed: 0)
        return KeyTable(directory, at: .memory(blocks), seed: 0)
    }

    /// Returns the blocks and their directory, for a place in a file.
    consuming func finish(seed: UInt64, at offset: Int = 0) -> (blocks: ByteBuffer, directory: KeyTable.Directory) {
        var items: [Item] = exchange(&self.items, with: [])
        var directory: KeyTable.Directory = KeyTable.Directory(newestSequence: newestSequence)
        var blocks: ByteBuffer = ByteBuffer(capacity: arena.count + arena.count / 128 + 4 * items.count + 16)
        arena.withUnsafeBytes { arena in
            items.withUnsafeMutableBufferPointer { Self.sort($0, in: arena) }
            items.removeAll(where: \.isRepeated)
            var rest: ArraySlice<Item> = items[...]
            var previous: Item?
            while let first = rest.first {
                let bound: Slice<UnsafeRawBufferPointer> = Self.bound(before: first, after: previous, in: arena)
                let start: Int = offset + blocks.writerIndex
                // So that a fence takes about a byte for each key, and so does its bound.
                let least: Int = max(bound.count, 64)
                let blockSeed: UInt64 = RecordHead.seed(nonce: seed, offset: start)
                let count: Int = Self.writeBlock(of: rest, atLeast: least, in: arena, seed: blockSeed, to: &blocks)
                previous = rest[rest.startIndex + count - 1]
                rest = rest.dropFirst(count)
                directory.fences.append(
                    KeyTable.Fence(
                        bound: ByteBuffer(bytes: bound), offsets: start..<offset + blocks.writerIndex,
                        total: rest.startIndex))
            }
            if let previous { directory.lastKey = ByteBuffer(bytes: arena[previous.keyOffsets]) }
        }
        return (blocks, directory)
    }

    /// Returns the shortest start of a key that comes after the previous one.
    private static func bound(
        before item: Item, after previous: Item?, in arena: UnsafeRawBufferPointer
    ) -> Slice<UnsafeRawBufferPointer> {
        let key: Slice<UnsafeRawBufferPointer> = arena[item.keyOffsets]
        guard let previous else { return key }
        return key.prefix(zip(key, arena[previous.keyOffsets]).prefix { $0 == $1 }.count + 1)
    }

    /// Writes a block with the first of some items, and returns their number.
    private static func writeBlock(
        of items: ArraySlice<Item>, atLeast least: Int, in arena: UnsafeRawBufferPointer, seed: UInt64,
        to blocks: inout ByteBuffer
    ) -> Int {
        var (count, length): (Int, Int) = (0, 0)
        for item in items {
            guard length < blockByteCount || count < least && length < blockByteLimit else { break }
            (count, length) = (count + 1, length + 8 + Int(item.keyCount))
        }
        blocks.writeFields(byteLimit: length + 4 * count + 12) { writer in
            let start: Int = writer.byteCount
            for item in items.prefix(count) {
                writer.writeBytes(
                    UnsafeRawBufferPointer(rebasing: arena[Int(item.offset)..<item.keyOffsets.upperBound]))
            }
            var end: UInt32 = 0
            for item in items.prefix(count) {
                end += 8 + UInt32(item.keyCount)
                writer.writeInteger(end)
            }
            writer.writeInteger(UInt32(count))
            writer.writeInteger(writer.withBytes(from: start) { Checksum.of($0, seed: seed) })
        }
        return count
    }

    /// Sorts by eight bytes at a time, so that a comparison does not have to load the keys. Marks repetitions.
    private static func sort(_ items: UnsafeMutableBufferPointer<Item>, in arena: UnsafeRawBufferPointer) {
        var groups: [(indices: Range<Int>, depth: Int)] = [(items.indices, 0)]
        while let (indices, depth) = groups.popLast() {
            for index in indices {
                let rest: Range<Int> = items[index].keyOffsets.dropFirst(depth)
                var word: UInt64 = 0
                for offset in rest.prefix(8) { word = word << 8 | UInt64(arena[offset]) }
                items[index].word = word << (8 * max(8 - rest.count, 0))
                items[index].width = UInt8(min(rest.count, 9))
            }
            var group: UnsafeMutableBufferPointer<Item> = UnsafeMutableBufferPointer(rebasing: items[indices])
            group.sort { $0.word == $1.word ? $0.width < $1.width : $0.word < $1.word }
            var start: Int = indices.lowerBound
            while start < indices.upperBound {
                let first: Item = items[start]
                var end: Int = start + 1
                while end < indices.upperBound, items[end].word == first.word, items[end].width == first.width {
                    items[end].isRepeated = first.width <= 8
                    end += 1
                }
                if end - start > 1, first.width > 8 { groups.append((start..<end, depth + 8)) }
                start = end
            }
        }
    }
}
