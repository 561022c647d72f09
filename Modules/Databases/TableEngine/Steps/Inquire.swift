import RowGroups
import StateMachines
import TableItems

/// Reads the record of an attempt whose intent somebody has met.
struct Inquire: Step {
    static let kind: StepKind = .inquire
    static let isRead: Bool = true

    let id: UInt64
    /// Whether to abort the attempt if it is pending. That is always safe, so no clock has to be right.
    let isImpatient: Bool

    func run(in context: StepContext) throws(GroupFailure) -> Record? {
        guard let record = try Record.find(id, in: context) else { return nil }
        guard isImpatient, !record.isCommitted else { return record }
        try Record.remove([id], in: context)
        return nil
    }
}

extension Inquire {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (id, isImpatient) = try (buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(id, isImpatient) }
}
