import Causality
import Hashing
import Histories
import Ring
import SimulatedNode
import StateMachines
import Storage

/// Checks that every owner in a cluster at rest has each acknowledged write of a key, before any read could repair it.
///
/// A coordinator sends a write to all owners and stores a hint for each one that does not acknowledge it, and fallbacks
/// hand off what they have stored. So an owner can miss a write only if the coordinator stopped in between; read repair
/// then fixes it. The rule does not hold if partitions move: a coordinator that is not an owner leaves no
/// hints, and a node may become an owner after the write.
struct DeliveryChecker {
    private let key: KeyHistory
    private let world: World
    private let ring: HashRing

    init(of key: KeyHistory, in world: World, _ ring: HashRing) {
        self.key = key
        self.world = world
        self.ring = ring
    }

    func check() -> Violation? {
        let expected = key.writes.indices.filter { mustBeDelivered(key.writes[$0]) }
        guard !expected.isEmpty else { return nil }
        let token = key.token
        for owner in ring.ownerIDs(of: ring.partition(of: token)) {
            guard let host = world.hosts.first(where: { $0.id == owner }), let node = host.node, host.failure == nil
            else { continue }
            do throws(StorageFailure) {
                let context = key.knowledge(
                    try node.reader.read(token: token.value, key: key.key)?.context ?? CausalContext())
                for number in expected where !(key.writes[number].dot.map { context.contains($0) } ?? true) {
                    return Violation(
                        .ownersAreTold,
                        "write \(number) was acknowledged and its coordinator has been running since, but host "
                            + "\(host.index), an owner, knows only \(context)", key: key.name)
                }
            } catch {
                continue
            }
        }
        return nil
    }

    /// Whether the coordinator of an acknowledged write has been running since then without a disk failure.
    private func mustBeDelivered(_ write: Write) -> Bool {
        guard write.outcome == .done, let dot = write.dot,
            let host = world.hosts.first(where: { $0.id == dot.actor.node })
        else { return false }
        return host.node != nil && host.failure == nil && host.started <= write.began
    }
}
