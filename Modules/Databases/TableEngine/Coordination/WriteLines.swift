import RowGroups
import StateMachines
import TableItems

/// Lets the writes of an item with a global index wait for the one in progress, and then runs them as a ``Series``.
///
/// A line needs no timer, because a write only waits for earlier ones, which have the same timeout.
final class WriteLines {
    private struct Write {
        let plan: WritePlan
        let schema: TableSchema
        let change: ItemChange
        let errand: Errand
        let completion: Completion<Transaction.Outcome>

        func runAlone() { Transaction.run(plan, for: errand, then: completion) }
    }

    /// As many as can wait at a runner.
    static let lengthLimit: Int = 8192
    private static let crowded: Setback = .failed(
        .notApplied(GroupFailure(.busy, "too many writes wait for the item: try again later")))

    /// The waiting writes of each row that has a transaction in progress, from the oldest. Never iterated.
    private var lines: [ByteBuffer: [Write]] = [:]

    /// Runs any write of a client.
    func run(_ plan: WritePlan, for errand: Errand, then next: @escaping Completion<Transaction.Outcome>) {
        guard plan.parts.count == 1, plan.name?.content == nil,
            case .items(let schemas, let actions) = plan.parts[0].work, actions.count == 1,
            schemas[0].indexes.contains(where: \.isGlobal), let change = actions[0].change, !change.isCheck
        else { return Transaction.run(plan, for: errand, then: next) }
        let row = actions[0].row
        let write = Write(plan: plan, schema: schemas[0], change: change, errand: errand, completion: next)
        guard let length = lines[row]?.count else { return begin([write], on: row) }
        if length < Self.lengthLimit { lines[row]?.append(write) } else { next(.failure(Self.crowded)) }
    }

    /// Drops the writes, which refer to this object.
    func abandon() { lines = [:] }

    /// Begins a transaction for the first of some writes, and for those that can share it. The others wait.
    private func begin(_ writes: [Write], on row: ByteBuffer) {
        let first = writes[0]
        guard writes.count > 1 else {
            lines[row] = Array(writes.dropFirst())
            return Transaction.run(first.plan, for: first.errand) { [self] result in
                first.completion(result)
                advance(row, returning: [], after: result.setback)
            }
        }
        let series = Self.series(from: writes, on: row)
        let members = Array(writes.prefix(series.changes.count))
        lines[row] = Array(writes.dropFirst(members.count))
        // The oldest account pays, because only the oldest of all is sure to get room.
        var errand = Errand(
            first.errand.calls, version: first.errand.version, sharding: first.errand.sharding,
            deadline: members.map(\.errand.deadline).min())
        errand.account = first.errand.account
        Transaction.run(.series(series), in: first.plan.home, for: errand) {
            [self] (result: Result<Series.Report, Setback>) in
            switch result {
            case .success(let report): advance(row, returning: Self.end(members, with: report), after: nil)
            case .failure(let setback): advance(row, returning: Self.end(members, after: setback), after: setback)
            }
        }
    }

    /// Goes on after a transaction, of whose writes some return to the front of the line.
    private func advance(_ row: ByteBuffer, returning: [Write], after setback: Setback?) {
        let waiting = returning + (lines.removeValue(forKey: row) ?? [])
        let timely = waiting.filter { !$0.errand.isLate }
        if !timely.isEmpty { begin(timely, on: row) }
        for write in waiting where write.errand.isLate { write.completion(.failure(Self.delay(by: setback))) }
    }

    /// Returns why a write has run out of time behind a transaction: the outage that this has met, or else the line.
    private static func delay(by setback: Setback?) -> Setback {
        guard let setback, setback.cause.kind == .unavailable else { return .failed(.conflict([0])) }
        return setback.withoutEffect
    }

    private static func series(from writes: [Write], on row: ByteBuffer) -> Series {
        let limits = writes[0].errand.calls.limits
        var series = Series(schema: writes[0].schema, row: row)
        var byteCount = 0
        for write in writes.prefix(limits.seriesWrites) {
            guard byteCount < limits.seriesBytes, write.errand.version == writes[0].errand.version else { break }
            let change = write.change.packed
            series.names.append(write.plan.name)
            series.changes.append(change)
            byteCount += change.readableBytes
        }
        return series
    }

    /// Gives each write its result, and returns those that the series has not reached.
    private static func end(_ writes: [Write], with report: Series.Report) -> [Write] {
        for (write, result) in zip(writes, report) {
            if let result { write.completion(.success(([result], false))) } else { write.runAlone() }
        }
        return Array(writes.dropFirst(report.count))
    }

    /// Passes a setback to the writes that it concerns, and returns those that can wait again.
    private static func end(_ writes: [Write], after setback: Setback) -> [Write] {
        switch setback {
        case .failed(.notApplied(let failure)) where failure.kind != .busy:
            // The reason may lie in another write: only that one may need room on a disk, or a shard that is down.
            for write in writes {
                if write.errand.isLate { write.completion(.failure(setback)) } else { write.runAlone() }
            }
        case .failed(.conflict), .failed(TableFailure.noRoom):
            for write in writes where write.errand.isLate { write.completion(.failure(setback)) }
            return writes.filter { !$0.errand.isLate }
        default:
            for write in writes { write.completion(.failure(setback)) }
        }
        return []
    }
}
