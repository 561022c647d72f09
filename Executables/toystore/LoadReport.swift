import ArgumentParser
import ClusterMessages
import CommandSupport
import FoundationEssentials
import ProcessOutput
import StateMachines

/// The load of the members between two points in time, for people and for programs.
struct LoadReport {
    /// The status of the cluster at a time.
    struct Sample {
        let status: ClusterStatus
        let time: ContinuousClock.Instant
    }

    /// The order of the members: by name, or with the highest rate or 99th percentile first.
    enum Order: String, CaseIterable, ExpressibleByArgument {
        case name, load, latency
    }

    /// The figures of a member. Those that it has not reported are `nil`.
    struct Row: Encodable {
        let id: String
        let name: String
        let state: String
        let reachable: Bool
        var getsPerSecond: Double?
        var putsPerSecond: Double?
        var failuresPerSecond: Double?
        var p50Microseconds: Int?
        var p99Microseconds: Int?
        var keys: Int?
        var diskBytes: Int?
        var freeBytes: Int?
        var hintsPending: Int?
    }

    private struct Line: Encodable {
        let time: String
        let cluster: String
        let members: [Row]
        let usage: [DataUsage]?
    }

    private let status: ClusterStatus
    private let entries: [(member: MemberStatus, row: Row)]

    /// Creates the report for the time since an earlier sample. Without one, it has no rates.
    init(_ current: Sample, since earlier: Sample?, order: Order) {
        let seconds = earlier.map { $0.time.duration(to: current.time) / .seconds(1) } ?? 0
        let before = Dictionary((earlier?.status.members ?? []).map { ($0.id, $0) }) { first, _ in first }
        func rank(_ row: Row) -> Double {
            switch order {
            case .name: 0
            case .load: -((row.getsPerSecond ?? 0) + (row.putsPerSecond ?? 0))
            case .latency: -Double(row.p99Microseconds ?? 0)
            }
        }
        status = current.status
        entries = current.status.members.filter(\.isPresent)
            .map { (member: $0, row: Row($0, since: before[$0.id]?.load, seconds: seconds)) }
            .sorted { (rank($0.row), $0.row.name, $0.row.id) < (rank($1.row), $1.row.name, $1.row.id) }
    }

    var rows: [Row] { entries.map(\.row) }

    /// The report as a line of JSON, with the current time.
    var line: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let time = Quantity.time(UInt64(max(0, Date().timeIntervalSince1970 * 1000)))
        let line = Line(time: time, cluster: status.cluster, members: rows, usage: status.usage)
        // Strings and finite numbers can always be encoded.
        let data = (try? encoder.encode(line)) ?? Data()
        return String(decoding: data, as: UTF8.self) + "\n"
    }

    /// Returns the totals, the members, and the databases and tables, as many as fit into `lines`.
    func text(for screen: Screen, lines: Int = .max) -> String {
        let head = screen.wrapped(totals + "\n\n")
        let usage = UsageReport(rows: status.usage ?? [])
            .section(for: screen, lines: max(lines / 3, lines - entries.count - 6))
        // The titles of the columns and the notes below the table need room too.
        let taken: Int = (head + usage).count { $0 == "\n" }
        let free = lines - taken - 2
        let room = max(1, entries.count <= free ? free : free - 1)
        var table = Table(columns: [.left, .left] + Array(repeating: .right, count: 9))
        table.add(
            header: ["NAME", "STATE", "GETS/S", "PUTS/S", "FAILS/S", "P50", "P99", "KEYS", "DISK", "FREE", "HINTS"],
            optional: ["HINTS", "FREE", "DISK", "KEYS", "P50"])
        for (member, row) in entries.prefix(room) {
            var styles = [1: member.style]
            if row.failuresPerSecond ?? 0 > 0 { styles[4] = .bad }
            let rates = [row.getsPerSecond, row.putsPerSecond, row.failuresPerSecond].map { $0.map(Quantity.rate) }
            let latencies = [row.p50Microseconds, row.p99Microseconds].map { $0.map(Quantity.microseconds) }
            let stored: [String?] = [
                row.keys.map { Quantity.count(UInt64(clamping: $0)) },
                row.diskBytes.map { Quantity.bytes(UInt64(clamping: $0)) },
                row.freeBytes.map { Quantity.bytes(UInt64(clamping: $0)) },
                row.hintsPending.map { Quantity.count(UInt64(clamping: $0)) },
            ]
            let figures: [String?] = rates + latencies + stored
            table.add([row.name, status.state(of: member)] + figures.map { $0 ?? "-" }, styles: styles)
        }
        var text = head + table.text(for: screen)
        if entries.count > room { text += "and \(entries.count - room) more: --sort chooses the first\n" }
        return text + usage
    }

    private var totals: String {
        let unreachable = rows.count { !$0.reachable }
        var parts = ["cluster \(status.cluster): \(Wording.count(rows.count, "member"))"]
        if unreachable > 0 { parts.append("\(unreachable) unreachable") }
        let sums = [
            (rows.compactMap(\.getsPerSecond), "gets/s"), (rows.compactMap(\.putsPerSecond), "puts/s"),
            (rows.compactMap(\.failuresPerSecond), "failures/s"),
        ]
        for (rates, unit) in sums where !rates.isEmpty {
            parts.append("\(Quantity.rate(rates.reduce(0, +))) \(unit)")
        }
        return parts.joined(separator: ", ")
    }
}

extension LoadReport.Row {
    fileprivate init(_ member: MemberStatus, since earlier: MemberLoad?, seconds: Double) {
        self.init(id: member.id, name: member.name, state: member.state, reachable: member.reachable)
        guard member.answered else { return }
        (keys, diskBytes, hintsPending) = (member.keys, member.diskBytes, member.hintsPending)
        freeBytes = member.freeBytes
        guard let load = member.load else { return }
        (p50Microseconds, p99Microseconds) = (load.p50Microseconds, load.p99Microseconds)
        // The counts begin at 0 when a member restarts.
        guard let earlier, seconds > 0, load.gets >= earlier.gets, load.puts >= earlier.puts,
            load.failures >= earlier.failures
        else { return }
        func rate(_ count: KeyPath<MemberLoad, Int>) -> Double {
            ((Double(load[keyPath: count]) - Double(earlier[keyPath: count])) / seconds * 100).rounded() / 100
        }
        (getsPerSecond, putsPerSecond, failuresPerSecond) = (rate(\.gets), rate(\.puts), rate(\.failures))
    }
}
