import Causality
import Gossip
import Hashing
import Histories
import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage

/// Checks the state of a whole cluster, seen from outside.
struct ClusterChecker {
    let world: World
    /// The number of keys, which limits the number of hints.
    var keyLimit = Int.max

    private var nodes: [SingleThreadedNode] { world.hosts.compactMap(\.node) }

    /// Whether every host is running, and all nodes have the same membership and see each other as up and reachable.
    /// Those that wait for an operator may go on waiting.
    var membersAgree: Bool {
        let nodes = nodes
        guard let first = nodes.first, nodes.count == world.hosts.count(where: { !$0.isGone }) else { return false }
        let epoch = first.exchange.membership.epoch
        return nodes.allSatisfy { node in
            let membership = node.exchange.membership
            return membership.epoch == epoch && [.up, .waiting].contains(membership[node.id]?.effectiveState)
                && nodes.allSatisfy { node.view.isReachable($0.id) }
                && membership.records.allSatisfy { record in
                    !record.effectiveState.isInRing || nodes.contains { $0.id == record.id }
                }
        }
    }

    /// Whether the gossip of each node considers all others alive: calls alone may have made them reachable again.
    var isAliveInGossip: Bool {
        nodes.allSatisfy { node in
            nodes.allSatisfy { $0 === node || node.gossipStatus(of: $0.id) == .alive }
        }
    }

    /// Whether the members agree, every owner is a holder, no other node has copies, and no work is left. Damaged
    /// disks may keep strays.
    var isAtRest: Bool {
        guard membersAgree, let ring = nodes.first?.view.ring else { return false }
        let isIdle = world.hosts.allSatisfy { host in
            host.isGone || host.isDamaged || host.node.map { $0.workCount == 0 && $0.reader.hintCount == 0 } ?? false
        }
        let strayLimit = world.hosts.count { $0.isDamaged }
        return isIdle
            && ring.partitions.allSatisfy { partition in
                let replicas = ring.replicas(of: partition)
                return replicas.holderCount >= replicas.ownerCount
                    && replicas.count <= replicas.ownerCount + strayLimit
            }
    }

    /// Checks that what a node knows about the members only grows while it runs, and that it obeys the operators.
    func checkMembership() -> Violation? {
        for host in world.hosts {
            guard let node = host.node else { continue }
            let measure = node.exchange.membership.epoch.measure
            if let known = host.membershipMeasure, known.life == host.life, measure < known.measure {
                return Violation(
                    .membershipGrows,
                    "the measure of host \(host.index)'s membership fell from \(known.measure) to \(measure)")
            }
            host.membershipMeasure = (host.life, measure)
            if let violation = checkOperators(at: host, node) {
                return violation
            }
        }
        return nil
    }

    /// Checks that a node gives nothing to members that wait, and does not forget that a member should leave.
    private func checkOperators(at host: SimulatedHost, _ node: SingleThreadedNode) -> Violation? {
        let ring = node.view.ring
        for other in world.hosts where other.isWaiting {
            guard let index = ring.index(of: other.id), ring.ownedCount(of: index) > 0 else { continue }
            return Violation(
                .operatorsDecide, "host \(other.index) waits to be admitted, but owns partitions for host \(host.index)"
            )
        }
        let known = host.departing.life == host.life ? host.departing.members : []
        var departing: Set<NodeID> = []
        for record in node.exchange.membership.records {
            if record.directive.kind != .none {
                departing.insert(record.id)
            } else if known.contains(record.id), !world.evidence.mayStay.contains(record.id) {
                return Violation(
                    .operatorsDecide, "host \(host.index) has forgotten that \(record.name) should leave")
            }
        }
        host.departing = (host.life, departing)
        return nil
    }

    /// Checks that work and hints are bounded, and that the membership grows.
    func checkBounds() -> Violation? {
        if let violation = checkMembership() {
            return violation
        }
        for host in world.hosts {
            guard let node = host.node else { continue }
            if node.reader.hintCount > 0 {
                world.marks.count(.hinted)
            }
            // Members that are gone still get hints until their partitions have other owners.
            if keyLimit < .max, node.reader.hintCount > keyLimit * (world.hosts.count + 2) {
                return Violation(.bounded, "host \(host.index) has \(node.reader.hintCount) hints")
            }
            // Each client waits for one request, which causes a few dozen pieces of work at most.
            if node.workCount > 20_000 {
                return Violation(.bounded, "host \(host.index) has \(node.workCount) pieces of work")
            }
        }
        return nil
    }

