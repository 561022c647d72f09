import PlantedBugs
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// What a group says of a pin.
enum PinState: Int, Packable {
    case absent = 0
    case current = 1
    /// The group's rows have changed since.
    case outdated = 2
}

/// Reads whether a pin is current. It is the probe, the confirmation and the renewal.
struct CheckPin: SnapshotStep, Equatable {
    /// What a group is to a snapshot.
    enum Role: Int, Packable {
        case plain = 0
        case catalogue = 1
        case shard = 2
    }

    /// It describes the live rows, which are those of the pin if that is current.
    struct Answer: Equatable {
        let state: PinState
        var shardCount: Int = 0
        var hasIntents: Bool = false
    }

    static let kind: SnapshotProgram.Kind = .checkPin

    let pin: UInt64?
    var role: Role = .plain
    /// The attempt whose hold ends.
    var ending: UInt64?

    func run(on rows: GroupRows) throws(GroupFailure) -> Answer {
        if let ending { rows.endHold(of: ending) }
        // This finds a lost head before any group is held.
        if rows.byteCount == 0 { _ = try rows.rows(in: .all, limit: 1) }
        var answer = Answer(state: try renew(in: rows))
        if role == .catalogue { answer.shardCount = try PinnedTables.shardCount(in: rows) }
        if role == .shard, answer.state == .current { answer.hasIntents = try PinnedTables.mayHaveIntents(in: rows) }
        return answer
    }

    private func renew(in rows: GroupRows) throws(GroupFailure) -> PinState {
        guard let found = rows.snapshotPins.first(where: { $0.id == pin }) else { return .absent }
        try rows.select(found.id)
        let wasEmpty = rows.byteCount == 0
        try rows.select(nil)
        if PlantedBug.absentHeadIsConfirmed.isPlanted, wasEmpty, rows.byteCount == 0 { return .current }
        return found.isCurrent ? .current : .outdated
    }
}

extension CheckPin {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(pin: buffer.unpack(), role: buffer.unpack(), ending: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(pin, role, ending) }
}

extension CheckPin.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            state: buffer.unpack(), shardCount: buffer.decodeCount(limit: Sharding.widest.count, "shards"),
            hasIntents: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(state, shardCount, hasIntents) }
}
