import Histories
import IdealComponents
import TableEngine
import TableItems

/// The checks of streams after those of their tables.
struct StreamAudit {
    let clients: StreamClients
    let tables: TableAudit

    private var nodes: TableNodes { tables.clients.nodes }

    /// Reads all streams, compares the open ones with their tables, and ends them.
    func readAndClose() throws(Violation) {
        // First, because an iterator at the end would move the notes.
        try wait(until: "the streams are settled and the outboxes empty") { () throws(Violation) in
            guard case .sizes(let sizes) = try ask(.measure(table: nil)) else { return false }
            return sizes.allSatisfy { $0.outboxBytes == 0 && [.enabled, .disabled].contains($0.stream.phase) }
        }
        guard case .streams(let streams) = try ask(.list(table: nil)) else { return }
        for stream in streams {
            let replay = try replay(stream)
            if !stream.hasEnded {
                guard case .table(let table, _) = try tables.complete(.describe(stream.name.table, withSizes: false)),
                    table.schema.enabledStream?.id == stream.id
                else { throw Violation(.streamsLeaveNothing, "stream \(stream.id) stays open without its table") }
                try replay?.compare(with: tables.scan(table.schema, index: nil))
                _ = try ask(.seek(stream.name, .latest))
                _ = try tables.complete(clients.disabling(stream))
            }
            _ = try ask(.describe(stream.name))
        }
    }

    /// Shortens the age of records, and waits until no group has a row of a stream.
    func awaitRemoval() throws(Violation) {
        // A node that was paused for longer than a closed log is kept can begin that again.
        let mayHaveLateLog = UInt64(nodes.cluster.now / 1_000_000) > nodes.limits.recordAge
        nodes.limits.recordAge = 1000
        for group in nodes.limits.groups + (mayHaveLateLog ? [] : StreamClients.logs) {
            try wait(until: "\(group) has nothing of the closed streams") { () throws(Violation) in
                try tables.census(of: group).streamRows == 0
            }
        }
    }

    /// Returns `nil` if records go while it reads.
    private func replay(_ stream: TableStream) throws(Violation) -> StreamReplay? {
        guard case .iterator(var iterator) = try ask(.seek(stream.name, .oldest)) else { return nil }
        var replay = StreamReplay(of: stream)
        while case .page(_, let page) = try ask(.read(stream.name, iterator, limit: 50)) {
            for record in page.records { try replay.apply(record) }
            guard let next = page.next, !page.records.isEmpty else { return replay }
            iterator = next
        }
        return nil
    }

    private func wait(until goal: String, _ isReached: () throws(Violation) -> Bool) throws(Violation) {
        for _ in 0..<30 {
            if try isReached() { return }
            try tables.run(2 * FaultInjector.second) { false }
        }
        throw Violation(.streamsLeaveNothing, "a minute at rest is not enough until \(goal)")
    }

    /// Returns `nil` if the stream is not found, which the history shows.
    private func ask(_ request: StreamRequest) throws(Violation) -> StreamAnswer? {
        var outcome: TableOutcome?
        clients.send(request) { outcome = $0 }
        try tables.run(30 * FaultInjector.second) { outcome != nil }
        if case .failure(.refused) = outcome { return nil }
        guard let answer = outcome?.streamAnswer else {
            throw Violation(.goodput, "\(request) fails after the faults: \(String(describing: outcome))")
        }
        return answer
    }
}