    /// Checks that no incarnation falls, and that no node has seen a higher one than the member itself. This does not
    /// hold after a disk has gone back in time.
    func checkIncarnations() -> Violation? {
        for host in world.hosts {
            guard let node = host.node, let own = node.incarnation(of: host.id) else { continue }
            if let known = host.incarnation, known.id == host.id, own < known.number {
                return Violation(
                    .incarnationsGrow, "the incarnation of host \(host.index) fell from \(known.number) to \(own)")
            }
            host.incarnation = (host.id, own)
            for other in world.hosts where other.index != host.index {
                if let heard = other.node?.incarnation(of: host.id), heard > own {
                    return Violation(
                        .incarnationsGrow,
                        "host \(other.index) has seen incarnation \(heard) of host \(host.index), which is at \(own)"
                    )
                }
            }
        }
        return nil
    }

    /// Checks the copies in a cluster at rest: all owners of a partition have the same ones, and no other node has any.
    func checkCopies() -> Violation? {
        guard let first = nodes.first else { return nil }
        let ring = first.view.ring
        for node in nodes where node.view.ring.epoch == ring.epoch {
            for partition in ring.partitions
            where node.view.ring.ownerIDs(of: partition) != ring.ownerIDs(of: partition) {
                return Violation(
                    .samePlacement, "nodes with the same membership place \(partition) on different owners")
            }
        }
        let zones = Set(ring.members.lazy.filter { $0.effectiveState.isPlaced }.map(\.effectiveZone)).count
        for partition in ring.partitions {
            let owners = ring.ownerIDs(of: partition)
            let theirs = Set(ring.members.lazy.filter { owners.contains($0.id) }.map(\.effectiveZone)).count
            guard theirs == min(zones, owners.count) else {
                return Violation(.zonesDistinct, "the \(owners.count) owners of \(partition) are in \(theirs) zones")
            }
            var expected: (host: Int, entries: [ObjectReader.Entry])?
            for host in world.hosts {
                guard let node = host.node else { continue }
                let entries: [ObjectReader.Entry]
                do {
                    entries = try Self.entries(of: node.reader, in: ring.tokens(of: partition))
                } catch {
                    return Violation(.ownersAlike, "host \(host.index) cannot read \(partition): \(error)")
                }
                guard owners.contains(host.id) else {
                    if let stray = entries.first, !host.isDamaged {
                        return Violation(
                            .ownersAlike, "host \(host.index) has a copy in \(partition), which it does not own",
                            key: String(buffer: stray.key))
                    }
                    continue
                }
                if let expected, let key = Self.difference(expected.entries, entries) {
                    return Violation(
                        .ownersAlike, "hosts \(expected.host) and \(host.index) have different copies", key: key)
                }
                expected = (host.index, entries)
            }
        }
        return nil
    }

    /// Returns the key of the first entry that differs, or that only one side has.
    private static func difference(_ left: [ObjectReader.Entry], _ right: [ObjectReader.Entry]) -> String? {
        for (mine, theirs) in zip(left, right) where mine != theirs && !hasShrunk(mine, theirs) {
            return String(buffer: mine.key)
        }
        guard left.count != right.count else { return nil }
        let longer = left.count > right.count ? left : right
        return String(buffer: longer[min(left.count, right.count)].key)
    }

    /// Whether two copies differ only in the bytes of expired values, which one of them has dropped.
    private static func hasShrunk(_ left: ObjectReader.Entry, _ right: ObjectReader.Entry) -> Bool {
        var (mine, theirs) = (left, right)
        mine.object.merge(right.object)
        theirs.object.merge(left.object)
        return mine == theirs
    }

    private static func entries(
        of reader: ObjectReader, in tokens: ClosedRange<UInt64>
    ) throws(StorageFailure) -> [ObjectReader.Entry] {
        var result: [ObjectReader.Entry] = []
        var from: UInt64? = tokens.lowerBound
        while let first = from {
            let page = reader.page(tokens: first...tokens.upperBound, limit: 1024)
            result += try reader.objects(of: page.entries).compactMap { $0 }
            from = page.next
        }
        // Entries with equal tokens come in any order.
        return result.sorted { ($0.token, $0.hash) < ($1.token, $1.hash) }
    }
}
