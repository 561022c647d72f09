/// A set of writes of one key, by their numbers.
package struct WriteSet: Equatable, Sendable {
    private var words: [UInt64] = []

    package init() {}

    package init(_ write: Int) {
        insert(write)
    }

    package var isEmpty: Bool { words.allSatisfy { $0 == 0 } }

    package func contains(_ write: Int) -> Bool {
        write >> 6 < words.count && words[write >> 6] & (1 << UInt64(write & 63)) != 0
    }

    package mutating func insert(_ write: Int) {
        while words.count <= write >> 6 {
            words.append(0)
        }
        words[write >> 6] |= 1 << UInt64(write & 63)
    }

    package mutating func formUnion(_ other: WriteSet) {
        while words.count < other.words.count {
            words.append(0)
        }
        for index in other.words.indices {
            words[index] |= other.words[index]
        }
    }

    func isSubset(of other: WriteSet) -> Bool {
        words.indices.allSatisfy { words[$0] & ~($0 < other.words.count ? other.words[$0] : 0) == 0 }
    }

    /// Returns the writes that are in both sets.
    package func intersection(_ other: WriteSet) -> WriteSet {
        var common = WriteSet()
        common.words = zip(words, other.words).map { $0 & $1 }
        return common
    }

    /// The number of writes.
    package var count: Int { words.reduce(0) { $0 + $1.nonzeroBitCount } }

    /// The writes, in ascending order.
    package var elements: [Int] {
        words.indices.flatMap { word in
            (0..<64).compactMap { words[word] & (1 << UInt64($0)) != 0 ? word << 6 + $0 : nil }
        }
    }
}
