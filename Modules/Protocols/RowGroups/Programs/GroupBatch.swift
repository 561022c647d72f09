import PlantedBugs
import StateMachines

/// Jobs to run against a head. Running them has no effect, so a driver can do it on any thread.
package struct GroupBatch: Sendable {
    /// What a runner wants changed besides.
    struct Chores: Sendable {
        /// Receipts to drop if the batch writes anyway.
        var acknowledged: Set<RequestID> = []
        /// The sessions, pins and drafts that have run out.
        var expired: [UInt64] = []
        /// Whether a sweep waits for a swap.
        var isForSweep: Bool = false
    }

    package let group: ByteBuffer
    let base: KnownHead
    let jobs: [Job]
    let room: WaitingRoom
    let chores: Chores
    let seed: UInt64
    let limits: GroupLimits
    let cache: PageCache
    var fetched: FetchedPages = FetchedPages()

    /// Runs the programs.
    ///
    /// - Parameters:
    ///   - load: Reads a page from this node's store, or returns `nil`.
    ///   - isOver: Whether to leave the remaining programs to the next batch. At least one runs.
    package func perform(
        interpreter: @escaping GroupInterpreter, load: @escaping (PageName) -> ByteBuffer?,
        isOver: () -> Bool = { false }
    ) -> BatchResult {
        let reader: PageReader = PageReader(cache: cache, fetched: fetched, load: load)
        var execution: Execution = Execution(of: self, reader: reader, interpreter: interpreter)
        while execution.runNext(), reader.missing == nil, execution.byteCount < limits.batchBytes, !isOver() {}
        return BatchResult(group: group, kind: reader.missing.map { .needsPage($0) } ?? .proposes(execution.finish()))
    }
}

/// What running a ``GroupBatch`` has given.
package struct BatchResult: Sendable {
    enum Kind: Sendable {
        case needsPage(PageReference)
        case proposes(Proposal)
    }

    /// What takes effect if the head is still the batch's.
    struct Proposal: Sendable {
        /// The next head; `nil` if nothing is written.
        var next: KnownHead?
        var pages: [(name: PageName, bytes: ByteBuffer)] = []
        var garbage: [Garbage] = []
        var answers: [(job: Job, answer: GroupAnswer.Kind)] = []
        /// The number of the batch's jobs that have run.
        var jobCount: Int = 0
        var room: WaitingRoom
        var usedCopies: [UInt64] = []
    }

    let group: ByteBuffer
    let kind: Kind
}

/// A batch while it runs.
private struct Execution {
    private(set) var byteCount: Int = 0
    private var head: GroupHead
    private var hasWritten: Bool
    private var proposal: BatchResult.Proposal
    private var generator: SeededGenerator
    private let batch: GroupBatch
    private let reader: PageReader
    private let interpreter: GroupInterpreter

    init(of batch: GroupBatch, reader: PageReader, interpreter: @escaping GroupInterpreter) {
        self.batch = batch
        self.reader = reader
        self.interpreter = interpreter
        generator = SeededGenerator(seed: batch.seed)
        let id: UInt64 = PlantedBug.headIDRepeats.isPlanted ? 0 : generator.next()
        head = batch.base.head ?? GroupHead(id: id)
        proposal = BatchResult.Proposal(room: batch.room)
        hasWritten =
            !batch.chores.expired.isEmpty || batch.chores.isForSweep && !PlantedBug.sweepOnlyReadsHead.isPlanted
        head.sessions.forget(receipts: batch.chores.acknowledged, senders: batch.chores.expired)
        head.trees.copies.removeAll { batch.chores.expired.contains($0.id) }
        if hasWritten, !head.trees.root.children.isEmpty { dropPagesWithoutRows() }
    }

    /// Runs a waiter whose row was written, or else the next job. Returns whether there was one.
    mutating func runNext() -> Bool {
        let woken: Job? = proposal.room.wakeNext { [reader, root = head.trees.root] key in
            // If the row cannot be read, the program finds that out too.
            do { return try reader.value(for: key, in: root) != nil } catch { return true }
        }
        guard let job = woken ?? batch.jobs.dropFirst(proposal.jobCount).first else { return false }
        if woken == nil { proposal.jobCount += 1 }
        let answer: GroupAnswer.Kind? =
            switch job.work {
            case .renew(let epoch, let keeping): renew(job.sender, epoch: epoch, keeping: keeping)
            case .run(let attempt): answerWithoutRunning(attempt, of: job.sender) ?? run(attempt, of: job)
            }
        if let answer { proposal.answers.append((job, answer)) }
        return true
    }

