import ClusterMessages
import CommandSupport
import ProcessOutput
import StateMachines

/// The state of the cluster, formatted as tables.
struct StatusReport {
    private let status: ClusterStatus
    /// Whether to include the members' IDs, former members, and the epoch.
    private let isWide: Bool

    init(_ status: ClusterStatus, isWide: Bool = false) {
        self.status = status
        self.isWide = isWide
    }

    /// Returns the members, what an operator should know, the sites, the databases and tables, and the transfers.
    func text(for screen: Screen) -> String {
        let warnings = ((status.siteAbsence.map { $0 + "\n" } ?? "") + notes + problems + clocks).split(separator: "\n")
        let usage = UsageReport(rows: status.usage ?? [])
        let rest: String = usage.section(for: screen) + usage.omission + usage.shards + transfers(for: screen)
        return screen.wrapped(header) + "\n" + members(for: isWide ? Screen(hasColours: screen.hasColours) : screen)
            + (isWide ? room : "")
            + screen.wrapped(warnings.map { screen.styled(String($0), .warning) + "\n" }.joined())
            + SiteReport(sites: status.sites ?? []).section(for: screen) + rest
    }

    private var header: String {
        let unreachable = present.count { !$0.reachable }
        let parts: [String?] = [
            Wording.count(present.count, "member"), unreachable > 0 ? "\(unreachable) unreachable" : nil,
            Wording.count(status.partitions, "partition"), Wording.count(status.replicas, "replica"),
        ]
        let epoch = "epoch \(status.epoch): the same at nodes that agree on the members; it grows in uneven steps\n"
        let archive: String = status.standby?.line ?? status.archive?.lines ?? ""
        return "cluster \(status.cluster): \(parts.compactMap(\.self).joined(separator: ", "))\n"
            + (isWide ? epoch : "") + archive
    }

    /// The current members, without those that left or were removed.
    private var present: [MemberStatus] { status.members.filter(\.isPresent) }

    private func members(for screen: Screen) -> String {
        let columns: [Table.Alignment] = [.left, .left, .left, .right, .right, .right, .right, .right, .left]
        let hasZones = isWide || present.contains { !$0.zone.isEmpty }
        let further = (hasZones ? ["ZONE"] : []) + (isWide ? ["ID"] : [])
        var table = Table(columns: columns + further.map { _ in .left })
        table.add(
            header: ["NAME", "ADDRESS", "STATE", "OWNED", "HELD", "KEYS", "BYTES", "HINTS", "VERSION"] + further,
            optional: ["VERSION", "HELD", "ADDRESS", "ZONE", "OWNED", "HINTS", "BYTES"])
        let shown = (isWide ? status.members : present).sorted { ($0.name, $0.id) < ($1.name, $1.id) }
        for member in shown {
            table.add(
                [
                    member.name + (member.id == status.`self` ? " *" : ""), member.address, status.state(of: member),
                    "\(member.partitionsOwned)", "\(member.partitionsHeld)",
                    member.answered ? count(member.keys) : "-",
                    member.answered ? Quantity.bytes(UInt64(clamping: member.bytes)) : "-",
                    member.answered ? count(member.hintsPending) : "-",
                    member.version,
                ] + [member.zone, member.id].prefix(further.count), styles: [2: member.style])
        }
        return table.text(for: screen) + (shown.contains { $0.id == status.`self` } ? "* answered this request\n" : "")
    }

    /// It is not a column, because scripts take the ID from the end of a row.
    private var room: String {
        let known: [String] = present.sorted { $0.name < $1.name }.compactMap { member in
            member.freeBytes.map { "\(member.name) \(Quantity.bytes(UInt64(clamping: $0)))" }
        }
        return known.isEmpty ? "" : "free on disk, beside the reserve: \(known.joined(separator: ", "))\n"
    }

    private var notes: String { (status.notes ?? []).map { $0 + "\n" }.joined() }

    /// A line for each problem that neither the table nor a note shows.
    private var problems: String {
        let hasDownMembers = present.contains { !$0.reachable }
        let shown = ([.moving] + (hasDownMembers ? [.unreachable] : []) as [HealthProblem.Kind]).map(\.rawValue)
        return (status.problems ?? [])
            .filter { !shown.contains($0.kind) && status.notes?.contains($0.message) != true }
            .map { $0.message + "\n" }.joined()
    }

    /// A line for each member whose clock is wrong.
    private var clocks: String {
        status.members.filter(\.hasWrongClock).map { member in
            let offset = member.clockOffsetMilliseconds ?? 0
            return "the clock of \(member.name) is \(Quantity.seconds(abs(Double(offset)) / 1000)) "
                + (offset > 0 ? "ahead of" : "behind") + " the cluster's: correct it\n"
        }.joined()
    }

    private func transfers(for screen: Screen) -> String {
        guard !status.transfers.isEmpty else { return "" }
        var table = Table(columns: [.left, .left, .right, .right, .right])
        table.add(header: ["FROM", "TO", "BYTES", "PERCENT", "LEFT"], optional: ["BYTES"])
        let sorted = status.transfers.sorted { (name($0.from), name($0.to)) < (name($1.from), name($1.to)) }
        for transfer in sorted {
            let isStalled = status.members.contains { $0.id == transfer.from && !$0.reachable }
            table.add([
                name(transfer.from), name(transfer.to),
                Quantity.bytes(UInt64(clamping: transfer.bytes)) + " of "
                    + Quantity.bytes(UInt64(clamping: transfer.bytesTotal)),
                Quantity.decimal(transfer.percent, digits: 1) + " %",
                isStalled ? "stalled" : transfer.etaSeconds.map(Quantity.seconds) ?? "-",
            ])
        }
        return "\ntransfers:\n" + table.text(for: screen)
    }

    private func count(_ number: Int) -> String { Quantity.count(UInt64(clamping: number)) }

    private func name(_ id: String) -> String {
        status.members.first { $0.id == id }?.name ?? id
    }
}
