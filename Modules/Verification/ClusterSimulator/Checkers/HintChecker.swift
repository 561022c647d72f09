import Causality
import Hashing
import Histories
import Ring
import SimulatedNode
import StateMachines
import Storage

/// An event since the last check that affects hints.
enum HintEvent {
    /// A node stored a hint for an owner that has not acknowledged the write with this dot.
    case hinted(host: Int, life: UInt32, owner: NodeID, key: ByteBuffer, token: Token, dot: Dot)
    /// A node adopted this ring.
    case ring(HashRing)
}

/// Checks that a hint is dropped only after its owner has the write that it was stored for. The copy that is delivered
/// may know more writes by then; the owner need not have these.
///
/// A node that some node's ring no longer lists as an owner does not need the write: the copy goes to the current
/// owners. If it becomes an owner again, it gets the write from them.
struct HintChecker {
    /// A hint that must exist until its owner has the write.
    private struct ExpectedHint {
        let host: Int
        var life: UInt32
        let owner: NodeID
        let key: ByteBuffer
        let token: Token
        let dot: Dot
        /// Whether the hint was found on disk.
        var isStored = false
    }

    private var expectedHints: [ExpectedHint] = []
    /// The maximum number of hints that are read for a host and an owner.
    private static let limit = 4096

    /// Checks all expected hints, and for each one that was dropped whether its owner has the write.
    mutating func check(_ world: World, ring: HashRing?, keys: [KeyHistory] = []) -> Violation? {
        for event in world.evidence.hintEvents {
            apply(event)
        }
        guard let ring, !expectedHints.isEmpty else { return nil }
        var open: [ExpectedHint] = []
        var hinted: [Place: Set<ByteBuffer>] = [:]
        for var expected in expectedHints {
            let host = world.hosts[expected.host]
            if host.life != expected.life {
                // A hint that was not on disk is lost with its process.
                guard expected.isStored else { continue }
                expected.life = host.life
            }
            guard let node = host.node, host.failure == nil, !host.isDamaged else {
                open.append(expected)
                continue
            }
            let place = Place(host: expected.host, owner: expected.owner)
            do throws(StorageFailure) {
                if hinted[place] == nil {
                    hinted[place] = try Self.hintedKeys(at: place, node)
                }
                if hinted[place]?.contains(expected.key) ?? false {
                    // While commits are outstanding, this may be an earlier hint for the same key.
                    expected.isStored = expected.isStored || !node.hasUncommitted
                } else if Self.isMarked(expected, at: node, ring) {
                    // If there are too many hints, a mark stands for those of the whole partition.
                    expected.isStored = expected.isStored || !node.hasUncommitted
                } else if !node.hasUncommitted {
                    switch Self.confirm(expected, world, ring) {
                    case .confirmed:
                        world.marks.count(.hintGone)
                        continue
                    case .violated(let violation):
                        if keys.contains(where: { $0.key == expected.key && $0.forgotten.contains(expected.dot) }) {
                            continue
                        }
                        return violation
                    case .unknown: break
                    }
                }
            } catch {
                // The disk fails to read, so it is not known whether the hint was dropped.
            }
            open.append(expected)
        }
        expectedHints = open
        return nil
    }

    private struct Place: Hashable {
        let host: Int
        let owner: NodeID
    }

    private enum Finding {
        case confirmed
        case violated(Violation)
        /// The owner is not running, not a holder yet, or cannot read its copy.
        case unknown
    }

    private mutating func apply(_ event: HintEvent) {
        switch event {
        case .hinted(let host, let life, let owner, let key, let token, let dot):
            // The history does not know which of their writes were reaped.
            guard !AtomicClients.owns(key), !ClosedKeys.contains(key) else { return }
            expectedHints.append(
                ExpectedHint(host: host, life: life, owner: owner, key: key, token: token, dot: dot))
        case .ring(let ring):
            expectedHints.removeAll { !Self.isOwner($0.owner, of: $0.token, by: ring) }
        }
    }

    static func isOwner(_ node: NodeID, of token: Token, by ring: HashRing) -> Bool {
        let replicas = ring.replicas(of: ring.partition(of: token))
        return replicas.prefix(replicas.ownerCount).contains { ring.members[Int($0)].id == node }
    }

    private static func hintedKeys(at place: Place, _ node: SingleThreadedNode) throws(StorageFailure) -> Set<
        ByteBuffer
    > {
        let hints = try node.reader.hints(for: place.owner, from: 0, limit: limit).hints
        // Neither the hint nor its copy can be read at the moment.
        if hints.contains(where: { $0.key.readableBytes == 0 }) { throw .damaged }
        return Set(hints.map(\.key))
    }

    private static func isMarked(_ expected: ExpectedHint, at node: SingleThreadedNode, _ ring: HashRing) -> Bool {
        let partition = ring.partition(of: expected.token)
        return node.dirtyPartitions.contains { $0.recipient == expected.owner && $0.partition == partition }
    }

    private static func confirm(_ expected: ExpectedHint, _ world: World, _ ring: HashRing) -> Finding {
        let replicas = ring.replicas(of: ring.partition(of: expected.token))
        let isHolder = (0..<replicas.count).contains { position in
            position < replicas.ownerCount && replicas.holds(at: position)
                && ring.members[Int(replicas[position])].id == expected.owner
        }
        guard isHolder, let host = world.hosts.first(where: { $0.id == expected.owner && !$0.isClone }),
            let node = host.node, !host.isDamaged
        else { return .unknown }
        do throws(StorageFailure) {
            let context =
                try node.reader.read(token: expected.token.value, key: expected.key)?.context ?? CausalContext()
            guard !context.contains(expected.dot) else { return .confirmed }
            return .violated(
                Violation(
                    .hintsAreConfirmed,
                    "host \(expected.host) dropped a hint for host \(host.index), which had missed \(expected.dot) "
                        + "and still knows only \(context)", key: String(buffer: expected.key)))
        } catch {
            return .unknown
        }
    }
}
