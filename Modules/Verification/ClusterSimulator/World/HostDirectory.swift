import Ring
import StateMachines

/// Where the identities and the addresses of a world lead.
struct HostDirectory {
    /// Whether there has ever been a host on a copy of another host's disk.
    var hasClones = false
    /// The host of each identity that ever existed. Used only for lookups, because its order varies.
    var hostOfNode: [NodeID: Int] = [:]
    /// The first record of each identity.
    var enrolled: [NodeID: Member] = [:]
    /// The host at each port. Used only for lookups, because its order varies.
    var hostOfPort: [UInt16: Int] = [:]
    /// The last port that was given to a host that moved.
    var lastPort: UInt16 = 1000
    /// Whether hosts have moved. Then nodes start with current addresses as seeds.
    var hasMoved = false
}
