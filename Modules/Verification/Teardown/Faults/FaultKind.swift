/// A class of faults that a run can inject.
public enum FaultKind: String, CaseIterable, Sendable {
    // MARK: Processes

    /// SIGKILL to some nodes, which start again up to 10 s later.
    case kill
    /// SIGKILL to all nodes at once.
    case killAll
    /// SIGTERM to some nodes, which start again up to 10 s later.
    case stop
    /// SIGSTOP for 0.1 s to 60 s. In a system that is meant to survive ``fullDisk``, sometimes only the disk hangs.
    case pause
    /// A node runs with a low limit of open files, and more clients connect than it allows.
    case fewDescriptors
    /// Nobody reads the standard output and error of a node.
    case unreadOutput

    // MARK: Network

    /// Packets, or only TCP segments, are blocked between two groups of nodes, in one or both directions.
    case partition
    /// UDP is blocked.
    case blockedDatagrams
    /// TCP connections are reset, and refused.
    case resets
    /// Packets are lost.
    case loss
    /// Packets arrive twice.
    case duplication
    /// Packets are up to 2 s late.
    case delay

    // MARK: Clocks

    /// The wall clock of a host jumps by 1 s to a day, while its node runs.
    case clock

    // MARK: Disks

    /// The disk of a host has little free space or none.
    case fullDisk
    /// Bits flip in the files of a node that was killed.
    case rot
    /// The directory of a node goes back in time.
    case restoredBackup
    /// A copy of a node runs next to it.
    case clone
    /// The disk of a node that was killed is replaced by an empty one, and a new node takes its place on the same host.
    case replaceDisk

    // MARK: Members

    /// Hosts get new addresses, or swap theirs.
    case move
    /// A node joins the cluster.
    case join
    /// A member hands over its data and leaves, and then its process ends.
    case leave
}
