import StateMachines
import TableItems

/// Closes the streams that are disabling, for as long as that makes progress. Several nodes may do so at once.
struct StreamClosing {
    /// `nil` for all tables.
    let table: String?
    let calls: Calls

    func run(after closed: [UInt64] = [], then next: @escaping Ending) {
        guard calls.capabilities.streamRefusal == nil else { return next(nil) }
        calls.send(TidyStreams(table: table, closed: closed), to: .catalogue) { result in
            guard case .success(let streams) = result else { return next(result.setback) }
            gather(streams) {
                StreamBarrier(stream: $0.id, sharding: $0.sharding, calls: calls).close(at: $0.endVersion, then: $1)
            } then: { (setbacks: [Setback?]) in
                let closed = zip(streams, setbacks).filter { $0.1 == nil }.map(\.0.id)
                if closed.isEmpty { next(setbacks.compactMap(\.self).first) } else { run(after: closed, then: next) }
            }
        }
    }
}
