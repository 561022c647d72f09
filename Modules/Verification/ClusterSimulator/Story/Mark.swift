import Gossip
import Histories
import NodeControl
import NodeRequests
import ReplicaSync
import Ring

/// A coverage mark: something that happens in some runs. Every mark must be hit in a soak, because code that is never
/// reached is not tested.
package enum Mark: Int, CaseIterable, Sendable {
    // Network
    case lostDatagram, duplicateDatagram, replayedDatagram, corruptDatagram, corruptFrame, longDelay, brokenConnection,
        silentConnection
    case lateControl, stalledControl, clogging, halfOpen, partition, oneWayPartition, bridge, longPartition
    case partitionOfDays, blockedDatagrams, datagramsReportedBlocked
    // Hosts
    case kill, powerCut, crashAtEffect, powerCutInCommit, massRestart, pause, silentPause, pauseOfMinutes, slowHost
    case move, moveOfAll, swappedAddresses
    case clockJump, clockJumpOfAYear
    // Disks
    case failedCommit, failedStart, fullDisk, failedSync, failedRead, diskError, slowDisk, lyingSync, rot, lostDisk
    case misdirectedWrite, unreadableRange, restoredBackup, clone, cleanStop, crowdedDisk
    // Topology
    case join, joinWhilePartitioned, admission, removal, replacement, weight, zone
    case leave, cancelledLeave, lateCancellation, permanentFailure, outdatedPlan
    case leaveHeldBack, removalHeldBack, seatTaken
    case evicted, notEvicted, removedNodeHandedOver, removedNodeRefused, forgottenMembers
    // Requests
    case written, read, absent, siblingsRead, tombstoneRead, unavailable, timeout, unknownOutcome, busy, storageRefusal,
        tooManySiblings
    case conditionalWrite, returnedObject, preconditionFailed
    case blindWrite, contextualWrite, staleWrite, handedOver, expiringWrite, delete, largeValue, overload
    case strictRead, wroteBack, linearizableRun
    // Allowed for some requests
    case readGoneBack, ownWriteUnread, causeUnread, earlierWriteUnread, notLinearizable
    // Within nodes
    case hedged, fallbackUsed, repaired, disagreed, up, acquired, relinquished, handoverChecked, rolledBack
    case hinted, hintGone, suspected, unreachable, refuted, metNewerSelf, wokeLate, unreadableRecord, notWritten
    case compacted, checkpointed, diskRecovered, shrunkenValue, differenceFound, gaugedUnderLoad, scrubbed
    case reaped, expiredValueReaped, revalidated, copyReplaced, soundCopyReplaced, valueQuarantined

    /// The subject of a mark. The marks of a group are declared together, in the order of the groups.
    package enum Group: String, CaseIterable, Sendable {
        case network = "network: packets, connections and partitions"
        case hosts = "hosts: processes and clocks"
        case disks = "disks: failures, and data that was lost or wrong"
        case topology = "topology: joins, departures, removals, weights and zones"
        case requests = "requests: what clients sent, and the responses"
        case allowed = "allowed for sloppy requests and strict ones with R=1: only counted"
        case nodes = "nodes: what they did and noticed"

        /// The first mark of the group.
        var first: Mark {
            switch self {
            case .network: .lostDatagram
            case .hosts: .kill
            case .disks: .failedCommit
            case .topology: .join
            case .requests: .written
            case .allowed: .readGoneBack
            case .nodes: .hedged
            }
        }
    }

    /// The group of the mark.
    package var group: Group { Group.allCases.last { $0.first.rawValue <= rawValue } ?? .network }
}

