import NIOCore
import RPC
import StateMachines

/// Rejects seeds and members on other machines if the node has a loopback address.
///
/// Such a node could reach its seed, and so become a member and own partitions, but no other member could reach it.
struct LoopbackCheck {
    static let lookupTimeout = Duration.seconds(3)

    /// How the node uses a loopback address, in words, and the flag that changes it.
    private let flaw: (use: String, flag: String)

    /// Creates the check for a node with these IP addresses; `nil` if neither is a loopback address.
    init?(bound: String, advertised: String) {
        if Self.isLoopback(bound) {
            flaw = ("listens on the loopback address \(bound)", "--host")
        } else if Self.isLoopback(advertised) {
            flaw = ("advertises the loopback address \(advertised)", "--advertise")
        } else {
            return nil
        }
    }

    /// Throws if a peer is on another machine. `role` is its noun in the message. A name that does not resolve in time
    /// passes, so call this before each attempt.
    func check(_ peers: [Endpoint], role: String) async throws(StartFailure) {
        let found: [[Endpoint]] = await NameLookups.shared.endpoints(ofEach: peers, within: Self.lookupTimeout)
        for (peer, addresses) in zip(peers, found) where !addresses.allSatisfy(\.isOnThisMachine) {
            throw .configuration(
                "the \(role) \(peer) is on another machine, but this node \(flaw.use), which no other machine can reach; set \(flaw.flag) to an address of this machine in the \(role)'s network"
            )
        }
    }

    static func isLoopback(_ address: String) -> Bool { Endpoint(host: address, port: 0).isLoopback }
}
