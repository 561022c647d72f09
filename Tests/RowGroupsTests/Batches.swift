import StateMachines

@testable import RowGroups

func attempt(_ program: String, number: UInt64 = 0, patience: Int = 0) -> GroupQuestion.Attempt {
    GroupQuestion.Attempt(
        number: number, ticket: Batches.ticket, program: bytes(program), age: .zero, patience: .seconds(patience),
        lifetime: .seconds(5))
}

func question(_ kind: GroupQuestion.Kind, group: String = "g", acknowledging count: Int = 0) -> GroupQuestion {
    GroupQuestion(group: bytes(group), sender: 1, call: 1, acknowledged: Array(0..<UInt64(count)), kind: kind)
}

extension GroupContext {
    /// Removes all effects, and returns the calls to the store among them.
    mutating func takeCalls() -> [(call: StoreCall, number: UInt64, reserve: ReservePart?)] {
        exchange(&effects, with: []).compactMap {
            if case .store(let call, _, let number, let reserve) = $0 { (call, number, reserve) } else { nil }
        }
    }
}

/// A group whose batches all commit. Sender 1 has a session, and the programs are those of ``Nodes``.
final class Batches {
    static let ticket: Ticket = Ticket(session: 7, epoch: 1)

    let cache: PageCache
    var limits: GroupLimits = .small
    var head: GroupHead = GroupHead(id: 1)
    var pages: [PageName: ByteBuffer] = [:]
    var room: WaitingRoom = WaitingRoom()
    var chores: GroupBatch.Chores = GroupBatch.Chores()
    var fetched: FetchedPages = FetchedPages()
    var shortage: GroupFailure?
    var isOver: Bool = false
    private var lastNumber: UInt64 = 0

    init(cacheBytes: Int = 0) {
        cache = PageCache(byteLimit: cacheBytes)
        _ = head.sessions.renew(Self.ticket, of: 1, keeping: [], limit: 1)
    }

    func batch(_ works: [Job.Work]) -> GroupBatch {
        let jobs = works.map {
            Job(serial: 1, caller: GroupCaller(node: Nodes.id(1)), sender: 1, call: 1, arrival: .zero, work: $0)
        }
        return GroupBatch(
            group: bytes("g"), base: KnownHead(head), jobs: jobs, room: room, chores: chores, seed: 0, limits: limits,
            cache: cache, shortage: shortage.map { OwnersRoom.Shortage(failure: $0) }, fetched: fetched)
    }

    /// Runs programs as requests whose numbers count from 1.
    @discardableResult
    func run(_ programs: String..., patience: Int = 0) -> [String] {
        let works: [Job.Work] = programs.map {
            lastNumber += 1
            return .run(attempt($0, number: lastNumber, patience: patience))
        }
        return perform(works)
    }

    /// Returns for each answer its output, the kind of its failure, or else its own kind.
    func perform(_ works: [Job.Work]) -> [String] {
        let result = batch(works).perform(
            interpreter: Nodes.interpret, load: { self.pages[$0] }, isOver: { self.isOver })
        guard case .proposes(let proposal) = result.kind else { return ["needsPage"] }
        head = proposal.next?.head ?? head
        room = proposal.room
        for page in proposal.pages { pages[page.name] = page.bytes }
        return proposal.answers.map {
            switch $0.answer {
            case .done(let output, _): String(buffer: output)
            case .failed(let failure): "\(failure.kind)"
            default: caseName($0.answer)
            }
        }
    }

    func losePages(as failure: GroupFailure = .rowsAreLost) {
        pages = [:]
        for top in head.trees.tops { fetched.lost[top] = failure }
    }
}
