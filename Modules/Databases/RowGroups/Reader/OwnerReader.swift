import PlantedBugs
import StateMachines

/// Answers reads at an owner of a group, without its runner.
///
/// The reads of one turn share a strict read of the head, which begins after they have arrived. They then run on the
/// pages of this node's store. A page never changes, so they see the group as it was at an instant of that read.
///
/// It answers only what is plain, and leaves any other read to the ``GroupSender``: one that writes, waits, uses a pin,
/// lacks a page, fails or is slow.
struct OwnerReader {
    /// The reads that share a read of the head, and then a batch.
    private struct Round {
        let call: UInt64
        let reads: [PendingRequest]
        var ticks: Int = 0
    }

    private static let readLimit: Int = 1024
    /// The ticks for which reads go to the runner after one was slow.
    private static let restTicks: Int = 40

    var isOwner: Bool = false
    private var arrived: [PendingRequest] = []
    /// The oldest first.
    private var rounds: [Round] = []
    private var readCount: Int = 0
    /// The last head, so that it is decoded only once.
    private var known: KnownHead = .absent
    private var restingTicks: Int = 0

    var isIdle: Bool { readCount == 0 }
    /// The end of the turn in which reads have arrived.
    var nextDeadline: Instant? { arrived.first?.arrival }

    /// Returns whether it takes a request.
    mutating func submit(_ read: PendingRequest) -> Bool {
        guard read.request.suitsAnyOwner, read.request.isRead, isOwner, restingTicks == 0, readCount < Self.readLimit
        else { return false }
        arrived.append(read)
        readCount += 1
        return true
    }

    mutating func endTurn(_ context: inout GroupContext) {
        guard !arrived.isEmpty else { return }
        if PlantedBug.readJoinsEarlierRound.isPlanted, let last = rounds.popLast() {
            return rounds.append(Round(call: last.call, reads: last.reads + exchange(&arrived, with: [])))
        }
        rounds.append(Round(call: context.call(.readHead(isAtomic: false)), reads: exchange(&arrived, with: [])))
    }

    /// Handles the result of a call, and returns whether that was its own.
    mutating func handle(
        _ result: StoreResult, of call: UInt64, else sender: inout GroupSender, _ context: inout GroupContext
    ) -> Bool {
        guard let index = rounds.firstIndex(where: { $0.call == call }) else { return false }
        guard case .read(let bytes) = result, let head = bytes == known.bytes ? known : try? KnownHead(decoding: bytes)
        else {
            for read in end(roundAt: index) { sender.submit(read, &context) }
            return true
        }
        if !PlantedBug.ownerKeepsItsHead.isPlanted || known.head == nil { known = head }
        var batch = GroupBatch(
            group: context.group, base: known, jobs: rounds[index].reads.map(Job.init(reading:)), room: WaitingRoom(),
            chores: GroupBatch.Chores(), seed: context.generator.next(), limits: context.limits, cache: context.cache,
            shortage: nil)
        batch.round = call
        context.emit(.run(batch))
        return true
    }

    mutating func handle(_ result: BatchResult, else sender: inout GroupSender, _ context: inout GroupContext) {
        guard let index = rounds.firstIndex(where: { $0.call == result.round }) else { return }
        var answers: [(job: Job, answer: GroupAnswer.Kind)] = []
        switch result.kind {
        case .proposes(let proposal):
            // Only the runner renews the leases of pins, and holds back writes.
            if proposal.usedCopies.isEmpty, proposal.holdRequests.isEmpty { answers = proposal.answers }
        case .needsPage:
            restingTicks = max(restingTicks, 1)
        }
        for (place, read) in end(roundAt: index).enumerated() {
            switch place < answers.count ? answers[place].answer : nil {
            case .done(let output, _): context.emit(.reply(.done(output), client: read.client))
            case .failed(let failure) where failure.kind == .tooLarge:
                context.emit(.reply(.notApplied(failure), client: read.client))
            default: sender.submit(read, &context)
            }
        }
    }

    mutating func tick(else sender: inout GroupSender, _ context: inout GroupContext) {
        restingTicks = max(restingTicks - 1, 0)
        for index in rounds.indices { rounds[index].ticks += 1 }
        while let oldest = rounds.first, oldest.ticks > 2 {
            restingTicks = Self.restTicks
            for read in end(roundAt: 0) { sender.submit(read, &context) }
        }
    }

    private mutating func end(roundAt index: Int) -> [PendingRequest] {
        readCount -= rounds[index].reads.count
        return rounds.remove(at: index).reads
    }
}

extension Job {
    /// Creates a job without a ticket or patience, which therefore neither writes nor waits.
    fileprivate init(reading read: PendingRequest) {
        let attempt = GroupQuestion.Attempt(
            number: 0, ticket: nil, program: read.request.program, age: .zero, patience: .zero,
            lifetime: read.request.timeout, isWithdrawn: false, isDeferred: false)
        self.init(
            serial: 0, caller: GroupCaller(node: .zero), sender: 0, call: 0, arrival: read.arrival, work: .run(attempt))
    }
}
