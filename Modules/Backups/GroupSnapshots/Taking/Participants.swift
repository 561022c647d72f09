import StateMachines
import TableEngine

/// What a ``SnapshotTaker`` knows of its groups.
struct Participants {
    struct Group {
        let name: ByteBuffer
        let role: CheckPin.Role
        /// The parent's pin.
        let parent: UInt64?
        /// The latest pin that is known to have been made. One with an unknown outcome never counts, because it may be
        /// made after another group is confirmed.
        var pin: UInt64?
        /// The pins that the attempts may have left.
        var created: [UInt64] = []
        /// Whether the last check has found the pin current.
        var isCurrent: Bool = false
        var hasIntents: Bool = false
        var failureCount: Int = 0
        /// Why it counts as unreadable.
        var failure: SnapshotFailure?
    }

    /// The databases, the catalogue, and all shards that it has ever named.
    private(set) var all: [Group] = []
    private var shardCount: Int = 0
    private let parent: Snapshot?
    private let catalogue: Int

    init(of request: SnapshotRequest) {
        parent = request.parent
        catalogue = request.databases.count
        for name in request.databases { add(name, as: .plain) }
        add(TableGroup.catalogue.name, as: .catalogue)
        adopt(shardCount: request.parent?.shardCount ?? 0)
    }

    subscript(place: Int) -> Group {
        get { all[place] }
        set { all[place] = newValue }
    }

    /// The places of the groups that are not left out.
    var active: [Int] { (0..<catalogue).filter { all[$0].failure == nil } + (hasTables ? Array(tables) : []) }
    /// The places of those that keep the snapshot from being confirmed.
    var unconfirmed: [Int] { active.filter { !all[$0].isCurrent } }
    var unreadable: [SnapshotFailure] { all.prefix(tables.upperBound + 1).compactMap(\.failure) }

    var snapshot: Snapshot {
        let pins = active.map { all[$0] }.compactMap { group in
            group.pin.map { Snapshot.Pin(group: group.name, id: $0, hasIntents: group.hasIntents) }
        }
        return Snapshot(pins: pins, shardCount: hasTables ? shardCount : nil, unreadable: unreadable)
    }

    mutating func adopt(shardCount: Int) {
        self.shardCount = shardCount
        while all.count <= tables.upperBound { add(TableGroup.shard(all.count - catalogue - 1).name, as: .shard) }
    }

    mutating func forgetChecks() {
        for place in all.indices { all[place].isCurrent = false }
    }

    private var tables: ClosedRange<Int> { catalogue...catalogue + shardCount }
    private var hasTables: Bool { all[tables].allSatisfy { $0.failure == nil } }

    private mutating func add(_ name: ByteBuffer, as role: CheckPin.Role) {
        let inherited = parent?.pin(of: name)?.id
        all.append(Group(name: name, role: role, parent: inherited, pin: inherited))
    }
}
