import StateMachines
import TableItems

/// Closes the streams that are disabling, for as long as that makes progress. Several nodes may do so at once.
struct StreamClosing {
    /// `nil` for all tables.
    let table: String?
    let calls: Calls

    func run(after closed: [UInt64] = [], then next: @escaping Ending) {
        calls.send(TidyStreams(table: table, closed: closed), to: .catalogue) { result in
            guard case .success(let streams) = result else { return next(result.setback) }
            gather(streams) {
                StreamBarrier(stream: $0.id, sharding: $0.sharding, calls: calls).close(at: $0.endVersion, then: $1)
            } then: { (results: [Result<[Int], Setback>]) in
                let closed = zip(streams, results).filter { $0.1.setback == nil }.map(\.0.id)
                guard !closed.isEmpty else { return next(results.first?.setback) }
                let damaged = results.flatMap { (try? $0.get()) ?? [] }.distinct
                run(after: closed) { setback in
                    gatherEndings(damaged, each: { mend($0, without: closed, then: $1) }, then: { _ in next(setback) })
                }
            }
        }
    }

    /// Gives up the lost pages of a shard that only some streams needed, which are disabled by now.
    private func mend(_ shard: Int, without streams: [UInt64], then next: @escaping Ending) {
        Recovery(group: .shard(shard), calls: calls).giveUpUnusedPages {
            gatherAll(streams) {
                calls.send(DropOutbox(stream: $0), to: .shard(shard), then: $1)
            } then: {
                next($0.setback)
            }
        }
    }
}
