import RowGroups
import StateMachines
import TableItems

/// Makes sure that a group has a current pin, and holds its writes.
struct TakePin: SnapshotStep, Equatable {
    enum Answer: Int, Packable {
        case pinned = 0
        /// The candidate is current, and nothing was written.
        case kept = 1
        case superseded = 2
        /// The group has as many pins of other readers as the limit.
        case crowded = 3
    }

    static let kind: SnapshotProgram.Kind = .takePin

    /// The ID of the hold, and of a new pin.
    let attempt: UInt64
    /// The archiver's term; `nil` for a reader.
    var term: UInt64?
    /// The pin that will do if it is current.
    var candidate: UInt64?
    /// The only pin of the archive that stays beside a new one. The others are from points that were never published.
    var parent: UInt64?
    /// The pins of earlier attempts, which a new one replaces.
    var replaced: [UInt64] = []
    let hold: Duration
    var readerLimit: Int?

    func run(on rows: GroupRows) throws(GroupFailure) -> Answer {
        var obsolete = replaced
        for pin in rows.snapshotPins {
            guard let term, case .archive(let other) = pin.holder else { continue }
            guard other <= term else { return .superseded }
            if pin.id != parent { obsolete.append(pin.id) }
        }
        let others = rows.snapshotPins.count { $0.holder == .reader && !replaced.contains($0.id) }
        // A reader that has got a slot keeps it.
        if let readerLimit, candidate == nil, others >= readerLimit { return .crowded }
        rows.holdWrites(for: attempt, upTo: hold)
        if rows.snapshotPins.contains(where: { $0.id == candidate && $0.isCurrent }) { return .kept }
        _ = try ReleasePins(pins: obsolete).run(on: rows)
        try rows.pin(as: attempt, for: term.map { PinHolder.archive(term: $0) } ?? .reader)
        return .pinned
    }
}

extension TakePin {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            attempt: buffer.unpack(), term: buffer.unpack(), candidate: buffer.unpack(),
            parent: buffer.unpack(), replaced: buffer.unpack(), hold: .nanoseconds(Int(decoding: &buffer)),
            readerLimit: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.pack(attempt, term, candidate, parent, replaced, Int(hold.nanoseconds), readerLimit)
    }
}
