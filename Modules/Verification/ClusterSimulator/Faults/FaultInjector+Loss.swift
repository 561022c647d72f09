import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

/// Faults that lose data which the lossy disk had reported as durable. Together they count as the loss of one disk.
extension FaultInjector {
    /// Injects one of these faults.
    mutating func loseData(_ kind: FaultKind, in world: World) {
        let host = world.hosts[lossyHost]
        guard host.node != nil, world.running.count > 2, !world.hosts.contains(where: { $0.isClone && !$0.isGone })
        else { return }
        // The disk has no copy that counts, however often it is damaged.
        hasLostDisk = true
        hasLapse = hasLapse || kind.forgets
        hasLostCopies = hasLostCopies || kind != .rot
        host.isDamaged = true
        switch kind {
        case .lyingSync:
            world.marks.count(.lyingSync)
            world.report("the disk of host \(host.index) reports syncs that it does not do")
            host.diskFaults.change { $0.isLying = true }
            host.isCrashPowerCut = true
            host.effectsUntilCrash = 50 + Int(generator.below(500))
        case .rot:
            world.marks.count(.rot)
            world.report("bits flip on the disk of host \(host.index)")
            rot(host)
        case .unreadable:
            // More of them would leave too little of such a small store.
            guard !hasUnreadableSectors, !isLossyDiskReplaced else { return }
            hasUnreadableSectors = true
            world.marks.count(.unreadableRange)
            makeUnreadable(host, in: world)
        case .misdirectedWrite:
            world.marks.count(.misdirectedWrite)
            let distance = Int(draw(1...64 << 10)) * (generator.chance(1, in: 2) ? 1 : -1)
            world.report("a write to the disk of host \(host.index) is misdirected by \(distance) bytes")
            host.diskFaults.change { $0.misdirection = distance }
        default:
            guard !isLossyDiskReplaced else { return }
            isLossyDiskReplaced = true
            world.end(host, by: .powerCut)
            replaceDisk(of: host, in: world)
        }
    }

    private mutating func rot(_ host: SimulatedHost) {
        for _ in 0..<(1 + generator.below(8)) {
            guard let (path, byteCount) = anyFile(of: host) else { continue }
            let offset = Int(generator.below(UInt64(byteCount)))
            host.fileSystem.flipBits(UInt8(1 << generator.below(8)), in: path, at: offset)
        }
    }

    /// Makes up to 32 sectors of a file unreadable.
    private mutating func makeUnreadable(_ host: SimulatedHost, in world: World) {
        guard let (path, byteCount) = anyFile(of: host) else { return }
        let sector = 512
        let offset = Int(generator.below(UInt64(byteCount))) / sector * sector
        let range = offset..<min(byteCount, offset + Int(draw(1...32)) * sector)
        world.report("\(range.count) bytes of \(path) on host \(host.index) become unreadable")
        host.fileSystem.setUnreadable(range, in: path)
        // A running node saves what is left of a segment, and the other owners restore the rest.
        guard !path.hasSuffix(".log") || generator.chance(1, in: 4) else { return }
        giveUpDisk(of: host, in: world)
    }

    /// Gives up the disk with unreadable sectors if its node says that it has to be replaced: a start could not read
    /// the log, or a revalidation or a handover waits for a record.
    mutating func superviseBadDisk(in world: World) {
        guard hasUnreadableSectors, !isBadDiskGivenUp, !isLossyDiskReplaced, let node = world.hosts[lossyHost].node,
            !node.reader.isComplete || node.reader.isSuspended && node.reader.damagedRecords > 0
                || node.damage == .stranded
        else { return }
        giveUpDisk(of: world.hosts[lossyHost], in: world)
    }

    /// Restarts the nodes that could not read their logs, as their status asks for, once the faults are over.
    func restartUnreadStores(in world: World) {
        guard isOver else { return }
        for host in world.hosts where host.node?.damage == .unread && host.failure == nil {
            world.end(host, by: .kill)
        }
    }

    /// Restarts the lossy node with `--accept-loss` if its status asks for that, and returns whether it does.
    ///
    /// One damaged disk needs that only for a partition with fewer holders than owners: after a removal, or after two
    /// holders on different sides of a network partition have each relinquished it in favour of the other.
    mutating func acceptLoss(in world: World) -> Bool {
        let host = world.hosts[lossyHost]
        guard let node = host.node, node.damage == .lost, let own = node.exchange.membership[node.id],
            own.holdings.map({ node.view.ring.replicas(of: $0) }).contains(where: { $0.holderCount < $0.ownerCount })
        else { return false }
        world.report("an operator restarts host \(host.index) with --accept-loss")
        (host.acceptsLoss, hasLapse) = (true, true)
        world.end(host, by: .kill)
        return true
    }

    /// Has an operator replace the disk with unreadable sectors. It counts as failed from now on.
    private mutating func giveUpDisk(of host: SimulatedHost, in world: World) {
        isBadDiskGivenUp = true
        host.failure = .inputOutput(code: FileSystemFault.inputOutputCode, "unreadable sectors")
        world.after(isOver ? Self.second : draw(Self.second...20 * Self.second), .remedy(.replaceDisk))
    }

    /// Returns a random file of the host's store that is not empty, and its size.
    private mutating func anyFile(of host: SimulatedHost) -> (path: String, byteCount: Int)? {
        let directory = SimulatedHost.directory + "/store"
        guard let names = try? host.fileSystem.list(directory), !names.isEmpty else { return nil }
        let path = directory + "/" + names[Int(generator.below(UInt64(names.count)))]
        guard let bytes = host.fileSystem.contents(of: path), bytes.readableBytes > 0 else { return nil }
        return (path, bytes.readableBytes)
    }

    /// Replaces the disk that has unreadable sectors, as an operator would.
    mutating func replaceBadDisk(in world: World) {
        guard !isLossyDiskReplaced, !world.hosts[lossyHost].isGone else { return }
        guard world.running.count > 2, !world.hosts.contains(where: { $0.isClone && !$0.isGone }) else {
            world.after(Self.second, .remedy(.replaceDisk))
            return
        }
        isLossyDiskReplaced = true
        world.end(world.hosts[lossyHost], by: .powerCut)
        replaceDisk(of: world.hosts[lossyHost], in: world)
    }

    /// Replaces a host's disk with an empty one. The host joins as a new member. That one takes the place of the old
    /// one, or an operator removes the old one later.
    mutating func replaceDisk(of host: SimulatedHost, in world: World) {
        // Get the invitation first: a node that notices the loss below may end because of it.
        guard let invitation = world.running.first.flatMap(world.invitation) else {
            world.after(Self.second, .remedy(.start(host: host.index, life: host.life)))
            return
        }
        world.marks.count(.lostDisk)
        world.report("the disk of host \(host.index) is replaced")
        hasLostDisk = true
        hasLostCopies = true
        let lost = host.id
        let takesItsPlace = generator.chance(1, in: 2)
        host.diskFaults.endAll()
        host.replaceDisk(id: NodeID(from: &world.generator))
        world.connections.replaceIdentity(lost, at: host)
        do throws(StorageFailure) {
            try world.createNode(
                on: host, joining: invitation, replacing: takesItsPlace ? (id: lost, isAlive: false) : nil)
        } catch {
            host.failure = error
        }
        removals.append(lost)
        isLossyDiskReplaced = true
        let patience = isOver ? Self.second : draw(Self.second...60 * Self.second)
        world.after(patience, .remedy(.remove(member: lost)))
    }
}
