import StateMachines
import TableItems

/// A table that later points lack. Without this, only a search of all manifests would find its last state.
package struct DeletedTable: Equatable, Sendable {
    static let countLimit: Int = 256

    package let name: String
    /// The time of the last point that has it.
    package let time: UInt64
}

extension DeletedTable: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(name: buffer.unpack(), time: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(name, time) }
}

extension ArchiveCheckpoint {
    mutating func noteDeletions(between parent: PointManifest, and next: PointManifest) {
        let names = parent.parts.filter { next[$0.id] == nil }.map(\.name)
        let earlier = deletedTables.filter { $0.time >= oldestTime && !names.contains($0.name) }
        let all = earlier + names.map { DeletedTable(name: $0, time: parent.point.time) }
        deletedTables = Array(all.suffix(DeletedTable.countLimit))
    }
}
