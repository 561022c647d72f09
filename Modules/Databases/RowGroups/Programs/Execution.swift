import PlantedBugs
import StateMachines

/// A batch while it runs.
struct Execution {
    private var byteCount: Int = 0
    private var head: GroupHead
    private var hasWritten: Bool
    private var hasGrown: Bool = false
    /// It stays set for the rest of the batch, so that no write passes a held one.
    private var areWritesHeld: Bool
    private var proposal: BatchResult.Proposal
    private var generator: SeededGenerator
    private let batch: GroupBatch
    private let reader: PageReader
    private let interpreter: GroupInterpreter
    private let isOver: () -> Bool

    init(
        of batch: GroupBatch, reader: PageReader, interpreter: @escaping GroupInterpreter, isOver: @escaping () -> Bool
    ) {
        self.isOver = isOver
        self.batch = batch
        self.reader = reader
        self.interpreter = interpreter
        areWritesHeld = batch.areWritesHeld
        generator = SeededGenerator(seed: batch.seed)
        let id: UInt64 = PlantedBug.headIDRepeats.isPlanted ? 0 : generator.next()
        head = batch.base.head ?? GroupHead(id: id)
        proposal = BatchResult.Proposal(room: batch.room)
        proposal.ledger = batch.ledger
        if batch.shortage != nil { proposal.reserve = .removal }
        hasWritten =
            !batch.chores.expired.isEmpty || batch.chores.isForSweep && !PlantedBug.sweepOnlyReadsHead.isPlanted
        head.sessions.forget(receipts: batch.chores.acknowledged, senders: batch.chores.expired)
        head.trees.copies.removeAll { batch.chores.expired.contains($0.id) }
        if hasWritten, !head.trees.root.children.isEmpty { dropPagesWithoutRows() }
    }

    var hasRoom: Bool { reader.missing == nil && byteCount < batch.limits.batchBytes && !isOver() }

    /// Runs a waiter whose row was written, or else the next job. Returns whether there was one.
    mutating func runNext() -> Bool {
        if runWaiter() { return true }
        guard let job = batch.jobs.dropFirst(proposal.jobCount).first else { return false }
        proposal.jobCount += 1
        run(job, wokenBy: nil)
        return true
    }

    mutating func finish() -> BatchResult.Proposal {
        guard hasWritten, batch.base.head != nil || !head.isEmpty else { return proposal }
        if !head.trees.outputs.isEmpty {
            let (before, after): ([RequestID], [RequestID]) = (
                batch.base.head?.sessions.withLargeOutputs ?? [], head.sessions.withLargeOutputs
            )
            changeLargeOutputs { try $0.remove(before, keeping: Set(after)) }
        }
        head.version += 1
        for replaced in proposal.garbage + proposal.outputGarbage { batch.cache.remove(replaced.page) }
        var flush: Flush = Flush(
            head: head.id, version: head.version, firstNumber: generator.next(), cache: batch.cache)
        flush.addPages(below: &head.trees.root)
        flush.addPages(below: &head.trees.outputs)
        for index in head.trees.copies.indices { flush.addPages(below: &head.trees.copies[index].root) }
        (proposal.next, proposal.pages) = (KnownHead(head), flush.pages)
        if hasGrown, batch.doubted.contains(proposal.reserve), batch.base.head != nil, flush.pages.isEmpty {
            let probe = PageName(head: head.id, version: head.version, number: generator.next())
            proposal.probe = probe
            proposal.pages = [(probe, ByteBuffer(repeating: 0, count: batch.limits.headBytes))]
        }
        return proposal
    }

    private mutating func runWaiter() -> Bool {
        guard !areWritesHeld else { return false }
        let woken: (job: Job, key: ByteBuffer)? = proposal.room.wakeNext { [reader, root = head.trees.root] key in
            // If the row cannot be read, the program finds that out too.
            do { return try reader.value(for: key, in: root) != nil } catch { return true }
        }
        if let woken { run(woken.job, wokenBy: woken.key) }
        return woken != nil
    }

    private mutating func run(_ job: Job, wokenBy key: ByteBuffer?) {
        let answer: GroupAnswer.Kind? =
            switch job.work {
            case .renew(let epoch, let keeping): renew(job.sender, epoch: epoch, keeping: keeping)
            case .run(let attempt): answerWithoutRunning(attempt, of: job.sender) ?? run(attempt, of: job, wokenBy: key)
            }
        if let answer { proposal.answers.append((job, answer)) }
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
        let request: RequestID = RequestID(sender: sender, number: attempt.number)
        if let receipt = head.sessions.receipt(of: request) {
            if let output = receipt.output { return .done(output, hasReceipt: true) }
            do {
                return try openLargeOutputs().output(of: request).map { .done($0, hasReceipt: true) } ?? .outputIsLost
            } catch {
                return error.kind == .damaged ? .outputIsLost : .interrupted(error)
            }
        }
        if attempt.isWithdrawn { return .failed(.withdrawn) }
        return head.sessions.receiptCount < GroupLimits.requests - 1 ? nil : .declined(.busy)
    }

