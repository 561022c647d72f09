import RowGroups
import StateMachines
import TableItems

/// What one action of a write has given.
enum ActionResult: Packable {
    case done(report: ByteBuffer)
    case rejected(TableError)

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.unpack() ? .rejected(buffer.unpack()) : .done(report: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .done(let report): buffer.pack(false, report)
        case .rejected(let error): buffer.pack(true, error)
        }
    }

    var report: ByteBuffer? { if case .done(let report) = self { report } else { nil } }
    var error: TableError? { if case .rejected(let error) = self { error } else { nil } }
    /// Whether the result of an item's change returns attributes.
    var hasItem: Bool { report.map(ChangeReport.hasValues) ?? (error?.item != nil) }
}

/// The results of a named request, for its repetitions. It is the last part of any row or answer that has it.
struct Receipt {
    /// What a receipt lacks if release 0.5 has stored it, or if its name has no scope.
    struct Details {
        /// That of its ``RequestName/Scope``.
        let space: UInt64
        let wasApplied: Bool
        /// Whether a retry has left the receipt, and no first try has arrived since.
        var awaitsFirstTry: Bool
        /// The place of its results among the ``KeptReplies``, if they were put there.
        var offset: UInt64?
    }

    let time: UInt64
    let content: UInt64?
    /// Empty if they were too large for the receipt's row.
    var results: [ActionResult]
    var details: Details?

    var wasApplied: Bool { details?.wasApplied ?? (!results.isEmpty && results.allSatisfy { $0.error == nil }) }

    /// Returns what a receipt keeps of a rejection, whose errors may have whole items.
    static func results(ofRejection all: [ActionResult]) -> [ActionResult] {
        all.packed.readableBytes <= GroupLimits.valueBytes - 64 ? all : []
    }
}

extension Receipt: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(time: buffer.unpack(), content: buffer.unpack(), results: buffer.unpack())
        guard buffer.readableBytes > 0 else { return }
        details = try Details(
            space: buffer.unpack(), wasApplied: buffer.unpack(), awaitsFirstTry: buffer.unpack(),
            offset: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.pack(time, content, results)
        if let details { buffer.pack(details.space, details.wasApplied, details.awaitsFirstTry, details.offset) }
    }
}
