import Causality
import Coordinator
import Hashing
import Histories
import Ring
import SimulatedNode
import StateMachines
import Storage

/// Checks that values stay deleted after their tombstones were reaped.
struct ReapChecker {
    /// The first removal of a tombstone.
    private struct Reaping {
        let tombstone: Object
        let generation: ReapGeneration
        let time: Int64

        /// Returns the dot of a value in `object` that the tombstone had replaced.
        func revived(in object: Object) -> Dot? {
            object.siblings.first { sibling in
                sibling.content != .tombstone && !sibling.isShrunken && tombstone.context.contains(sibling.dot)
                    && !tombstone.siblings.contains { $0.dot == sibling.dot }
            }?.dot
        }
    }

    /// By the index of the key. Only looked up, never iterated.
    private var reapings: [Int: [Reaping]] = [:]

    /// Checks a copy that a host is about to reap, and that no host has what it covers.
    mutating func checkReaping(
        of object: Object, _ index: Int, _ key: KeyHistory, at host: SimulatedHost, in world: World
    ) -> Violation? {
        guard object.isDeleted(at: UInt64(World.firstWall + world.now / 1_000_000 + ClusterClock.tolerance)) else {
            return Violation(.onlyTombstonesAreReaped, "host \(host.index) reaps a value", key: key.name)
        }
        guard reapings[index]?.last?.tombstone != object, let generation = host.node?.reader.generation else {
            return nil
        }
        if object.siblings.contains(where: { $0.expiry != 0 }) { world.marks.count(.expiredValueReaped) }
        world.trace.printer?("\(world.instant) host \(host.index) reaps \(key.name) in generation \(generation.number)")
        reapings[index, default: []].append(Reaping(tombstone: object, generation: generation, time: world.now))
        return checkCopies(of: index, key, in: world)
    }

    /// Checks the copies of a key at all hosts, except those whose generation or suspension keeps them from spreading.
    func checkCopies(of index: Int, _ key: KeyHistory, in world: World) -> Violation? {
        guard let reapings = reapings[index] else { return nil }
        for host in world.hosts {
            guard let reader = host.node?.reader, !reader.isSuspended,
                let copy = try? reader.intact(token: key.token.value, key: key.key)
            else { continue }
            for reaping in reapings where reader.generation.advanced(by: 1) >= reaping.generation {
                if let dot = reaping.revived(in: copy) {
                    return Self.violation("host \(host.index) has", dot, reaping, key)
                }
            }
        }
        return nil
    }

    /// Checks the object that a read has found.
    func check(_ object: Object, readBy operation: Operation, _ key: KeyHistory) -> Violation? {
        for reaping in reapings[operation.key] ?? [] where reaping.time < operation.began {
            if let dot = reaping.revived(in: object) {
                return Self.violation("a read at host \(operation.node) shows", dot, reaping, key)
            }
        }
        return nil
    }

    private static func violation(_ finding: String, _ dot: Dot, _ reaping: Reaping, _ key: KeyHistory) -> Violation {
        Violation(
            .reapedStaysGone,
            "\(finding) \(dot), whose tombstone was reaped at \(Instant(nanoseconds: reaping.time))", key: key.name,
            writes: key.writeOfDot[dot].map { [$0] } ?? [])
    }
}