    mutating func finish() -> BatchResult.Proposal {
        guard hasWritten, batch.base.head != nil || !head.isEmpty else { return proposal }
        head.version += 1
        for replaced in proposal.garbage { batch.cache.remove(replaced.page) }
        var flush: Flush = Flush(
            head: head.id, version: head.version, firstNumber: generator.next(), cache: batch.cache)
        flush.addPages(below: &head.trees.root)
        for index in head.trees.copies.indices { flush.addPages(below: &head.trees.copies[index].root) }
        (proposal.next, proposal.pages) = (KnownHead(head), flush.pages)
        return proposal
    }

    private mutating func renew(_ sender: UInt64, epoch: UInt64, keeping: [UInt64]) -> GroupAnswer.Kind {
        let offer: Ticket = Ticket(session: generator.next(), epoch: epoch)
        guard let ticket = head.sessions.renew(offer, of: sender, keeping: Set(keeping), limit: batch.limits.sessions)
        else { return .needsTicket }
        hasWritten = true
        proposal.answers += proposal.room.remove { $0.sender == sender }.map { ($0.job, .needsTicket) }
        return .renewed(ticket)
    }

    private func answerWithoutRunning(_ attempt: GroupQuestion.Attempt, of sender: UInt64) -> GroupAnswer.Kind? {
        guard let ticket = attempt.ticket else { return nil }
        guard head.sessions.admits(ticket, of: sender) else { return .needsTicket }
        if let receipt = head.sessions.receipt(of: RequestID(sender: sender, number: attempt.number)) {
            return receipt.output.map { .done($0, hasReceipt: true) } ?? .outputIsLost
        }
        return head.sessions.receiptCount < GroupLimits.requests ? nil : .declined(.busy)
    }

    /// Runs a program, and returns its answer; `nil` if it waits.
    private mutating func run(_ attempt: GroupQuestion.Attempt, of job: Job) -> GroupAnswer.Kind? {
        let rows: GroupRows = openRows()
        let end: ProgramEnd
        do { end = try interpreter(attempt.program, rows) } catch { return .failed(rows.failure ?? error) }
        if let failure = rows.failure { return .failed(failure) }
        guard end.output.readableBytes <= GroupLimits.messageBytes else {
            return .failed(.tooLarge("the reply", limit: GroupLimits.messageBytes))
        }
        byteCount += end.output.readableBytes
        proposal.usedCopies += rows.usedCopies
        if !end.awaited.isEmpty, attempt.patience > .zero {
            proposal.room.add(WaitingRoom.Waiter(job: job, keys: end.awaited, output: end.output))
            return nil
        }
        guard rows.hasWritten, end.awaited.isEmpty else { return .done(end.output, hasReceipt: false) }
        guard attempt.ticket != nil else { return .needsTicket }
        keep(rows)
        head.sessions.record(
            end.output, of: RequestID(sender: job.sender, number: attempt.number), byteLimit: batch.limits.receiptBytes)
        return .done(end.output, hasReceipt: true)
    }

    /// Clears a tree that has only removals and what they hide, so that an empty group ends without a trace.
    private mutating func dropPagesWithoutRows() {
        let rows: GroupRows = openRows()
        if (try? rows.rows(in: .all, limit: 1))?.isEmpty == true, (try? rows.clear()) != nil { keep(rows) }
    }

    private func openRows() -> GroupRows {
        GroupRows(head.trees, version: head.version, reader: reader, limits: batch.limits)
    }

    private mutating func keep(_ rows: GroupRows) {
        (head.trees, hasWritten) = (rows.trees, true)
        byteCount += rows.editor.byteCount
        proposal.garbage += rows.editor.garbage
        proposal.room.signal(rows.writtenKeys)
    }
}
