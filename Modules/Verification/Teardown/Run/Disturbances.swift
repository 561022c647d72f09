/// When the way from the clients to a node, or the node itself, was disturbed, so that its responses may be late.
struct Disturbances {
    private struct Fault: Hashable {
        var kind: FaultKind
        var number: Int
    }

    /// The hosts of each fault that disturbs only those.
    private let hosts: [Fault: [Int]]
    private var active: Set<Fault> = []
    /// When the last disturbance of each host ended, in nanoseconds, and the last one of all hosts.
    private var lastEnds: [Int: Int64] = [:]
    private var lastCommonEnd: Int64?

    /// After a disturbance, connections need this long until they notice and are replaced, in nanoseconds.
    private static let aftermath: Int64 = 15_000_000_000

    /// What a fault disturbs if no process ends.
    private enum Reach {
        case nothing, itsHosts, everything
    }

    /// Creates the state before the first fault of a plan.
    init(_ plan: [PlannedFault]) {
        hosts = Dictionary(
            plan.filter { Self.reach(of: $0.kind) == .itsHosts }
                .map { (Fault(kind: $0.kind, number: $0.number), $0.hosts) }, uniquingKeysWith: { $0 + $1 })
    }

    private static func reach(of kind: FaultKind) -> Reach {
        switch kind {
        // A node stands still while its directory is copied.
        case .pause, .fewDescriptors, .restoredBackup, .clone: .itsHosts
        case .partition, .resets, .loss, .duplication, .delay: .everything
        case .kill, .killAll, .stop, .unreadOutput, .blockedDatagrams, .clock, .fullDisk, .rot, .replaceDisk, .move,
            .join, .leave:
            .nothing
        }
    }

    /// Notes the beginning or the end of a fault.
    mutating func note(_ kind: FaultKind, _ number: Int, isBegin: Bool, at time: Int64) {
        guard Self.reach(of: kind) != .nothing else { return }
        let fault = Fault(kind: kind, number: number)
        if isBegin {
            active.insert(fault)
        } else {
            active.remove(fault)
        }
        // Also at the beginning: a fault that is over at once may have no end of its own.
        noteEnd(of: fault, at: time)
    }

    /// Ends all faults.
    mutating func endAll(at time: Int64) {
        for fault in active {
            noteEnd(of: fault, at: time)
        }
        active = []
    }

    /// Whether nothing has disturbed a host from `begin` until now.
    func isCalm(_ host: Int, since begin: Int64) -> Bool {
        let isDisturbed = active.contains { hosts[$0]?.contains(host) ?? true }
        let lastEnd = [lastEnds[host], lastCommonEnd].compactMap(\.self).max()
        return !isDisturbed && lastEnd.map { begin > $0 + Self.aftermath } ?? true
    }

    private mutating func noteEnd(of fault: Fault, at time: Int64) {
        guard let concerned = hosts[fault] else {
            lastCommonEnd = time
            return
        }
        for host in concerned {
            lastEnds[host] = time
        }
    }
}
