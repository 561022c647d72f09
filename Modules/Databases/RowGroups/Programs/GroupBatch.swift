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
    package var limits: GroupLimits
    let cache: PageCache
    /// The owners' lack of room. The batch then uses the reserve, and the ledger decides what may add to the rows.
    let shortage: OwnersRoom.Shortage?
    var ledger: ReserveLedger = ReserveLedger()
    /// See ``OwnersRoom/doubted``.
    var doubted: [ReservePart?] = []
    var areWritesHeld: Bool = false
    var fetched: FetchedPages = FetchedPages()
    /// The round of an ``OwnerReader``; `nil` in the batch of a runner.
    var round: UInt64?

    /// Runs the programs if that is quick: they are few, small and brief, and all their pages are in memory. Otherwise
    /// it returns `nil`, and the driver uses ``perform(interpreter:load:isStored:isOver:)``.
    ///
    /// - Parameter load: Returns a page if the store has it in memory.
    package func performIfQuick(
        isBrief: (_ program: ByteBuffer) -> Bool, interpreter: @escaping GroupInterpreter,
        load: @escaping (PageName) -> ByteBuffer?
    ) -> BatchResult? {
        guard jobs.count <= (round == nil ? 8 : 64), chores.expired.isEmpty, !chores.isForSweep, room.isEmpty,
            fetched.found.isEmpty, fetched.lost.isEmpty,
            jobs.allSatisfy({ $0.byteCount <= limits.pageBytes && $0.attempt.map { isBrief($0.program) } ?? true })
        else { return nil }
        let result: BatchResult = perform(interpreter: interpreter, load: load)
        guard case .needsPage(let page) = result.kind else { return result }
        guard PlantedBug.uncachedPageIsLost.isPlanted else { return nil }
        var again: GroupBatch = self
        again.fetched.lost[page] = .rowsAreLost
        return again.perform(interpreter: interpreter, load: load)
    }

    /// Runs the programs.
    ///
    /// - Parameters:
    ///   - load: Reads a page from this node's store, or returns `nil`.
    ///   - isStored: Whether the store has a page, and knows of no damage in it. It reads nothing.
    ///   - isOver: Whether to leave the remaining programs to the next batch. At least one runs.
    package func perform(
        interpreter: @escaping GroupInterpreter, load: @escaping (PageName) -> ByteBuffer?,
        isStored: @escaping (PageName) -> Bool = { _ in false }, isOver: @escaping () -> Bool = { false }
    ) -> BatchResult {
        let reader: PageReader = PageReader(cache: cache, fetched: fetched, load: load)
        reader.isStored = isStored
        var execution: Execution = Execution(of: self, reader: reader, interpreter: interpreter, isOver: isOver)
        while execution.runNext(), execution.hasRoom {}
        let kind: BatchResult.Kind = reader.missing.map { .needsPage($0) } ?? .proposes(execution.finish())
        return BatchResult(group: group, kind: kind, round: round)
    }
}

/// What running a ``GroupBatch`` has given.
package struct BatchResult: Sendable {
    enum Kind: Sendable {
        case needsPage(PageReference)
        /// Boxed, or each event would have its size.
        indirect case proposes(Proposal)
    }

    /// What takes effect if the head is still the batch's.
    struct Proposal: Sendable {
        /// The next head; `nil` if nothing is written.
        var next: KnownHead?
        var pages: [(name: PageName, bytes: ByteBuffer)] = []
        var garbage: [Garbage] = []
        /// That of the large outputs, which no pin shares.
        var outputGarbage: [Garbage] = []
        var answers: [(job: Job, answer: GroupAnswer.Kind)] = []
        /// The number of the batch's jobs that have run.
        var jobCount: Int = 0
        /// Those among them that have to run again after the hold.
        var heldJobs: [Job] = []
        var holdRequests: [WriteHold.Request] = []
        var room: WaitingRoom
        var usedCopies: [UInt64] = []
        var ledger: ReserveLedger = ReserveLedger()
        /// The part of the reserve that the pages and the head may use.
        var reserve: ReservePart?
        /// A page that no head names, and that only tests for room.
        var probe: PageName?
    }

    let group: ByteBuffer
    let kind: Kind
    var round: UInt64?
}
