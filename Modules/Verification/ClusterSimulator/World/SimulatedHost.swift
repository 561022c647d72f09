import Gossip
import Ring
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

/// A simulated machine: a disk, clocks, a processor, and a node while its process runs.
final class SimulatedHost {
    static let directory = "data"

    let index: Int
    var address: GossipAddress
    let diskFaults: DiskFaults
    /// The identity on the disk. A replacement disk has another one.
    var id: NodeID
    /// Whether it runs on a copy of another host's disk, and so with that host's identity.
    var isClone = false
    /// What it announces from its next start on, if not the version of this build.
    var softwareVersion: String?
    /// Whether its node joined to wait for an operator, and no operator has admitted it yet.
    var isWaiting = false
    /// The number of its zone, if that does not follow from its index.
    var zone: Int?
    /// The weight with which its node joins.
    var weight = Member.standardWeight
    /// Whether it will never start again.
    var isGone = false
    var fileSystem = VirtualFileSystem()
    var node: SingleThreadedNode?
    /// The number of processes that have ended here. Events for an earlier process are dropped.
    var life: UInt32 = 0
    /// When the last process started, in nanoseconds.
    var started: Int64 = 0
    /// The seeds of that process.
    var seeds: [GossipAddress] = []
    /// When the last process ended, in nanoseconds.
    var ended: Int64 = 0

    /// When the timer in the schedule is due, and the version that identifies it.
    var timer = Int64.max
    var timerVersion: UInt32 = 0

    /// When the processor is free again, and the events that wait for it.
    var busyUntil: Int64 = 0
    var backlog: [HostEvent] = []
    var backlogStart = 0
    var isWakeScheduled = false
    /// When the host was last found busy.
    var lastBusy: Int64 = -1
    /// Nanoseconds of processor time for each event; 0 unless the host is slow.
    var eventCost: Int64 = 0

    /// The limits of its processor and its disk; `nil` if load does not slow them.
    var machine: LimitedMachine?
    var isCommitting = false
    /// When the last task in each of the node's queues ends.
    var queues: [NodeTask.Queue: Int64] = [:]
    /// How many times as long as on a healthy disk a commit takes.
    var commitFactor: Int64 = 1
    /// The length of generations from its next start on, if that differs from the other hosts.
    var generationTime: Duration?
    /// In place of the world's number.
    var indexedDropCount: Int?
    /// Its `--evict-after` from its next start on, as a multiple of the cluster's; 0 for never.
    var evictionFactor: Int = 1
    /// Whether new commits wait, as if a sync did not return. The first event afterwards begins one.
    var isDiskStuck = false
    /// Whether records on this disk may be damaged. A stray that cannot be read is never dropped.
    var isDamaged = false
    /// Whether a start has missed records, if only because the disk failed to read them.
    var hasLackedRecords = false
    /// Whether its next start gives up records that may be lost.
    var acceptsLoss = false
    /// The failure of the last commit or start, if any.
    var failure: StorageFailure?

    /// The error of the wall clock in milliseconds, and its drift in parts per million.
    var wallSkew: Int64 = 0
    var wallDrift: Int64 = 0

    /// The highest incarnation that it was seen to have under this identity.
    var incarnation: (id: NodeID, number: UInt64)?
    /// How much it knew about the members at the last check, and in which life.
    var membershipMeasure: (life: UInt32, measure: UInt64)?
    /// The members that it knew to be leaving at the last check, and in which life.
    var departing: (life: UInt32, members: Set<NodeID>) = (0, [])

    /// The process is killed, or the power fails, after this many more effects.
    var effectsUntilCrash: Int?
    var isCrashPowerCut = false

    init(index: Int, id: NodeID, address: GossipAddress, seed: UInt64) {
        self.index = index
        self.id = id
        self.address = address
        diskFaults = DiskFaults(seed: seed)
        connectFaults()
    }

    /// Replaces the disk with an empty one for another identity.
    func replaceDisk(id: NodeID) {
        self.id = id
        isDamaged = false
        fileSystem = VirtualFileSystem()
        connectFaults()
    }

    /// Replaces the disk with another one for the same identity.
    func replaceDisk(with disk: VirtualFileSystem) {
        fileSystem = disk
        // The image may be that of a disk that was nearly full.
        fileSystem.setCapacity(.max)
        isDamaged = false
        failure = nil
        connectFaults()
    }

    /// Ends all faults of the disk, including a lack of space.
    func repairDisk() {
        diskFaults.endAll()
        fileSystem.setCapacity(.max)
        commitFactor = 1
        isDiskStuck = false
    }

    private func connectFaults() {
        fileSystem.setFaults { [diskFaults] call in diskFaults.fault(of: call) }
    }

    var hasBacklog: Bool { backlogStart < backlog.count }

    func popBacklog() -> HostEvent? {
        guard hasBacklog else { return nil }
        let event = backlog[backlogStart]
        backlogStart += 1
        if backlogStart == backlog.count {
            backlog.removeAll(keepingCapacity: true)
            backlogStart = 0
        }
        return event
    }

    /// Resets everything that ends with the process.
    func endLife() {
        node = nil
        life += 1
        timer = .max
        timerVersion &+= 1
        busyUntil = 0
        isWakeScheduled = false
        backlog.removeAll()
        backlogStart = 0
        isCommitting = false
        queues = [:]
        effectsUntilCrash = nil
    }
}
