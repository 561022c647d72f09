import GroupKinds
import Ring
import StateMachines
import TableEngine

/// Searches all pages of the tables for lost ones, and gives those up if it may.
struct TableRecovery {
    enum Mode: Equatable {
        case survey
        /// Gives up what no other table needs.
        case accept(of: [String])
        /// Gives up all lost pages, even where a member keeps an earlier state.
        case acceptGaps
        case acceptAll
    }

    /// What one shard has lost.
    struct Gap: Encodable {
        /// Absent for the catalogue.
        let shard: Int?
        var pages: Int = 0
        /// Those that may have had items, entries of indexes or transactions there.
        var tables: [String] = []
        var givenUp: Bool = false
        /// The member to whose earlier state it can go back, or has gone back if the loss is given up.
        var keptBy: String?
        /// The least number of commits that going back would undo.
        var commitsBehind: UInt64?
    }

    private static let operation: String = "RecoverTables"

    private let client: TableClient
    private let kept: KeptStates
    private let console: Console

    init(_ links: MemberLinks, on console: Console) throws(CommandFailure) {
        try links.require(.tableDrafts, to: "look for lost data of tables")
        client = try TableClient(links)
        kept = KeptStates(links: links)
        self.console = console
    }

    func run(_ mode: Mode) async throws -> [Gap] {
        var progress = BulkProgress(on: console)
        defer { progress.clear() }
        var gaps: [Gap] = []
        do {
            let shardCount = try await search(nil, mode, addingTo: &gaps)
            // Only the catalogue can tell whose rows a shard has lost.
            guard gaps.allSatisfy(\.givenUp) else { return gaps }
            for shard in 0..<shardCount {
                progress.show("\(shard) of \(shardCount) shards searched", part: Double(shard) / Double(shardCount))
                try await search(shard, mode, addingTo: &gaps)
            }
        } catch {
            // A repetition no longer finds what was given up.
            if !gaps.isEmpty { console.remark(gaps.text) }
            throw error
        }
        return gaps
    }

    func rebuildIndexes() async throws {
        try await client.call(Self.operation, [("RebuildIndexes", JSONSlice("true"))])
    }

    /// Searches a shard or the catalogue. For the catalogue, it returns the number of shards.
    @discardableResult
    private func search(_ shard: Int?, _ mode: Mode, addingTo gaps: inout [Gap]) async throws -> Int {
        let group = GroupKind.tables(shard.map { .shard($0) } ?? .catalogue)
        // It comes first, because a member drops the state that it keeps once the gaps are closed.
        if case .acceptAll = mode, let gap = try await goBack(group, shard: shard) { gaps.append(gap) }
        var gap = Gap(shard: shard)
        defer { if gap.pages > 0 { gaps.append(gap) } }
        var cursor: JSONSlice?
        var isRefused = false
        while true {
            let place: [(String, JSONSlice?)] = [("Shard", shard.map { JSONSlice("\($0)") }), ("Cursor", cursor)]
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

    private func goBack(_ group: GroupKind, shard: Int?) async throws -> Gap? {
        var tables: [String] = []
        let member = try await kept.goBack(group) { draft in
            let reply = try await client.call(
                Self.operation, [("Shard", shard.map { JSONSlice("\($0)") }), ("Draft", JSONSlice(string: "\(draft)"))])
            tables = (reply["Tables"]?.elements ?? []).compactMap(\.string)
        }
        return member.map { Gap(shard: shard, tables: tables, givenUp: true, keptBy: $0) }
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
    var warnings: [String] {
        var lines: [String] = []
        if contains(where: { $0.givenUp && $0.keptBy != nil }) { lines.append(KeptStates.warning) }
        if contains(where: { $0.givenUp && $0.shard == nil }) {
            lines.append("The tables whose definitions were lost are gone, with their items.")
        }
        if contains(where: { $0.givenUp && !$0.tables.isEmpty }) {
            lines.append("Lost items count as absent now. The indexes of these tables are being built again.")
            lines.append("Transactions may be torn: they keep their other items. A retry may repeat a recent write.")
        }
        return lines
    }

    var text: String {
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
            guard let shard = gap.shard else { return "the catalogue \(loss) with definitions of tables" }
            let names = gap.tables.isEmpty ? "no table" : gap.tables.joined(separator: ", ")
            return "shard \(shard) \(loss), which can affect \(names)"
        }
        return (lines + warnings).map { $0 + "\n" }.joined()
    }
}

extension JSONSlice {
    fileprivate func number(_ name: String) -> Int { self[name].flatMap { Int($0.description) } ?? 0 }
}