extension Mark {
    init(_ mark: RequestMark) {
        switch mark {
        case .written: self = .written
        case .read: self = .read
        case .absent: self = .absent
        case .siblingsRead: self = .siblingsRead
        case .tombstoneRead: self = .tombstoneRead
        case .unavailable: self = .unavailable
        case .timeout: self = .timeout
        case .unknownOutcome: self = .unknownOutcome
        case .busy: self = .busy
        case .storageRefusal: self = .storageRefusal
        case .tooManySiblings: self = .tooManySiblings
        case .blindWrite: self = .blindWrite
        case .contextualWrite: self = .contextualWrite
        case .staleWrite: self = .staleWrite
        case .conditionalWrite: self = .conditionalWrite
        case .returnedObject: self = .returnedObject
        case .preconditionFailed: self = .preconditionFailed
        case .handedOver: self = .handedOver
        case .expiringWrite: self = .expiringWrite
        case .delete: self = .delete
        case .largeValue: self = .largeValue
        case .strictRead: self = .strictRead
        case .readGoneBack: self = .readGoneBack
        case .ownWriteUnread: self = .ownWriteUnread
        case .causeUnread: self = .causeUnread
        case .earlierWriteUnread: self = .earlierWriteUnread
        }
    }
}

/// How often each ``Mark`` was hit.
package struct Marks: Equatable, Sendable {
    private var counts = [Int](repeating: 0, count: Mark.allCases.count)
    var atomic = AtomicMarks()
    var groups: GroupMarks = GroupMarks()
    var archive: ArchiveMarks = ArchiveMarks()

    /// Creates counts of zero.
    package init() {}

    /// Creates the counts of a workload.
    init(_ counts: [RequestMark: Int]) {
        for (mark, count) in counts {
            self.counts[Mark(mark).rawValue] = count
        }
    }

    /// How often a mark was hit.
    package subscript(mark: Mark) -> Int { counts[mark.rawValue] }

    /// The marks that were never hit.
    package var missing: [Mark] { Mark.allCases.filter { self[$0] == 0 } }

    /// Adds the counts of another run.
    package mutating func merge(_ other: Marks) {
        for index in counts.indices {
            counts[index] += other.counts[index]
        }
        atomic.merge(other.atomic)
        groups.merge(other.groups)
        archive.merge(other.archive)
    }

    mutating func count(_ mark: Mark) {
        counts[mark.rawValue] += 1
    }

    mutating func count(_ observation: NodeObservation) {
        switch observation {
        case .shard(.hedged): count(.hedged)
        case .shard(.fallbackUsed): count(.fallbackUsed)
        case .shard(.repaired): count(.repaired)
        case .shard(.wroteBack): count(.wroteBack)
        case .shard(.disagreed): count(.disagreed)
        case .shard: break
        case .control(.up): count(.up)
        case .control(.evicted): count(.evicted)
        case .control(.notEvicted): count(.notEvicted)
        case .control(.conflict(.leaveHeldBack, _)): count(.leaveHeldBack)
        case .control(.conflict(.removalHeldBack, _)): count(.removalHeldBack)
        case .control(.conflict(.seatTaken, _)): count(.seatTaken)
        case .control(.acquired): count(.acquired)
        case .control(.relinquished): count(.relinquished)
        case .control(.rolledBack): count(.rolledBack)
        case .control(.gossip(.suspected, _)): count(.suspected)
        case .control(.gossip(.unreachable, _)): count(.unreachable)
        case .control(.gossip(.refuted, _)): count(.refuted)
        case .control(.gossip(.metNewerSelf, _)): count(.metNewerSelf)
        case .control(.gossip(.datagramsBlocked, _)): count(.datagramsReportedBlocked)
        case .control(.gossip(.wokeLate, _)): count(.wokeLate)
        case .control(.repair(.compared, _)): count(.differenceFound)
        case .control(.repair(.scrubbed, _)): count(.scrubbed)
        case .control(.repair(.reaping(.reaped), _)): count(.reaped)
        case .control(.repair(.reaping(.revalidated), _)): count(.revalidated)
        case .control: break
        case .store(.checkpointed): count(.checkpointed)
        case .store(.acceptsWrites): count(.diskRecovered)
        case .store: break
        case .unreadable: count(.unreadableRecord)
        case .notWritten: count(.notWritten)
        }
    }
}

extension Marks: CustomStringConvertible {
    /// A heading for each group, and a line for each of its marks.
    package var description: String {
        let lines = Mark.Group.allCases.flatMap { group in
            [group.rawValue] + Mark.allCases.filter { $0.group == group }.map { "  \($0): \(self[$0])" }
        }
        return (lines + atomic.lines + groups.lines + archive.lines).joined(separator: "\n")
    }
}
