import SimulatedNode

/// The times from which the rules allow for lost data, in nanoseconds. The page of `Histories` defines both kinds.
struct LossTimes {
    /// When the first loss happened (``FaultInjector/hasLostCopies``). Some rules are not checked after it.
    private(set) var firstLoss = Int64.max
    /// When the first lapse happened (``FaultInjector/hasLapse``). Further rules are not checked after it.
    private(set) var firstLapse = Int64.max

    /// Notes what the faults have caused. Call it after each event.
    mutating func noteFaults(of injector: FaultInjector, at now: Int64) {
        if injector.hasLostCopies { firstLoss = min(firstLoss, now) }
        if injector.hasLapse { noteLapse(at: now) }
    }

    /// Notes whether damage may have brought an older copy back. Call it before a response is judged.
    mutating func noteOlderCopies(in world: World, after injector: FaultInjector) {
        guard firstLapse == .max, injector.disksLost > 0, world.hosts.contains(where: \.mayServeOlderCopies) else {
            return
        }
        (firstLoss, firstLapse) = (min(firstLoss, world.now), world.now)
    }

    /// Notes that a node has forgotten durable data, as when it quarantines a sound copy.
    mutating func noteLapse(at now: Int64) {
        firstLapse = min(firstLapse, now)
    }
}

extension SimulatedHost {
    /// Whether damage may have left an older version of a key here: the one that a lost record had replaced, or the
    /// copy from which a damaged record was rebuilt.
    fileprivate var mayServeOlderCopies: Bool { isDamaged && hasLackedRecords || node?.rebuiltCopies ?? 0 > 0 }
}
