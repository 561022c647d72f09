import Coordinator
import KeyQueries
import NodeControl
import Ring
import RowGroups
import SimulatedNode
import StateMachines

/// An event in the schedule. Large payloads are stored indirectly, because each event is moved many times.
enum WorldEvent {
    case cluster(ClusterEvent)
    case client(ClientEvent)
    /// A fault happens.
    case fault(FaultKind)
    /// A fault ends.
    case remedy(Remedy)
    /// The regular checks are due.
    case check
}

/// An event of a host or of the network, which the world handles itself.
enum ClusterEvent {
    /// An event for a host.
    case host(HostEvent, host: Int32, life: UInt32)
    /// A frame arrives over a connection, unless the connection was lost in the meantime.
    case frame(HostEvent, host: Int32, life: UInt32, link: Int32, version: UInt32)
    /// An old datagram arrives again.
    indirect case replay(NodeEvent, port: UInt16)
    /// A host that was busy continues with the events that wait.
    case wake(host: Int32)
    /// The requesting host of a link checks its connection.
    case notice(link: Int32, version: UInt32)
    /// The requesting host of a link tries to reconnect.
    case connect(link: Int32, version: UInt32)
}

/// An event of a client.
enum ClientEvent {
    /// A client gets a response.
    indirect case reply(operation: Int, KeyResponse)
    /// The clients of a process that has ended notice that their connections are lost.
    case clientsLost(host: Int32, life: UInt32)
    /// A client stops waiting for a response.
    case giveUp(operation: Int)
    /// A client begins its next turn.
    case turn(client: Int)
    /// The client that lists keys begins its next turn.
    case listingTurn
    /// That client gets a response.
    indirect case listed(request: Int, ListResponse)
    /// A consumer of a feed begins a turn, or looks whether its query is overdue.
    case feedTurn(Int, of: Int)
    /// A query is answered.
    indirect case queried(number: Int, QueryAnswer)
    /// A client of groups begins its next turn.
    case groupTurn(client: Int)
    /// A request for a group has ended.
    indirect case groupOutcome(GroupOutcome, request: Int)
}

/// An event for a host, which handles one at a time.
enum HostEvent {
    /// An event for its node.
    indirect case node(NodeEvent)
    /// A client's request arrives.
    indirect case request(KeyRequest, number: Int)
    /// A client's query arrives.
    indirect case query(KeyQuery, number: Int)
    /// An event of a client of groups arrives.
    indirect case group(GroupEvent)
    /// A follower or a promotion asks for a later role.
    case role(ClusterRole)
    /// An operator says what to do about lost data.
    case loss(StoreLoss.Action)
    /// The node's timer is due, unless it was replaced.
    case timer(version: UInt32)
    /// The node commits to its disk.
    case commit
}

/// The end of a fault, or what an operator does about it.
enum Remedy {
    /// Unblocks these directed pairs of hosts.
    case unblock([Int])
    /// Unblocks the datagrams of these directed pairs of hosts.
    case unblockDatagrams([Int])
    /// Resumes the control lanes of these directed pairs of hosts.
    case resumeControl([Int])
    /// Starts a process again after it has ended, unless another one has run on its host since.
    case start(host: Int, life: UInt32)
    /// Makes a slow host fast again.
    case speedUp(host: Int)
    /// Ends all faults of a host's disk.
    case repairDisk(host: Int)
    /// Ends a process whose storage has failed, as an operator would. Like any that ends, it is started again.
    case stopFailed(host: Int, life: UInt32)
    /// Removes a member whose disk was lost, as an operator would.
    case remove(member: NodeID)
    /// Applies a plan that was made earlier, as an operator would.
    indirect case commit(PlanToken, host: Int)
    /// Admits the member on a host, as an operator would.
    case admit(host: Int)
    /// Looks after a member that leaves, as an operator would.
    case supervise(departing: NodeID)
    /// Switches off the machine of a member that has left, unless a new member runs there by then.
    case switchOff(member: NodeID)
    /// Replaces the disk that has unreadable sectors.
    case replaceDisk
    /// Restores a disk from an image.
    case restore(backup: Int)
    /// Ends a clone.
    case endClone(host: Int)
}
