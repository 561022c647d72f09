import GroupSnapshots
import StateMachines
import TableEngine

/// One copy of a trigger. It waits until the checkpoint is free, and consumes the stream for as long as it holds that.
package final class TriggerJob {
    /// The time that a running function gets when the trigger is stopped.
    package static let stopTime: Duration = .seconds(3)
    private static let watchPause: Duration = .milliseconds(250)

    private let context: TriggerContext
    private let holder: String
    private var finish: ((TriggerEnd) -> Void)?
    private var end: TriggerEnd?
    private var hold: (lease: TriggerLease, consumer: StreamConsumer)?
    /// The checkpoint of another copy, and when this one first saw it.
    private var seen: (checkpoint: TriggerCheckpoint, time: Instant)?
    private var hasExisted: Bool = false

    /// Creates a copy. `process` lets an operator find it, and need not be unique.
    package init(
        _ settings: TriggerSettings, process: String, streams: any StreamPort, function: any FunctionPort,
        scheduler: any Scheduler, report: @escaping (TriggerEvent) -> Void
    ) {
        context = TriggerContext(settings, streams: streams, function: function, scheduler: scheduler, report: report)
        holder = "\(process) \(String(scheduler.draw(), radix: 16))"
    }

    package func run(then finish: @escaping (TriggerEnd) -> Void) {
        self.finish = finish
        watch()
    }

    /// Ends the function, saves the position, and frees the checkpoint for another copy.
    package func stop() { stop(with: .stopped) }

    private func stop(with reason: TriggerEnd) {
        guard end == nil else { return }
        end = reason
        guard let (lease, consumer) = hold else { return watch() }
        // A lost lease is being given up already.
        guard !lease.isLost else { return }
        consumer.stop(within: Self.stopTime) {
            lease.checkpoint.holder = nil
            lease.save(then: self.watch)
        }
    }

    /// Goes on without the lease.
    private func watch() {
        hold = nil
        if let end { return finish.take()?(end) ?? () }
        ask(context.streams.readCheckpoint) { [self] text in
            guard let text else { return hasExisted ? stop(with: .removed) : begin() }
            guard let checkpoint = TriggerCheckpoint(text) else { return stop(with: .unreadableCheckpoint) }
            hasExisted = true
            if isFree(checkpoint) { return acquire(checkpoint, replacing: text) }
            context.scheduler.after(Self.watchPause, then: watch)
        }
    }

    private func isFree(_ checkpoint: TriggerCheckpoint) -> Bool {
        guard let other = checkpoint.holder else { return true }
        let now: Instant = context.scheduler.now
        if let seen, seen.checkpoint == checkpoint { return seen.time.duration(to: now) >= checkpoint.lease }
        if seen?.checkpoint.holder != other { context.report(.waiting(holder: other)) }
        seen = (checkpoint, now)
        return false
    }

    /// Stores a definite position for a new name, so that records which are trimmed from now on are noticed.
    private func begin() {
        ask(context.streams.listStreams) { [self] streams in
            guard let latest = streams.max() else { return stop(with: .lacksStream) }
            let find = context.settings.beginsAtEnd ? context.streams.findEnd : context.streams.findStart
            ask {
                find(latest, $0)
            } then: {
                self.acquire(TriggerCheckpoint(position: $0), replacing: nil)
            }
        }
    }

    private func acquire(_ found: TriggerCheckpoint, replacing stored: String?) {
        var checkpoint: TriggerCheckpoint = found
        (checkpoint.holder, checkpoint.lease, seen) = (holder, context.settings.lease, nil)
        let lease = TriggerLease(checkpoint, replacing: stored, in: context) { [self] in
            if let hold { hold.consumer.delivery?.lease(until: hold.lease.deadline) }
        } lost: { [self] failure in
            end = end ?? failure.map(TriggerEnd.failed)
            hold?.consumer.stop(within: .zero, then: watch)
        }
        let consumer = StreamConsumer(under: lease, in: context) { self.stop(with: .failed($0)) }
        hold = (lease, consumer)
        lease.save { [self] in
            hasExisted = true
            context.report(.holding(found.position))
            consumer.read()
        }
    }

    private func ask<Value>(
        _ call: @escaping (@escaping StreamReply<Value>) -> Void, then next: @escaping (Value) -> Void
    ) {
        context.persist(while: { self.end == nil }, call: call) { result in
            switch result {
            case .success(let value): next(value)
            case .failure(let failure): self.stop(with: failure == .forgotten ? .lacksStream : .failed(failure))
            }
        }
    }
}
