import ClusterArchive
import CommandSupport
import Ring
import StateMachines

/// The point of an archive that a restore has used, as text or as JSON.
struct PointReport: Encodable {
    /// Why a point may be older than the operator expects.
    enum Reason: String, Encodable {
        case partialPoints, outage, earlierRestore
    }

    let cluster: String
    let number: Int
    let time: String
    /// The last time at which the cluster is known to have had this state.
    let heldUntil: String
    let olderBecause: Reason?
    let namedBackup: String?
    /// The plain keys and the keys of atomic databases that were read, and have expired by now.
    var expiredKeys: Int = 0
    /// The restored tables whose time to live is off, with the attribute that it had.
    var timeToLiveOff: [String: String] = [:]
    /// The restored tables that had a stream, and have none now.
    var streamsOff: [String] = []
    /// The sites whose local writes the restored plain keys may lack. Absent if there are none.
    var lackedSites: [String]?

    init(
        _ point: PointName, of label: ArchiveLabel, heldUntil: UInt64, olderBecause: Reason?, namedBackup: String? = nil
    ) {
        cluster = label.clusterName
        number = point.number
        time = Quantity.time(point.time)
        self.heldUntil = Quantity.time(heldUntil)
        self.olderBecause = olderBecause
        self.namedBackup = namedBackup
    }

    var title: String { "the archive of cluster \(cluster) at \(time)" }

    var repetition: String {
        "This point is " + (namedBackup.map { "--named-backup \(PrintedCommand.quoted($0))." } ?? "--at \(time).")
    }

    var notes: [String] {
        var lines: [String] = heldUntil == time ? [] : ["nothing changed from then until \(heldUntil)"]
        switch olderBecause {
        case .partialPoints: lines.append("there are later points, but they lack some of this data")
        case .outage: lines.append("the archive does not know what happened in the time after \(heldUntil)")
        case .earlierRestore: lines.append("an earlier restore into this cluster has chosen this point")
        case nil: break
        }
        if let lackedSites { lines.append(Wording.lack(of: lackedSites, in: "this point")) }
        if expiredKeys > 0 { lines.append("\(Quantity.keys(expiredKeys)) expired before the restore") }
        return lines + streamsOff.map { TableDefinition.note(onStreamOf: $0) }
            + timeToLiveOff.map { "the time to live of \($0) is off; in the archive, it uses \"\($1)\"" }.sorted()
    }
}
