import Causality
import GroupSnapshots
import PlantedBugs
import StateMachines
import TableEngine

/// The work of the copy that has the lease: it delivers a batch and saves the position, and reads the next one
/// meanwhile.
final class StreamConsumer {
    private static let pollPause: Duration = .milliseconds(100)
    private static let successorPause: Duration = .seconds(1)
    private static let longestRetryPause: Duration = .seconds(30)
    private static let progressPeriod: Duration = .seconds(5)

    private let context: TriggerContext
    private let lease: TriggerLease
    private let failed: (StreamFailure) -> Void
    private var retries: Retries
    private(set) var delivery: Delivery?
    private var isStopped: Bool = false
    private var stopped: (() -> Void)?
    private var deliveredCount: Int = 0
    private var lastProgress: (event: TriggerEvent, time: Instant)?

    private var position: TriggerPosition { lease.checkpoint.position }

    init(under lease: TriggerLease, in context: TriggerContext, failed: @escaping (StreamFailure) -> Void) {
        (self.lease, self.context, self.failed, retries) = (lease, context, failed, Retries(context.settings))
    }

    /// Completes once the function is not running. Of several calls until then, only the last one completes.
    func stop(within time: Duration, then next: @escaping () -> Void) {
        isStopped = true
        guard let delivery else { return next() }
        stopped = next
        delivery.end(within: time)
    }

    func read(at iterator: String? = nil) {
        ask { [self] reply in
            context.streams.read(after: position, iterator: iterator, limit: retries.batchSize, then: reply)
        } then: { [self] (page: TriggerPage) in
            handle(page)
        }
    }

    private func handle(_ page: TriggerPage) {
        guard !isStopped else { return }
        reportProgress(before: page)
        guard page.records.isEmpty else { return deliver(page) }
        guard page.next == nil else { return after(Self.pollPause) { self.read(at: page.next) } }
        context.report(.streamEnded(position.stream))
        findSuccessor()
    }

    private func deliver(_ page: TriggerPage) {
        guard !isStopped else { return }
        guard context.scheduler.now.advanced(by: context.settings.renewalPeriod) < lease.deadline else {
            return lease.save { self.deliver(page) }
        }
        if PlantedBug.triggerSavesBeforeDelivery.isPlanted, let last = page.records.last, last.position != position {
            lease.checkpoint.position = last.position
            return lease.save { self.deliver(page) }
        }
        // After a failure, the size of the next batch depends on this one.
        let size: Int = context.settings.batchSize
        let ahead = retries.batchSize == size ? PageAhead(after: page, limit: size, from: context.streams) : nil
        let run: Delivery = Delivery(leasedUntil: lease.deadline, in: context)
        delivery = run
        run.run(page.records) { [self] outcome in
            delivery = nil
            apply(retries.judge(outcome, of: page.records), to: page, before: ahead)
        }
    }

    private func apply(_ verdict: Retries.Verdict, to page: TriggerPage, before ahead: PageAhead?) {
        deliveredCount += verdict.done
        if verdict.done > 0 { lease.checkpoint.position = page.records[verdict.done - 1].position }
        if let next = stopped.take() { return next() }
        guard let reason = verdict.failure else {
            return lease.save { [self] in
                guard let ahead else { return read(at: page.next) }
                ahead.take { $0.map(self.handle) ?? self.read(at: page.next) }
            }
        }
        let record: TriggerRecord = page.records[verdict.done]
        context.report(.deliveryFailed(first: record.position, reason: reason))
        // A skip waits too: the signal that stops the trigger may have reached the command first. Skips in a row wait
        // ever longer, because they suggest an outage.
        let pause = context.pause(
            afterFailures: verdict.givesUp ? retries.skips : retries.failures, atMost: Self.longestRetryPause)
        let resume: () -> Void = { [self] in
            after(pause) { verdict.givesUp ? self.jump(to: record.position, saying: .skipped(record)) : self.read() }
        }
        if verdict.done > 0 { lease.save(then: resume) } else { resume() }
    }

    private func findSuccessor() {
        ask(context.streams.listStreams) { [self] streams in
            guard let next = streams.filter({ $0 > position.stream }).min() else {
                return after(Self.successorPause, findSuccessor)
            }
            jump(to: TriggerPosition(stream: next, record: 0), saying: .streamChanged(from: position.stream, to: next))
        }
    }

    /// Moves the position without a delivery. Nothing else does.
    private func jump(to next: TriggerPosition, saying event: TriggerEvent) {
        context.report(event)
        lease.checkpoint.position = next
        lease.checkpoint.gaps &+= 1
        lease.save { self.read() }
    }

    private func recover(from failure: StreamFailure) {
        switch failure {
        case .expiredIterator: after(Self.pollPause) { self.read() }
        case .trimmed:
            ask { [self] reply in
                context.streams.findStart(of: position.stream, then: reply)
            } then: { [self] (start: TriggerPosition) in
                guard start != position else { return after(Self.pollPause) { self.read() } }
                jump(to: start, saying: .trimmed(after: position, through: start))
            }
        case .forgotten:
            context.report(.streamForgotten(after: position))
            findSuccessor()
        case .unavailable, .denied, .refused: failed(failure)
        }
    }

    private func reportProgress(before page: TriggerPage) {
        let (now, wall): (Instant, UInt64) = (context.scheduler.now, context.scheduler.time.wall)
        let event: TriggerEvent = .progressed(
            delivered: deliveredCount, behind: page.records.count + page.remainder,
            age: .milliseconds(wall - min(page.records.first?.time ?? wall, wall)))
        if let last = lastProgress, last.event == event || last.time.duration(to: now) < Self.progressPeriod { return }
        lastProgress = (event, now)
        context.report(event)
    }

    private func ask<Value>(
        _ call: @escaping (@escaping StreamReply<Value>) -> Void, then next: @escaping (Value) -> Void
    ) {
        context.persist(while: { !self.isStopped }, call: call) { result in
            switch result {
            case .success(let value): next(value)
            case .failure(let failure): self.recover(from: failure)
            }
        }
    }

    private func after(_ pause: Duration, _ next: @escaping () -> Void) {
        context.scheduler.after(pause) { if !self.isStopped { next() } }
    }
}
