import Storage
import Synchronization
import WireFormat

/// Keeps nodes that cannot read registers or groups away from a cluster that has some.
///
/// It rejects connections in both directions. So such a node cannot join, and a member that was downgraded counts as
/// down. Otherwise it would coordinate requests for keys whose copies it cannot read.
final class ReleaseGuard: Sendable {
    /// Both nodes log it, and the other one shows it as it is.
    private static let reason =
        "the cluster has used atomic operations, whose data an earlier release cannot read: upgrade the node that runs it"
    private static let reasonOfGroups: String =
        "the cluster has used groups, whose data an earlier release cannot place: upgrade the node that runs it"

    private let store: ObjectReader
    private let othersHaveRegisters = Atomic(false)
    private let othersHaveGroups: Atomic<Bool> = Atomic(false)

    init(of store: ObjectReader) {
        self.store = store
    }

    /// Whether this store or that of another member is known to have had a register.
    var knowsOfRegisters: Bool { store.hasRegisters || othersHaveRegisters.load(ordering: .acquiring) }

    /// Notes that the store of another member has had a register.
    func noteRegisters() {
        othersHaveRegisters.store(true, ordering: .releasing)
    }

    /// Notes that the store of another member has had an object of a group.
    func noteGroups() {
        othersHaveGroups.store(true, ordering: .releasing)
    }

    /// Returns why a node with these features is rejected, or `nil` to admit it.
    func refusal(ofNodeWith features: ProtocolFeatures) -> HandshakeRefusal? {
        if !features.contains(.groups), store.hasGroups || othersHaveGroups.load(ordering: .acquiring) {
            return .other(Self.reasonOfGroups)
        }
        return features.contains(.registers) || !knowsOfRegisters ? nil : .other(Self.reason)
    }
}