    /// Runs a program, and returns its answer; `nil` if it waits or is held.
    private mutating func run(_ attempt: GroupQuestion.Attempt, of job: Job, wokenBy key: ByteBuffer?) -> GroupAnswer
        .Kind?
    {
        var (end, rows): (ProgramEnd, GroupRows)
        do {
            guard let first = try step(attempt.program, after: 0, wokenBy: key) else { return hold(job) }
            (end, rows) = first
        } catch {
            return .failed(error)
        }
        guard end.awaited.isEmpty else {
            guard attempt.patience > .zero else { return .done(end.output, hasReceipt: false) }
            proposal.room.add(
                WaitingRoom.Waiter(job: job, keys: end.awaited, wakesAtRemoval: end.wakesAtRemoval, output: end.output))
            return nil
        }
        guard !rows.hasWritten || attempt.ticket != nil else { return .needsTicket }
        var (output, needsReceipt): (ByteBuffer, Bool) = (end.output, false)
        while true {
            if rows.hasWritten {
                keep(rows)
                needsReceipt = true
            }
            // Otherwise the jobs behind this one could be held twice.
            if key == nil, !job.wasHeld { adopt(rows.holdRequests) }
            guard key == nil, let rest = end.rest else { break }
            while hasRoom, runWaiter() {}
            guard hasRoom, let next = try? step(rest, after: output.readableBytes, wokenBy: nil),
                next.end.awaited.isEmpty,
                !next.rows.hasWritten || attempt.ticket != nil
            else { break }
            (end, rows) = next
            output.writeImmutableBuffer(end.output)
        }
        let request: RequestID = RequestID(sender: job.sender, number: attempt.number)
        if needsReceipt, !head.sessions.record(output, of: request, byteLimit: batch.limits.receiptBytes) {
            changeLargeOutputs { try $0.add(output, of: request) }
        }
        return .done(output, hasReceipt: needsReceipt)
    }

    private mutating func hold(_ job: Job) -> GroupAnswer.Kind? {
        guard job.attempt?.ticket != nil else { return .needsTicket }
        var held = job
        held.wasHeld = true
        proposal.heldJobs.append(held)
        return nil
    }

    private mutating func adopt(_ requests: [WriteHold.Request]) {
        for request in requests {
            proposal.holdRequests.append(request)
            if request.duration != nil { areWritesHeld = true }
        }
    }

    /// Runs one step of a program, behind some bytes of output. Returns `nil` if it is held.
    private mutating func step(_ program: ByteBuffer, after outputBytes: Int, wokenBy key: ByteBuffer?)
        throws(GroupFailure) -> (end: ProgramEnd, rows: GroupRows)?
    {
        let rows: GroupRows = openRows(wokenBy: key)
        rows.isStoreFull = batch.shortage != nil
        rows.areWritesHeld = areWritesHeld
        let result = Result { () throws(GroupFailure) in try interpreter(program, rows) }
        if rows.isHeld { return nil }
        if let failure = firstFailure(of: rows) { throw failure }
        let end = try result.get()
        guard outputBytes + end.output.readableBytes <= batch.limits.messageBytes else {
            throw .tooLarge("the reply", limit: batch.limits.messageBytes)
        }
        if rows.hasWritten, end.awaited.isEmpty { try admit(rows.growth, for: end.purpose) }
        byteCount += end.output.readableBytes
        proposal.usedCopies += rows.usedCopies
        return (end, rows)
    }

    private func firstFailure(of rows: GroupRows) -> GroupFailure? {
        guard let failure = rows.failure, failure.kind == .tooLarge, let advice = batch.limits.programAdvice,
            rows.editor.byteCount > batch.limits.programBytes
        else { return rows.failure }
        return GroupFailure(.tooLarge, "\(failure.reason): change less at once (\(advice))")
    }

    private mutating func admit(_ growth: Int, for purpose: ProgramPurpose) throws(GroupFailure) {
        let isAdmitted = proposal.ledger.admit(
            growth, for: purpose, from: batch.shortage?.part, allowance: batch.limits.allowanceBytes)
        guard let shortage = batch.shortage else { return }
        guard isAdmitted else { throw shortage.failure }
        if growth > 0, purpose != .removal { proposal.reserve = shortage.part }
    }

    private func openLargeOutputs() -> LargeOutputs {
        LargeOutputs(
            rows: GroupRows(GroupTrees(root: head.trees.outputs), version: 0, reader: reader, limits: batch.limits))
    }

    /// Makes a change, unless it needs a page that is lost. The group has to work without these outputs.
    private mutating func changeLargeOutputs(_ change: (LargeOutputs) throws -> Void) {
        let outputs: LargeOutputs = openLargeOutputs()
        guard (try? change(outputs)) != nil else { return }
        head.trees.outputs = outputs.rows.trees.root
        proposal.outputGarbage += outputs.rows.editor.garbage
    }

    /// Clears a tree that has only removals and what they hide, so that an empty group ends without a trace.
    private mutating func dropPagesWithoutRows() {
        let rows: GroupRows = openRows()
        guard (try? rows.rows(in: .all, limit: 1))?.isEmpty == true, (try? rows.clear()) != nil else { return }
        // No row has changed, so the pins stay current.
        head.trees.root = rows.trees.root
        proposal.garbage += rows.editor.garbage
    }

    private mutating func openRows(wokenBy key: ByteBuffer? = nil) -> GroupRows {
        let rows = GroupRows(
            head.trees, version: head.version, reader: reader, limits: batch.limits, wakingKey: key,
            seed: generator.next())
        if !batch.room.isEmpty { rows.room = batch.room }
        return rows
    }

    private mutating func keep(_ rows: GroupRows) {
        (head.trees, hasWritten) = (rows.trees, true)
        head.trees.chargePins(for: rows.editor.garbage)
        if rows.breaksHistory { head.id = generator.next() }
        if rows.growth > 0 { hasGrown = true }
        byteCount += rows.editor.byteCount
        proposal.garbage += rows.editor.garbage
        proposal.room.signal(rows.writtenKeys)
    }
}
