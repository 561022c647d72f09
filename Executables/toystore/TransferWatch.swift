import ClusterMessages
import CommandSupport
import ProcessOutput
import StateMachines

/// Follows the transfers of a cluster from one status to the next, until every member has exactly the partitions that
/// it owns.
struct TransferWatch {
    private struct Row {
        let name: String
        let state: String
        let isReceiving: Bool
        /// The rate in bytes per second at which the member receives partitions; 0 if that is not known.
        let rate: Double
        var progress: MemberProgress

        var isFinished: Bool { progress.done == progress.total }

        /// What the member waits for, or the time that is left.
        var note: String {
            guard progress.awaited.isEmpty else { return "waiting for \(progress.awaited.joined(separator: ", "))" }
            return progress.secondsLeft.map { "\(Quantity.seconds($0)) left" } ?? ""
        }
    }

    private struct Route: Hashable {
        let from: String
        let to: String
    }

    /// The members that have moved partitions since the beginning, by ID.
    private var rows: [String: Row] = [:]
    /// The largest size in bytes that was reported for each transfer.
    private var sizes: [Route: Double] = [:]
    /// What is still to be done, in words; `nil` if that is nothing.
    private(set) var unfinishedWork: String?
    /// The members that cannot be reached, and what to do; `nil` if there are none.
    private(set) var silentMembers: String?

    /// Takes the next status into account.
    mutating func receive(_ status: ClusterStatus) {
        unfinishedWork = status.unfinishedWork
        silentMembers = status.silentMembers
        for id in rows.keys {
            rows[id]?.progress.finish()
        }
        for member in status.members {
            guard var progress = status.progress(of: member) else { continue }
            // A member may report fewer partitions than before, such as after a restart.
            progress.widen(to: rows[member.id]?.progress.total ?? 0)
            let state = member.state == "up" ? "receiving" : member.state
            rows[member.id] = Row(
                name: member.name, state: member.reachable ? state : "down", isReceiving: !member.isLeaving,
                rate: progress.secondsLeft == nil ? 0 : Double(member.inboundRate ?? 0), progress: progress)
        }
        for transfer in status.transfers {
            let route = Route(from: transfer.from, to: transfer.to)
            sizes[route] = max(sizes[route] ?? 0, Double(transfer.bytesTotal))
        }
    }

    // MARK: - Reports

    private var done: Int { rows.values.reduce(0) { $0 + $1.progress.done } }
    private var total: Int { rows.values.reduce(0) { $0 + $1.progress.total } }
    private var unfinished: [Row] { rows.values.filter { !$0.isFinished }.sorted { $0.name < $1.name } }
    private var rate: Double { unfinished.reduce(0) { $0 + ($1.isReceiving ? $1.rate : 0) } }
    /// Members receive in parallel, so the slowest one determines the time.
    private var secondsLeft: Double? { unfinished.compactMap(\.progress.secondsLeft).max() }

    /// The progress in one line.
    var line: String {
        var text = "\(Quantity.percent(done, of: total)) done"
        if rate > 0 { text += ", \(Self.text(ofRate: rate))" }
        if let secondsLeft { text += ", \(Quantity.seconds(secondsLeft)) left" }
        return text + (unfinishedWork.map { ": \($0)" } ?? "")
    }

    /// The progress as a table with a line for each member that is not done, and one for all together, and what an
    /// operator has to do.
    var table: String {
        var table = Table(columns: [.left, .left, .right, .right, .left])
        func add(_ name: String, _ state: String, _ done: Int, _ total: Int, _ rate: Double, _ note: String) {
            table.add([name, state, Quantity.percent(done, of: total), rate > 0 ? Self.text(ofRate: rate) : "", note])
        }
        for row in unfinished.prefix(ClusterStatus.listLimit) {
            let rate = row.isReceiving ? row.rate : 0
            add(row.name, row.state, row.progress.done, row.progress.total, rate, row.note)
        }
        let others = unfinished.count - ClusterStatus.listLimit
        add(
            "all", others > 0 ? "and \(Wording.count(others, "other"))" : "", done, total, rate,
            secondsLeft.map { "\(Quantity.seconds($0)) left" } ?? "")
        let note = unfinished.isEmpty ? unfinishedWork : silentMembers
        return table.text() + (note.map { "\($0)\n" } ?? "")
    }

    /// What has moved, such as `612 partitions, 2.4 MiB`; `nil` if no transfer was seen.
    var moved: String? {
        let partitions = rows.values.reduce(0) { $0 + ($1.isReceiving ? $1.progress.done : 0) }
        guard partitions > 0 else { return nil }
        let size = sizes.values.reduce(0, +)
        return Self.text(ofPartitions: partitions, bytes: size > 0 ? size : nil)
    }

    static func text(ofPartitions partitions: Int, bytes: Double?) -> String {
        let count = Wording.count(partitions, "partition")
        return count + (bytes.map { ", \(text(ofBytes: $0))" } ?? "")
    }

    private static func text(ofRate rate: Double) -> String { "\(text(ofBytes: rate))/s" }

    private static func text(ofBytes bytes: Double) -> String {
        Quantity.bytes(UInt64(exactly: max(bytes, 0).rounded()) ?? .max)
    }
}
