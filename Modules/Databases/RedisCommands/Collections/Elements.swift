import DequeModule
import StateMachines

/// The elements of a list.
final class Elements: DecodedCollection, ListView {
    var isChanged = false
    private var all: Deque<ByteBuffer>
    private var size: StoredSize

    init(_ reader: CollectionReader, byteLimit: Int) throws {
        size = StoredSize(of: .list, limit: byteLimit)
        all = Deque(minimumCapacity: reader.count + 1)
        for index in 0..<reader.count { all.append(try reader.string(at: index)) }
    }

    var kind: ValueKind { .list }
    var count: Int { all.count }
    var isEmpty: Bool { all.isEmpty }

    func elements(_ range: Range<Int>) -> [ByteBuffer] { Array(all[range]) }

    func search(fromEnd: Bool, while goesOn: (Int, ByteBuffer) -> Bool) {
        for step in all.indices {
            let position: Int = fromEnd ? all.count - 1 - step : step
            guard goesOn(position, all[position]) else { return }
        }
    }

    func replace(at position: Int, by element: ByteBuffer) throws {
        try replace(position..<position + 1, by: [element])
    }

    private func replace(_ range: Range<Int>, by new: some Collection<ByteBuffer>) throws {
        try size.add(Self.byteCount(of: new) - Self.byteCount(of: all[range])) { Self.byteCount(of: all) }
        all.replaceSubrange(range, with: new)
        isChanged = true
    }

    func insert(_ new: ArraySlice<ByteBuffer>, at position: Int) throws {
        try replace(position..<position, by: new)
    }

    func remove(_ range: Range<Int>) {
        size.subtract(Self.byteCount(of: all[range]))
        all.removeSubrange(range)
        isChanged = true
    }

    /// Removes the elements at some positions, which are in ascending order.
    func remove(at positions: [Int]) {
        guard let first = positions.first, let last = positions.last else { return }
        size.subtract(Self.byteCount(of: positions.lazy.map { self.all[$0] }))
        var (rest, end) = (positions[...], first)
        for position in first...last {
            if position == rest.first {
                rest.removeFirst()
            } else {
                all.swapAt(end, position)
                end += 1
            }
        }
        all.removeSubrange(end...last)
        isChanged = true
    }

    func encoded() -> ByteBuffer {
        var writer = CollectionWriter(of: .list, capacity: size.byteCount ?? 0)
        for element in all { writer.write(element) }
        return writer.finish()
    }

    private static func byteCount(of elements: some Sequence<ByteBuffer>) -> Int {
        elements.reduce(0) { $0 + CollectionWriter.byteCount(of: $1) }
    }
}
