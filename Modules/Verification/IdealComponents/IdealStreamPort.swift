import GroupSnapshots
import StateMachines
import TableEngine
import TableTriggers

/// One copy's link to ``IdealStreams``.
package final class IdealStreamPort: StreamPort {
    /// What becomes of a call.
    package struct Fate {
        /// When it takes effect, if it does.
        package var delay: Duration? = .milliseconds(1)
        /// What the caller gets soon, in place of the reply.
        package var failure: StreamFailure?
    }

    package var disturb: (inout Fate) -> Void = { _ in }
    private let streams: IdealStreams
    private let scheduler: any Scheduler
    private var iterators: [StreamIterator] = []

    /// Creates a link whose replies arrive through the scheduler of a process.
    package init(to streams: IdealStreams, for scheduler: any Scheduler) {
        (self.streams, self.scheduler) = (streams, scheduler)
    }

    package func listStreams(then reply: @escaping StreamReply<[UInt64]>) { call(reply) { self.streams.labels } }

    package func findStart(of stream: UInt64, then reply: @escaping StreamReply<TriggerPosition>) {
        call(reply) { () throws(StreamFailure) in
            TriggerPosition(stream: stream, record: try self.streams.seek(.time(0), in: stream).position ?? 0)
        }
    }

    package func findEnd(of stream: UInt64, then reply: @escaping StreamReply<TriggerPosition>) {
        call(reply) { () throws(StreamFailure) in
            TriggerPosition(stream: stream, record: try self.streams.seek(.latest, in: stream).position ?? 0)
        }
    }

    package func read(
        after start: TriggerPosition, iterator: String?, limit: Int, then reply: @escaping StreamReply<TriggerPage>
    ) {
        call(reply) { [self] () throws(StreamFailure) in
            let place: StreamIterator =
                if let iterator, let index = Int(iterator) { iterators[index] } else {
                    try streams.seek(.after(position: start.record), in: start.stream)
                }
            let name: StreamName = StreamName(table: IdealStreams.table, label: start.stream)
            guard case .page(_, let page) = try streams.ask(.read(name, place, limit: limit)) else { throw .trimmed }
            let records: [TriggerRecord] = page.records.map {
                TriggerRecord(
                    position: TriggerPosition(stream: start.stream, record: $0.position), time: $0.time, content: [])
            }
            if let next = page.next { iterators.append(next) }
            return TriggerPage(
                records: records, next: page.next.map { _ in "\(iterators.count - 1)" }, remainder: page.remainder)
        }
    }

    package func readCheckpoint(then reply: @escaping StreamReply<String?>) { call(reply) { self.streams.checkpoint } }

    package func swapCheckpoint(_ old: String?, for new: String?, then reply: @escaping StreamReply<String?>) {
        call(reply) { self.streams.swap(old, for: new) }
    }

    private func call<Value>(_ reply: @escaping StreamReply<Value>, work: @escaping () throws(StreamFailure) -> Value) {
        var fate: Fate = Fate()
        disturb(&fate)
        if let failure = fate.failure { scheduler.after(.milliseconds(20)) { reply(.failure(failure)) } }
        guard let delay = fate.delay else { return }
        streams.clock.after(delay) { [self] in
            let result: Result<Value, StreamFailure> = Result(catching: work)
            if fate.failure == nil { scheduler.after(delay) { reply(result) } }
        }
    }
}
