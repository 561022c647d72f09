import RowGroups
import StateMachines
import TableItems

/// Ends those of some pins that a group has, and returns their number.
struct ReleasePins: SnapshotStep, Equatable {
    static let kind: SnapshotProgram.Kind = .releasePins

    let pins: [UInt64]

    func run(on rows: GroupRows) throws(GroupFailure) -> Int {
        let present = rows.snapshotPins.map(\.id).filter { pins.contains($0) }
        for id in present { try rows.release(id) }
        return present.count
    }
}

extension ReleasePins {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { pins = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(pins) }
}
