import Hashing
import StateMachines

/// The rows of a head, as one member reads them from its own store.
package struct KeptState {
    /// What a member tells about the state that it keeps.
    struct Summary {
        let version: UInt64
        /// The checksum of the head, by which later requests name the state.
        let checksum: UInt64
    }

    /// The size from which a portion gets no further rows, because clients wait while it is written.
    private static let byteTarget: Int = 256 << 10
    private static let rowLimit: Int = 2048

    let summary: Summary
    private let trees: GroupTrees
    private let reader: PageReader

    package init?(head bytes: ByteBuffer, load: @escaping (PageName) -> ByteBuffer?) {
        guard let head = try? GroupHead(decoding: bytes) else { return nil }
        summary = Summary(version: head.version, checksum: Checksum.of(bytes, seed: 0))
        trees = head.trees
        reader = PageReader(cache: PageCache(byteLimit: 0), load: load)
    }

    /// Returns keys and values in turn, and the next key, which is empty at the end; `nil` if a page is missing.
    package func portion(from start: ByteBuffer) -> (rows: ByteBuffer, next: ByteBuffer)? {
        let all = GroupRows(trees, version: summary.version, reader: reader, limits: GroupLimits())
        let rest = KeyRange(start: start, end: nil)
        guard let found = try? all.rows(in: rest, limit: Self.rowLimit, byteLimit: Self.byteTarget) else { return nil }
        var rows = ByteBuffer()
        for row in found {
            rows.writePrefixed(row.key)
            rows.writePrefixed(row.value)
        }
        return (rows, found.last.map { rest.after($0.key, isReversed: false).start } ?? ByteBuffer())
    }
}
