import CommandSupport
import FoundationEssentials
import ProcessOutput
import TableEngine
import TableTriggers

/// Lists and removes the triggers of a table.
struct TriggerNames {
    /// All but the name is absent if this release cannot read the checkpoint.
    private struct Row: Encodable {
        let name: String
        var recordsBehind: Int?
        var lagSeconds: Int?
        /// It includes the gaps that the trigger has yet to pass.
        var gaps: UInt64?
        var holder: String?
        /// Present if the holder has let its lease run out.
        var lapsed: Bool?
        var hasStream: Bool = true

        var cells: [String] {
            [
                TriggerLog.legible(name), recordsBehind.map { Quantity.count(UInt64(clamping: $0)) } ?? "?",
                lagSeconds.map { Quantity.seconds(Double($0)) } ?? "?", gaps.map(Quantity.count) ?? "?",
                holder.map { (lapsed == true ? "none; it was " : "") + TriggerLog.legible($0) } ?? "-",
            ]
        }
    }

    /// A busy trigger may change its checkpoint between two swaps.
    private static let removalAttempts: Int = 100

    let streams: RemoteStreams
    let isJSON: Bool
    let console: Console

    func list() async throws {
        let rows: [Row] = try await persist(to: "list the triggers") {
            let checkpoints = try await streams.checkpoints()
            let labels: [UInt64] = try await streams.list()
            var hasStream: Bool = false
            if let latest = labels.max() { hasStream = try await streams.isOpen(latest) }
            var rows: [Row] = []
            for (name, text, hasLapsed) in checkpoints {
                var row: Row = try await row(name, at: TriggerCheckpoint(text), in: labels)
                (row.lapsed, row.hasStream) = (hasLapsed ? true : nil, hasStream)
                rows.append(row)
            }
            return rows
        }
        guard !isJSON else { return try console.write(["triggers": rows].json) }
        guard !rows.isEmpty else { return try console.write("\(streams.table) has no triggers\n") }
        var table = ProcessOutput.Table(columns: [.left, .right, .right, .right, .left])
        table.add(header: ["NAME", "BEHIND", "LAG", "GAPS", "HOLDER"], optional: ["HOLDER"])
        for row in rows { table.add(row.cells) }
        let warning: String = rows[0].hasStream ? "" : "\(streams.table) has no stream, so they get no changes\n"
        try console.write(table.text(for: console.screen) + warning)
    }

    func remove(_ name: String) async throws {
        let purpose: String = "remove the trigger \(name)"
        var stored: String? = try await persist(to: purpose) { try await streams.checkpoints() }.first {
            $0.name == name
        }?.text
        guard stored != nil else { throw CommandFailure(.no, "\(streams.table) has no trigger \(name).") }
        for _ in 0..<Self.removalAttempts where stored != nil {
            stored = try await persist(to: purpose) { try await streams.swap(name, from: stored, to: nil) }
        }
        guard stored == nil else { throw CommandFailure(.no, "cannot \(purpose): it is busy. Stop its copies first.") }
        try console.write(isJSON ? ["removed": name].json : "removed the trigger \(name)\n")
    }

    private func row(_ name: String, at checkpoint: TriggerCheckpoint?, in labels: [UInt64]) async throws -> Row {
        guard let checkpoint else { return Row(name: name) }
        let position: TriggerPosition = checkpoint.position
        var (count, gaps, oldest): (Int, UInt64, UInt64?) = (0, checkpoint.gaps, nil)
        for stream in labels where stream >= position.stream {
            let wanted: UInt64 = stream == position.stream ? position.record : 0
            var start: TriggerPosition = try await streams.start(of: stream)
            if stream != position.stream { gaps &+= 1 }
            if wanted < start.record { gaps &+= 1 } else { start.record = wanted }
            let page: TriggerPage = try await streams.read(after: start, iterator: nil, limit: 1)
            count += page.records.count + page.remainder
            oldest = oldest ?? page.records.first?.time
        }
        if labels.allSatisfy({ $0 < position.stream }) { gaps &+= 1 }
        let age: Double = oldest.map { Date().timeIntervalSince1970 - Double($0) / 1000 } ?? 0
        return Row(
            name: name, recordsBehind: count, lagSeconds: max(Int(age), 0), gaps: gaps, holder: checkpoint.holder)
    }

    private func persist<Value>(to purpose: String, _ body: () async throws -> Value) async throws -> Value {
        var policy: RetryPolicy = .patient
        while true {
            do {
                return try await body()
            } catch let failure as StreamFailure {
                guard case .unavailable = failure, await policy.pause() else {
                    throw CommandFailure(failure, to: purpose)
                }
            }
        }
    }
}
