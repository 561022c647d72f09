import Causality
import Coordinator
import Hashing
import Histories
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage

/// Checks that the nodes have the acknowledged writes of a key.
struct CopyChecker {
    /// What is known about a host's copy of a key.
    enum Copy {
        /// The host is down, or its disk fails or is damaged. It counts as having everything.
        case unknown
        /// The context of the copy; empty if the host has none.
        case knows(CausalContext)

        func mayHave(_ dot: Dot) -> Bool {
            switch self {
            case .unknown: true
            case .knows(let context): context.contains(dot)
            }
        }
    }

    let world: World
    let disksLost: Int
    let key: KeyHistory
    /// The copy of each host, read once for all checks.
    private let copies: [Copy]
    /// For each host, the dots of the values whose bytes it has dropped.
    private let shrunken: [[Dot]]

    init(of key: KeyHistory, in world: World, disksLost: Int) {
        self.world = world
        self.disksLost = disksLost
        self.key = key
        let token = key.token.value
        let mayShrink = key.writes.contains { $0.timeToLive > 0 }
        let found = world.hosts.map { Self.copy(of: key.key, token, mayShrink: mayShrink, at: $0) }
        copies = found.map {
            if case .knows(let context) = $0.copy { .knows(key.knowledge(context)) } else { .unknown }
        }
        shrunken = found.map(\.shrunken)
    }

    private static func copy(
        of key: ByteBuffer, _ token: UInt64, mayShrink: Bool, at host: SimulatedHost
    ) -> (copy: Copy, shrunken: [Dot]) {
        guard !host.isGone else { return (.knows(CausalContext()), []) }
        guard let node = host.node, !host.isDamaged, host.failure == nil else { return (.unknown, []) }
        do throws(StorageFailure) {
            guard mayShrink else {
                return (.knows(try node.reader.context(token: token, key: key) ?? CausalContext()), [])
            }
            let object = try node.reader.intact(token: token, key: key) ?? Object()
            return (.knows(object.context), object.siblings.filter(\.isShrunken).map(\.dot))
        } catch {
            return (.unknown, [])
        }
    }

    /// Checks that no host dropped the bytes of a value before it expired, whatever the host's clock shows.
    func checkShrunken() -> Violation? {
        for (host, dots) in shrunken.enumerated() {
            for dot in dots {
                guard let number = key.writeOfDot[dot] else { continue }
                if let violation = ExpiryChecker().checkShrunken(number, of: key, host: host, at: world.now) {
                    return violation
                }
            }
        }
        return nil
    }

    /// Checks that a write is on W disks, less those that were lost: as a sibling, or in the context of a later write.
    func check(_ number: Int) -> Violation? {
        guard let dot = key.writes[number].dot else { return nil }
        let members = world.evidence.changes.fewestMembers ?? world.hosts.count { !$0.isClone }
        // Forced removals on both sides of a partition can together leave fewer members than either plan has shown.
        let wanted = min(
            min(key.writes[number].copies, members) - disksLost, world.lastMergedRing?.members.count ?? .max)
        let found = copies.count { $0.mayHave(dot) }
        guard found < wanted else { return nil }
        return Violation(
            .enoughCopies,
            "write \(number) (\(dot)) was acknowledged by \(key.writes[number].copies) nodes, but only \(found) have "
                + "it on disk",
            key: key.name, writes: [number])
    }

    /// Checks that any read asks at least one holder of the partition that knows a strict write.
    func checkHolders(of number: Int, in ring: HashRing?) -> Violation? {
        guard disksLost == 0, key.writes[number].isStrict, let dot = key.writes[number].dot, let ring else {
            return nil
        }
        let replicas = ring.replicas(of: ring.partition(of: key.token))
        var (lacking, owners, holders): ([Int], Int, Int) = ([], 0, 0)
        for position in 0..<replicas.count {
            let id = ring.members[Int(replicas[position])].id
            let host: SimulatedHost? = world.hosts.first { $0.id == id }
            // A local read asks only the replicas of its site.
            guard host.map(world.isHome) ?? true else { continue }
            if position < replicas.ownerCount { owners += 1 }
            guard replicas.holds(at: position) else { continue }
            holders += 1
            if let host, !copies[host.index].mayHave(dot) { lacking.append(host.index) }
        }
        // If there are more holders than owners, a read asks as many more.
        let asked = QuorumSize.quorum.resolved(owners: owners) + max(holders - owners, 0)
        guard lacking.count >= asked else { return nil }
        return Violation(
            .holdersMeet,
            "strict write \(number) (\(dot)) was acknowledged, but the holders \(lacking) do not know it",
            key: key.name, writes: [number])
    }
}

extension CopyChecker {
    /// Checks that each owner that became a holder after a strict write has that write: it has merged the copies of
    /// earlier holders. Owners and holders that the write's coordinator knew are not checked here.
    func checkNewHolders(of number: Int, in ring: HashRing?) -> Violation? {
        let write = key.writes[number]
        guard disksLost == 0, write.isStrict, !write.replicas.isEmpty, let dot = write.dot, let ring else { return nil }
        let replicas = ring.replicas(of: ring.partition(of: key.token))
        for position in 0..<replicas.ownerCount where replicas.holds(at: position) {
            let id = ring.members[Int(replicas[position])].id
            guard !write.replicas.contains(id), let host = world.hosts.first(where: { $0.id == id }) else { continue }
            if world.isHome(host), !copies[host.index].mayHave(dot) {
                return Violation(
                    .newHoldersHaveAll,
                    "strict write \(number) (\(dot)) was acknowledged before host \(host.index) became a holder, but "
                        + "that host does not know it", key: key.name, writes: [number])
            }
        }
        return nil
    }
}

extension World {
    /// Returns the ring of the node that issued a dot, or `nil` if that node is not running.
    func ring(ofMakerOf dot: Dot) -> HashRing? {
        hosts.first { $0.id == dot.actor.node && !$0.isClone }?.node?.view.ring
    }

    /// The ring for the merged memberships of all nodes.
    var mergedRing: HashRing? {
        guard let merged = mergedMembership else { return nil }
        if lastMergedRing?.epoch != merged.epoch {
            let known = hosts.lazy.compactMap { $0.node?.view.ring }.first { $0.epoch == merged.epoch }
            lastMergedRing = known ?? HashRing(merged, configuration: ring, after: lastMergedRing)
        }
        return lastMergedRing
    }
}
