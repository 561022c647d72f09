import RowGroups
import StateMachines
import TableItems

/// A draft's row in the catalogue. It names spaces that no table has, for as long as they can have rows.
enum StoredDraft {
    /// It takes loads. The time is that of a recent one.
    case open(Table, time: UInt64)
    /// The fence drops the spaces of a discarded draft, or those of the table that an installed one has replaced.
    case closed(Fence)

    /// Closes a draft. The catalogue gets its next version, so that the fence shuts out delayed loads.
    static func close(_ key: ByteBuffer, dropping spaces: [UInt64], in context: StepContext) throws(GroupFailure) {
        try context.changeState { $0.version += 1 }
        try context.rows.set(key, to: closed(Fence(version: context.state.version, dropped: spaces)).packed)
    }
}

extension StoredDraft: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.unpack() ? .closed(buffer.unpack()) : .open(buffer.unpack(), time: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .open(let table, let time): buffer.pack(false, table, time)
        case .closed(let fence): buffer.pack(true, fence)
        }
    }
}
