import NodeCore

/// The state of the cluster, formatted as tables.
struct StatusReport {
    private let status: ClusterStatus
    /// Whether to include the members' IDs and zones, and former members.
    private let isWide: Bool

    init(_ status: ClusterStatus, isWide: Bool = false) {
        self.status = status
        self.isWide = isWide
    }

    var text: String {
        header + "\n" + members + notes + damage + quarantines + clocks + transfers
    }

    private var header: String {
        let unreachable = present.count { !$0.reachable }
        let count = present.count == 1 ? "1 member" : "\(present.count) members"
        return "cluster \(status.cluster): \(count)" + (unreachable > 0 ? ", \(unreachable) unreachable" : "")
            + ", \(status.partitions) partitions, \(status.replicas) replicas, epoch \(status.epoch)\n"
    }

    /// The current members, without those that left or were removed.
    private var present: [MemberStatus] { status.members.filter(\.isPresent) }

    private var members: String {
        var table = Table(
            columns: [.left, .left, .left, .right, .right, .right, .right, .right, .left, .left, .left])
        table.add(
            ["NAME", "ADDRESS", "STATE", "OWNED", "HELD", "KEYS", "BYTES", "HINTS", "VERSION"]
                + (isWide ? ["ZONE", "ID"] : ["", ""]))
        let shown = (isWide ? status.members : present).sorted { ($0.name, $0.id) < ($1.name, $1.id) }
        for member in shown {
            table.add(
                [
                    member.name + (member.id == status.`self` ? " *" : ""), member.address, status.state(of: member),
                    count(member.partitionsOwned), count(member.partitionsHeld),
                    member.answered ? count(member.keys) : "-",
                    member.answered ? Quantity.bytes(UInt64(clamping: member.bytes)) : "-",
                    member.answered ? count(member.hintsPending) : "-",
                    member.version,
                ] + (isWide ? [member.zone, member.id] : ["", ""]))
        }
        return table.text() + (shown.contains { $0.id == status.`self` } ? "* answered this request\n" : "")
    }

    private var notes: String { (status.notes ?? []).map { $0 + "\n" }.joined() }

    /// A line for each member with damaged records.
    private var damage: String {
        status.members.filter { $0.damagedRecords ?? 0 > 0 }.map {
            "\($0.name) has damaged records: if other owners do not restore them soon, see its log\n"
        }.joined()
    }

    /// A line for each member with keys in its quarantine.
    private var quarantines: String {
        status.members.compactMap { member in
            member.quarantinedKeys.map {
                "\(member.name) has \($0 == 1 ? "1 key" : "\(count($0)) keys") in its quarantine: "
                    + "toystore quarantine --node \(member.address)\n"
            }
        }.joined()
    }

    /// A line for each member whose clock is wrong.
    private var clocks: String {
        status.members.filter(\.hasWrongClock).map { member in
            let offset = member.clockOffsetMilliseconds ?? 0
            return "the clock of \(member.name) is \(Quantity.seconds(abs(Double(offset)) / 1000)) "
                + (offset > 0 ? "ahead of" : "behind") + " the cluster's: correct it\n"
        }.joined()
    }

    private var transfers: String {
        guard !status.transfers.isEmpty else { return "" }
        var table = Table(columns: [.right, .left, .left, .right, .right, .right])
        table.add(["PARTITION", "FROM", "TO", "BYTES", "PERCENT", "LEFT"])
        for transfer in status.transfers {
            table.add([
                "\(transfer.partition)", name(transfer.from), name(transfer.to),
                Quantity.bytes(UInt64(clamping: transfer.bytes)) + " of "
                    + Quantity.bytes(UInt64(clamping: transfer.bytesTotal)),
                Quantity.decimal(transfer.percent, digits: 1) + " %",
                transfer.etaSeconds.map(Quantity.seconds) ?? "-",
            ])
        }
        return "\ntransfers:\n" + table.text()
    }

    private func count(_ number: Int) -> String { Quantity.count(UInt64(clamping: number)) }

    private func name(_ id: String) -> String {
        status.members.first { $0.id == id }?.name ?? id
    }
}
