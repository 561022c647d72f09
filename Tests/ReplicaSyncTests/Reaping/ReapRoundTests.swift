import Causality
import Ring
import StateMachines
import Testing

@testable import ReplicaSync

/// Four members, of which the first three own both partitions.
let nodes = (0..<4).map { NodeID(high: 1, low: $0) }
let view = TransferView(own: nodes[0], epoch: .zero, partitionCount: 2, members: nodes, isReachable: { _ in true }) {
    _ in
    (Array(nodes[..<3]), Array(nodes[..<3]))
}
/// An entry in each partition.
let entries = [Entry(token: 1, hash: 1), Entry(token: .max, hash: 2)]

func survey(_ generation: UInt64, _ condition: StoreSurvey.Condition = .sound) -> StoreSurvey {
    StoreSurvey(
        generation: ReapGeneration(generation), condition: condition, incidents: 0, sequence: 0, used: .none(of: 2))
}

@Suite struct ReapRoundTests {
    /// The steps of a round without faults: baseline, confirm, measure, four advances, confirm again, drop.
    private static let polls = [0, 2, 3, 4, 5, 6]

    /// Runs a round among members of generation 10. `change` can alter the answer of one member in one step.
    private func run(step wanted: Int = -1, at member: Int = 3, _ change: (inout ReapAnswer?) -> Void = { _ in })
        -> (dropped: [Entry], generation: UInt64, blockers: Set<NodeID>)
    {
        var round = ReapRound(entries, view: view, highest: .first, configuration: ReapConfiguration())
        var (dropped, generation) = ([Entry](), UInt64(10))
        for step in 0..<20 where !round.isOver {
            let answers: [ReapRound.Reply] = round.requests.map { node, request in
                var response: ReapAnswer? = .confirmed(except: [])
                if case .poll(let next, let since) = request {
                    #expect(since == (step == 0 ? .max : 100 * node.low))
                    #expect(next.number <= generation + 1)
                    generation = max(generation, next.number)
                    var state = survey(generation)
                    state.sequence = 100 * node.low + UInt64(step)
                    response = .surveyed(state)
                } else if case .drop(let entries) = request {
                    (dropped, response) = (entries, .dropped)
                }
                if step == wanted, node == nodes[member] { change(&response) }
                return (node, response)
            }
            round.handle(answers, at: .zero)
        }
        #expect(round.isOver && round.reapedCount == dropped.count)
        return (dropped, generation, round.blockers)
    }

    private func surveyed(_ change: @escaping (inout StoreSurvey) -> Void) -> (inout ReapAnswer?) -> Void {
        { response in
            guard case .surveyed(var state) = response else { return }
            change(&state)
            response = .surveyed(state)
        }
    }

    @Test func `tombstones are dropped four generations after the highest that was measured`() {
        #expect(run() == (entries, 14, []))
        #expect(run(step: 2, surveyed { $0.generation = ReapGeneration(11) }) == (entries, 15, []))
    }

    @Test(arguments: polls)
    func `a member that cannot vouch for its store ends the round`(step: Int) {
        let flaws: [(inout ReapAnswer?) -> Void] = [
            { $0 = nil }, { $0 = .dropped }, surveyed { $0.condition = .incomplete },
            surveyed { $0.condition = .suspended }, surveyed { $0.incidents = 1 },
            surveyed { $0.generation = ReapGeneration(8) }, surveyed { $0.used = .none(of: 4) },
        ]
        for flaw in flaws {
            let result = run(step: step, flaw)
            #expect(result.dropped.isEmpty && result.blockers == [nodes[3]])
        }
    }

    @Test func `a member that does not advance ends the round`() {
        #expect(run(step: 6, surveyed { $0.generation = ReapGeneration(13) }).dropped.isEmpty)
    }

    @Test(arguments: polls)
    func `a partition leaves the round if a member has used it that does not own it`(step: Int) {
        let use = surveyed { $0.used.insert(PartitionID(index: 0)) }
        #expect(run(step: step, use) == ([entries[1]], 14, [nodes[3]]))
        #expect(run(step: step, at: 2, use).dropped == entries)
    }

    @Test(arguments: 0..<3)
    func `a key that has changed while the generations advanced is not dropped anywhere`(owner: Int) {
        #expect(run(step: 7, at: owner) { $0 = .confirmed(except: [1]) } == ([entries[0]], 14, [nodes[owner]]))
        #expect(run(step: 7, at: owner) { $0 = nil } == ([], 14, [nodes[owner]]))
    }

    @Test(arguments: [(1, 0, 7), (2, 0, 8), (20, 0, 12), (20, 3, 7)] as [(Int, UInt64, Int)])
    func `neither short generations nor other leaders make a round shorter than seven seconds`(
        period: Int, advancedByOthers: UInt64, seconds: Int
    ) {
        var round = ReapRound(
            entries, view: view, highest: .first, configuration: ReapConfiguration(period: .seconds(period)))
        let start = Instant.zero.advanced(by: .seconds(100))
        var now = start
        while !round.isOver {
            now = round.nextStep(after: now)
            let others = now > start ? advancedByOthers : 0
            round.handle(
                round.requests.map { node, request in
                    switch request {
                    case .poll(let next, _): (node, .surveyed(survey(next.number + others)))
                    case .confirm: (node, .confirmed(except: []))
                    case .drop: (node, .dropped)
                    }
                }, at: now)
        }
        #expect(now == start.advanced(by: .seconds(seconds)) && round.reapedCount == 2)
    }

    @Test(arguments: 0..<3)
    func `a key leaves the round if an owner does not confirm it`(owner: Int) {
        #expect(run(step: 1, at: owner) { $0 = .confirmed(except: [1]) } == ([entries[0]], 14, [nodes[owner]]))
        for response in [ReapAnswer.confirmed(except: [0, 1]), .confirmed(except: [2]), nil] {
            #expect(run(step: 1, at: owner) { $0 = response } == ([], 10, [nodes[owner]]))
        }
    }
}
