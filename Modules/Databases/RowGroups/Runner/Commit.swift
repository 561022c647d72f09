import PlantedBugs
import StateMachines

/// Takes one batch from its run to its place in the group's order.
struct Commit {
    enum Outcome {
        case committed(BatchResult.Proposal)
        /// The batch had no effect, because the group has this head.
        case outdated(KnownHead)
        case failed(GroupFailure, isCertain: Bool)
    }

    private enum Phase {
        case running
        case fetching(PageReference, isFromAll: Bool)
        /// A page was not found. It may have been swept, if the head has changed.
        case rereading(PageReference, wasFromAll: Bool)
        case writingPages(BatchResult.Proposal, next: Int)
        case swapping(BatchResult.Proposal)
        /// Nothing is written, so a read of the head takes the place of the swap.
        case confirming(BatchResult.Proposal)
        case loading
        /// A program replaces rows of a lost head. So the register is made usable, and gets the stand-in first.
        case burying(standIn: KnownHead)
        case storing(standIn: KnownHead)
    }

    private(set) var batch: GroupBatch
    /// The pages that it has begun to write.
    private(set) var writtenPages: [PageName] = []
    /// The part of the reserve that its writes may use.
    private(set) var reserve: ReservePart?
    /// Whether the batch's head was read after its jobs had arrived.
    private let isFresh: Bool
    private var phase: Phase = .running
    private var calls: Set<UInt64> = []

    /// Begins a batch. If its head is only a guess, the outcome is the real one.
    init(_ batch: GroupBatch, isHeadKnown: Bool, isFresh: Bool, _ context: inout GroupContext) {
        self.batch = batch
        self.isFresh = isFresh
        reserve = batch.shortage?.part
        if isHeadKnown { context.emit(.run(batch)) } else { enter(.loading, .readHead(isAtomic: false), &context) }
    }

    var isRunning: Bool {
        if case .running = phase { true } else { false }
    }

    func awaits(_ call: UInt64) -> Bool { calls.contains(call) }

    mutating func handle(_ result: BatchResult, _ context: inout GroupContext) -> Outcome? {
        switch result.kind {
        case .needsPage(let page):
            enter(.fetching(page, isFromAll: false), .readPage(page.name, isFromAll: false), &context)
        case .proposes(let proposal) where proposal.next == nil:
            let isForSweep: Bool = batch.chores.isForSweep
            if !isForSweep, isFresh || PlantedBug.readIsNotConfirmed.isPlanted { return .committed(proposal) }
            enter(.confirming(proposal), .readHead(isAtomic: isForSweep), &context)
        case .proposes(var proposal):
            reserve = proposal.reserve
            guard batch.base.isLost, let standIn = batch.base.head else {
                write(proposal, from: 0, &context)
                break
            }
            if let next = proposal.next?.head, next.trees == standIn.trees {
                // A session is no reason to overwrite records that a disk may yet read again.
                proposal.next = KnownHead(standIn: next)
                enter(.confirming(proposal), .readHead(isAtomic: false), &context)
            } else {
                enter(.burying(standIn: KnownHead(standIn)), .buryHead, &context)
            }
        }
        return nil
    }

    mutating func handle(_ result: StoreResult, of call: UInt64, _ context: inout GroupContext) -> Outcome? {
        guard calls.remove(call) != nil else { return nil }
        switch (phase, result) {
        case (.writingPages(let proposal, let next), .written):
            write(proposal, from: next, &context)
        case (.swapping(let proposal), .written):
            return .committed(proposal)
        case (.burying(let standIn), .written):
            store(standIn, &context)
        case (_, .read(let bytes)) where bytes == GroupKeys.lossMark:
            store(KnownHead(GroupHead.standIn(id: context.generator.next())), &context)
        case (.storing(let standIn), .written):
            return .outdated(standIn)
        case (.swapping, .outdated), (.storing, .outdated):
            enter(.loading, .readHead(isAtomic: false), &context)
        case (.swapping, .failed(let failure, let isCertain)):
            return .failed(failure, isCertain: isCertain)
        case (.confirming(let proposal), .read(batch.base.bytes)) where !batch.base.isLost:
            return .committed(proposal)
        case (.confirming(let proposal), .headIsLost) where batch.base.isLost:
            return .committed(proposal)
        case (_, .headIsLost):
            if PlantedBug.lostHeadIsEmpty.isPlanted { return .outdated(.absent) }
            return .outdated(KnownHead(standIn: .standIn(id: context.generator.next())))
        case (.fetching(let reference, let isFromAll), .read(let bytes)):
            if let page = bytes.flatMap({ Page($0, of: reference) }) {
                batch.fetched.found[reference] = page
                runAgain(&context)
            } else {
                enter(.rereading(reference, wasFromAll: isFromAll), .readHead(isAtomic: isFromAll), &context)
            }
        case (.rereading(let page, wasFromAll: false), .read(batch.base.bytes)):
            enter(.fetching(page, isFromAll: true), .readPage(page.name, isFromAll: true), &context)
        case (.rereading(let page, wasFromAll: true), .read(batch.base.bytes)):
            batch.fetched.lost[page] = .rowsAreLost
            runAgain(&context)
        case (.fetching(let page, isFromAll: true), .failed(let failure, _)):
            batch.fetched.lost[page] = failure
            runAgain(&context)
        case (.loading, .read(let bytes)), (.confirming, .read(let bytes)), (.rereading, .read(let bytes)):
            do { return .outdated(try KnownHead(decoding: bytes)) } catch {
                return .failed(GroupFailure(.damaged, "the group cannot be read: \(error)"), isCertain: true)
            }
        case (_, .failed(let failure, _)):
            return .failed(failure, isCertain: true)
        default:
            return .failed(GroupFailure(.unavailable, "an owner's answer does not fit its question"), isCertain: false)
        }
        return nil
    }

    /// Writes further pages, and swaps the head once a majority has all of them.
    private mutating func write(_ proposal: BatchResult.Proposal, from first: Int, _ context: inout GroupContext) {
        let end: Int = min(first + GroupLimits.pagesInFlight - calls.count, proposal.pages.count)
        for page in proposal.pages[first..<end] {
            writtenPages.append(page.name)
            calls.insert(context.call(.writePage(page.name, page.bytes), reserve: reserve))
        }
        phase = .writingPages(proposal, next: end)
        guard calls.isEmpty || PlantedBug.headPrecedesItsPages.isPlanted && end == proposal.pages.count else { return }
        enter(.swapping(proposal), .swapHead(from: batch.base.bytes, to: proposal.next?.bytes), &context)
    }

    private mutating func store(_ standIn: KnownHead, _ context: inout GroupContext) {
        enter(.storing(standIn: standIn), .swapHead(from: GroupKeys.lossMark, to: standIn.bytes), &context)
    }

    private mutating func runAgain(_ context: inout GroupContext) {
        phase = .running
        context.emit(.run(batch))
    }

    private mutating func enter(_ next: Phase, _ call: StoreCall, _ context: inout GroupContext) {
        (phase, calls) = (next, [context.call(call, reserve: reserve)])
    }
}
