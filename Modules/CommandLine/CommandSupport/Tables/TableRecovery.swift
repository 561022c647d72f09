import GroupKinds
import Ring
import StateMachines
import TableEngine

/// Searches all pages of the tables for lost ones, and gives those up if it may.
package struct TableRecovery {
    package enum Mode: Equatable {
        case survey
        /// Gives up what no other table needs.
        case accept(of: [String])
        /// Gives up all lost pages, even where a member keeps an earlier state.
        case acceptGaps
        case acceptAll
    }

    /// What one group has lost.
    package struct Gap: Encodable {
        /// The number of a shard, or of a group with the logs of streams. Both are absent for the catalogue.
        package var shard: Int?
        package var log: Int?
        var pages: Int = 0
        /// Those that may have had items, entries of indexes, transactions or records there.
        package var tables: [String] = []
        package var givenUp: Bool = false
        /// The member to whose earlier state it can go back, or has gone back if the loss is given up.
        package var keptBy: String?
        /// The least number of commits that going back would undo.
        var commitsBehind: UInt64?

        var group: TableGroup { shard.map(TableGroup.shard) ?? log.map(TableGroup.log) ?? .catalogue }
        fileprivate var parameters: [(String, JSONSlice?)] {
            [("Shard", shard.map { JSONSlice("\($0)") }), ("Log", log.map { JSONSlice("\($0)") })]
        }
    }

    private static let operation: String = "RecoverTables"

    private let client: TableClient
    private let kept: KeptStates
    private let console: Console

    package init(_ links: MemberLinks, on console: Console) {
        client = TableClient(links)
        kept = KeptStates(links: links)
        self.console = console
    }

    /// Searches the catalogue, the shards, and perhaps the logs of streams, which no restore needs.
    package func run(_ mode: Mode, withLogs: Bool = false) async throws -> [Gap] {
        var progress = BulkProgress(on: console)
        defer { progress.clear() }
        var gaps: [Gap] = []
        do {
            let shardCount = try await search(Gap(), mode, addingTo: &gaps)
            // Only the catalogue can tell whose rows a shard has lost.
            guard gaps.allSatisfy(\.givenUp) else { return gaps }
            for shard in 0..<shardCount {
                progress.show("\(shard) of \(shardCount) shards searched", part: Double(shard) / Double(shardCount))
                try await search(Gap(shard: shard), mode, addingTo: &gaps)
            }
            for log in TableGroup.logs.indices where withLogs { try await search(Gap(log: log), mode, addingTo: &gaps) }
        } catch {
            // A repetition no longer finds what was given up.
            if !gaps.isEmpty { console.remark(gaps.text) }
            throw error
        }
        return gaps
    }

    package func rebuildIndexes() async throws {
        try await client.call(Self.operation, [("RebuildIndexes", JSONSlice("true"))])
    }

    /// Returns the tables with an open stream, which a loss replaces; `nil` if the catalogue cannot tell.
    package func tablesWithStreams() async -> [String]? {
        try? await StreamReport.all(through: kept.links).filter(\.isOpen).map(\.table)
    }

    /// Returns the warning that some tables have a new stream, unless there are none.
    package static func warning(ofNewStreams tables: [String]?) -> String? {
        guard tables != [] else { return nil }
        let subject = tables.map { "New streams have begun for \($0.joined(separator: ", "))" }
        return (subject ?? "Tables may have got new streams, which toystore streams shows")
            + ". Consumers need the new ARNs, and no record tells them what was lost."
    }

    /// Searches the group of an empty gap. For the catalogue, it returns the number of shards.
    @discardableResult
    private func search(_ empty: Gap, _ mode: Mode, addingTo gaps: inout [Gap]) async throws -> Int {
        let group = GroupKind.tables(empty.group)
        // It comes first, because a member drops the state that it keeps once the gaps are closed.
        if case .acceptAll = mode, let gap = try await goBack(empty) { gaps.append(gap) }
        var gap = empty
        defer { if gap.pages > 0 { gaps.append(gap) } }
        var cursor: JSONSlice?
        var isRefused = false
        while true {
            let place: [(String, JSONSlice?)] = gap.parameters + [("Cursor", cursor)]
            // It looks first, because the reply to a change can be lost, and its repetition finds nothing.
            var reply = try await client.call(Self.operation, place)
            gap.pages += reply.number("Gaps")
            gap.tables = Set(gap.tables + (reply["Tables"]?.elements ?? []).compactMap(\.string)).sorted()
            // The last call for a shard also drops the rows of unknown tables.
            if let consent = Self.consent(for: mode), reply.number("Gaps") > 0 || reply["Cursor"] == nil {
                reply = try await client.call(Self.operation, place + [consent])
            }
            if reply.number("Gaps") > 0, reply["Accepted"] != JSONSlice("true") { isRefused = true }
            gap.givenUp = gap.pages > 0 && !isRefused
            cursor = reply["Cursor"]
            guard cursor == nil else { continue }
            if isRefused, let offer = await kept.offer(for: group) {
                gap.keptBy = offer.keptBy
                gap.commitsBehind = offer.commitsBehind
            }
            return reply.number("ShardCount")
        }
    }

    private func goBack(_ empty: Gap) async throws -> Gap? {
        var tables: [String] = []
        let member = try await kept.goBack(.tables(empty.group)) { draft in
            let reply = try await client.call(
                Self.operation, empty.parameters + [("Draft", JSONSlice(string: "\(draft)"))])
            tables = (reply["Tables"]?.elements ?? []).compactMap(\.string)
        }
        return member.map { Gap(shard: empty.shard, log: empty.log, tables: tables, givenUp: true, keptBy: $0) }
    }

    private static func consent(for mode: Mode) -> (String, JSONSlice?)? {
        switch mode {
        case .survey: return nil
        case .accept(let names): return ("AcceptLossOf", JSONSlice(elements: names.map { JSONSlice(string: $0) }))
        case .acceptGaps, .acceptAll: return ("AcceptLoss", JSONSlice("true"))
        }
    }
}

