/// A class of faults. Each is on in half of the runs or fewer; its rate is drawn from ``range`` on a logarithmic
/// scale.
package enum FaultKind: String, CaseIterable, Sendable {
    // MARK: Network

    /// Datagrams are lost.
    case packetLoss = "loss"
    /// Datagrams arrive twice.
    case duplication
    /// Datagrams arrive again 1 s to 60 s later, at the host that has the address then. Messages with copies arrive
    /// again too (``LateCopies``).
    case replay
    /// Datagrams are up to 100 ms late, so that later ones overtake them.
    case reordering
    /// Packets are 1 ms to 10 s late, with a heavy-tailed distribution.
    case delay
    /// Datagrams are truncated. A sixteenth as many frames have a wrong checksum, which breaks their connection.
    case corruption
    /// Frames about members and whole partitions are up to 5 s late, and so are those behind them: requests meet older
    /// views.
    case lateControl
    /// All frames about members and whole partitions that a host sends or receives are held back for 1 s to 30 s. Its
    /// requests continue with an old view.
    case stalledControl
    /// All packets from one host to another are held back for 1 ms to 5 s.
    case clogging
    /// Connections from one host to another break, and everything in flight is lost.
    case disconnection
    /// The same, but the connecting host notices it only when a keepalive fails.
    case halfOpen
    /// Hosts are partitioned for 10 ms to half of the run, in one or both directions: one host from the others, halves,
    /// random groups, or two groups with one host that reaches both.
    case partition
    /// Datagrams to a host, to and from it, or between all hosts are blocked for 10 s to the length of the run.
    /// Connections work, as with a firewall that allows only TCP.
    case blockedDatagrams
    /// Hosts are partitioned for one minute to two hours, longer than gossip remembers dead members. Rare, at most once
    /// in a run, and extends the run.
    case longPartition

    // MARK: Hosts

    /// A process is killed, possibly between the effects of an event. It restarts after 50 ms to 30 s.
    case kill
    /// A machine loses power, possibly between the effects of an event or between two calls to the disk. Data that was
    /// not synced is lost: all of it, some blocks, or parts of blocks.
    ///
    /// With the durability `interval`, this and ``massRestart`` only kill the process, because acknowledged writes
    /// could be lost.
    case powerCut
    /// All machines lose power at once.
    case massRestart
    /// A process is paused for 1 ms to a third of the run.
    case pause
    /// A process is paused for one to ten minutes. Rare, at most once in a run, and extends the run.
    case longPause
    /// A host takes 50 µs to 20 ms for each event, for 1 s to 30 s.
    case slowness
    /// Processes restart at other addresses, with current seeds: one, several or all of them; or two swap their
    /// addresses, or one takes over the address of another.
    case move
    /// The wall clock of one host jumps by up to an hour, a day or a year, or is corrected, and drifts by up to 1 in
    /// 1,000.
    case clock

    // MARK: Disks

    /// The commits of a disk take 2 to 1,000 times as long, or hang, for 1 s to 30 s. Other disks may do the same.
    case slowDisk
    /// Calls to a disk fail for 100 ms to 10 s. A failed write may have stored a part of its data.
    case diskError
    /// Syncs of a disk fail for 100 ms to 10 s.
    case failedSync
    /// All reads of a disk fail for 1 s to 30 s.
    case failedRead
    /// A disk is full or nearly full for 100 ms to 20 s.
    case fullDisk
    /// A disk reports syncs of the log that it does not do, until the power fails. This and the following classes
    /// affect the same disk throughout a run.
    case lyingSync
    /// Bits flip on that disk.
    case rot
    /// That disk is lost. Its machine joins as a new member, and an operator removes the old one.
    case lostDisk
    /// A write to that disk goes to a wrong offset in the file.
    case misdirectedWrite
    /// Some sectors of a file on that disk become unreadable. The node restores their records, or an operator replaces
    /// the disk after 1 s to 20 s. At most once in a run.
    case unreadable
    /// That disk is restored to an image from 1 s to 60 s before, taken while its node was running or after a clean
    /// stop.
    case restoredBackup
    /// A copy of that disk runs on another machine, next to the original, for 1 s to 60 s.
    case clone

    // MARK: Clients

    /// Clients send ten times as many requests for 1 s to 10 s.
    case overload

    // MARK: Members

    /// A new node joins, up to two in a run.
    case join
    /// An operator sets the weight of a member to 25 to 400, so that partitions move. The default is 100.
    case weight
    /// An operator puts a member into another zone, so that partitions move.
    case zone
    /// Half of the nodes that join wait until an operator admits them. Some still wait in the end.
    case admit
    /// An operator has a member leave, and switches its machine off once it has left. Sometimes the operator cancels
    /// the departure, in time or too late. More than N members always remain.
    case leave
    /// A new node takes the place of a running member, which leaves.
    case replace
    /// The machine whose disk may lose data fails for good, and an operator removes its member after 1 s to 60 s.
    case removeDead
    /// Two operators work at once. On two sides of a partition, each lets as many members leave as is allowed, or both
    /// replace the same member. Or one applies a plan up to 20 s after it was made, or while another is being written.
    case twoOperators
    /// On two sides of a partition, operators remove as many members of the other side as is allowed, once in a run.
    case twoRemovals
    /// Nodes remove members that have been absent for 5 s to 20 s. Other faults cause such absences, and one machine
    /// fails for good.
    case evict
    /// Before a new node joins, up to 200 others have joined and were removed, so that old records are dropped.
    case turnover

    /// The range of the rate: the probability for each packet, or the mean number of seconds between two faults.
    var range: (least: Double, most: Double) {
        switch self {
        case .packetLoss: (0.001, 0.3)
        case .duplication, .reordering, .lateControl: (0.001, 0.5)
        case .replay: (0.001, 0.1)
        case .delay, .corruption: (0.0001, 0.05)
        case .clogging, .disconnection: (1, 60)
        case .halfOpen: (5, 120)
        case .stalledControl: (5, 60)
        case .partition: (3, 60)
        case .longPartition, .longPause: (5, 60)
        case .kill, .powerCut, .pause: (2, 60)
        case .massRestart: (30, 120)
        case .slowness, .clock, .slowDisk, .move, .blockedDatagrams: (10, 60)
        case .diskError, .failedSync, .fullDisk: (15, 120)
        case .failedRead: (4, 30)
        case .lyingSync, .rot, .lostDisk, .misdirectedWrite, .unreadable, .restoredBackup, .clone: (10, 60)
        case .overload: (30, 120)
        case .join: (5, 60)
        case .weight, .zone: (2, 60)
        case .admit: (2, 30)
        case .leave, .replace, .twoOperators, .twoRemovals: (5, 60)
        case .removeDead, .evict, .turnover: (10, 60)
        }
    }

    /// Whether the rate is a probability for each packet.
    package var isPerPacket: Bool {
        switch self {
        case .packetLoss, .duplication, .replay, .reordering, .delay, .corruption, .lateControl: true
        default: false
        }
    }

    /// Whether it can lose data that was acknowledged as durable.
    var losesData: Bool {
        switch self {
        case .lyingSync, .rot, .lostDisk, .misdirectedWrite, .unreadable, .restoredBackup, .clone, .removeDead: true
        default: false
        }
    }

    /// Whether the node continues to answer as if it still had the lost data. It does not if the whole disk is lost,
    /// because the new node has another identity; and it reports records that are damaged or unreadable.
    var forgets: Bool { losesData && ![.lostDisk, .removeDead, .rot, .unreadable].contains(self) }

    /// Whether members that are running can be removed. Their copies then no longer count, as if a disk was lost. So a
    /// run with such a class has none that ``losesData``.
    var removesRunningMembers: Bool { self == .evict || self == .twoRemovals }

    /// The classes with which an operator moves partitions between running members.
    static let movingPartitions: [FaultKind] = [.join, .leave, .weight, .zone, .replace, .twoOperators, .turnover]

    /// The classes with which a member can lose a partition and regain it: weights or zones change, or a departure is
    /// cancelled.
    static let returningPartitions: [FaultKind] = [.weight, .zone, .leave, .replace, .twoOperators]

    /// One in this many runs can have the class. Those that take hours are rare, and so are those that keep some rules
    /// from being checked, or make many requests fail.
    var rarity: UInt64 {
        switch self {
        case .longPartition, .longPause: 64
        case .turnover: 16
        case .evict, .twoRemovals, .twoOperators, .failedRead: 8
        case .replace, .removeDead: 4
        default: 2
        }
    }

    /// A constant for the random draws of the class, which do not change when other classes are added.
    var seed: UInt64 {
        // FNV-1a.
        rawValue.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x0100_0000_01b3 }
    }
}
