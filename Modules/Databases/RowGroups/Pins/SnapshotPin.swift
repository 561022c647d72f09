import StateMachines

/// Who has made a ``SnapshotPin``.
package enum PinHolder: Equatable, Sendable {
    /// A backup or an export.
    case reader
    /// An archiver. A later one has a higher term.
    case archive(term: UInt64)

    var term: UInt64? {
        if case .archive(let term) = self { term } else { nil }
    }
}

/// A pin that knows whether it still has the group's rows.
package struct SnapshotPin: Equatable, Sendable {
    package let id: UInt64
    package let holder: PinHolder
    /// Whether no program has written the group's own rows since the pin was made.
    package let isCurrent: Bool

    package init(id: UInt64, holder: PinHolder, isCurrent: Bool) {
        self.id = id
        self.holder = holder
        self.isCurrent = isCurrent
    }
}

/// What a head stores about a ``SnapshotPin``, besides its root.
struct PinRecord: Equatable, Sendable {
    /// What has become of the group's own rows. The numbers are stored.
    enum State: UInt8, Sendable {
        case current = 0
        case changed = 1
        /// A draft was installed. Its pages can be older than the pin, which does not have them.
        case replaced = 2
    }

    let holder: PinHolder
    var state: State = .current
    /// The size of the pin's pages that the group has rewritten, and so stores twice.
    var rewrittenBytes: Int = 0
}

extension PinRecord {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        holder = try buffer.decodeFlag("holder") ? .archive(term: buffer.decodeVarint("term")) : .reader
        guard let state = State(rawValue: try buffer.decodeInteger(as: UInt8.self, "state")) else {
            throw .invalid("state")
        }
        self.state = state
        rewrittenBytes = try buffer.decodeCount(limit: 1 << 56, "size")
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeFlag(holder.term != nil)
        if let term = holder.term { buffer.writeVarint(term) }
        buffer.writeInteger(state.rawValue)
        buffer.writeVarint(UInt64(rewrittenBytes))
    }
}