extension [TableRecovery.Gap] {
    /// What follows from those that were given up.
    package var warnings: [String] {
        var lines: [String] = []
        if contains(where: { $0.givenUp && $0.keptBy != nil }) { lines.append(KeptStates.warning) }
        if contains(where: { $0.givenUp && $0.group == .catalogue }) {
            lines.append("The tables whose definitions were lost are gone, with their items.")
        }
        if contains(where: { $0.givenUp && $0.shard != nil && !$0.tables.isEmpty }) {
            lines.append("Lost items count as absent now. The indexes of these tables are being built again.")
            lines.append("Transactions may be torn: they keep their other items. A retry may repeat a recent write.")
        }
        if contains(where: { $0.givenUp && $0.log != nil }) {
            lines.append(
                "A stream that has lost records has dropped all earlier ones. Triggers may have lost their positions.")
        }
        return lines
    }

    package var text: String {
        let lines: [String] = map { gap in
            let pages = Wording.count(gap.pages, "page")
            let distance = KeptStates.distance(gap.commitsBehind)
            let loss: String =
                switch (gap.givenUp, gap.keptBy) {
                case (true, nil): "has given up \(pages)"
                case (false, nil): "has lost \(pages)"
                case (true, let member?): "has gone back to \(member)'s earlier state"
                case (false, let member?): "can go back to \(member)'s earlier state\(distance), and has lost \(pages)"
                }
            let names = gap.tables.isEmpty ? "no table" : gap.tables.joined(separator: ", ")
            return switch gap.group {
            case .catalogue: "the catalogue \(loss) with definitions of tables"
            case .shard(let number): "shard \(number) \(loss), which can affect \(names)"
            case .log(let number): "log group \(number) \(loss), which can affect the streams of \(names)"
            }
        }
        return (lines + warnings).map { $0 + "\n" }.joined()
    }
}

extension JSONSlice {
    fileprivate func number(_ name: String) -> Int { self[name].flatMap { Int($0.description) } ?? 0 }
}
