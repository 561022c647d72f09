import StateMachines
import Testing

@testable import RowGroups

@Suite struct SalvageTests {
    private let members: [NodeID] = (0..<3).map { NodeID(high: 0, low: $0) }

    /// Runs a salvage among members that keep some trees, through the encodings. Returns its end and the group's rows.
    private func salvage(
        _ trees: [StoredTree?], isDamaged: Bool = true, silent: NodeID? = nil, lookingAt current: GroupTrees? = nil
    ) throws -> (end: Salvage.Step, rows: GroupRows) {
        let reader = try StoredTree().reader
        let rows = GroupRows(current ?? GroupTrees(), version: 0, reader: reader, limits: GroupLimits())
        var salvage = Salvage(of: bytes("g"), onlyLooks: current != nil, seed: 0)
        var step = salvage.firstStep
        while case .ask(let sent, let member) = step {
            let request = try SalvageRequest(decoding: sent.encoded)
            let answer: SalvageRequest.Answer
            if request.action == .scrub {
                answer = isDamaged ? .failure(.rowsAreLost) : .success(ByteBuffer())
            } else if let program = request.groupRequest(within: .zero)?.program {
                let end = try SalvageRequest.run(program, on: rows)
                answer = .success(try #require(end).output)
            } else if let member, member == silent {
                answer = .failure(.timeout)
            } else {
                let tree = member.flatMap { trees[Int($0.low)] }
                let kept = tree.flatMap { tree in KeptState(head: tree.head.encoded) { tree.pages[$0] } }
                answer = request.answer(from: kept, replicas: members)
            }
            step = salvage.handle(SalvageRequest.decode(answer: SalvageRequest.encode(answer)))
        }
        return (step, rows)
    }

    @Test func `the draft gets the newest state that can be read`() throws {
        let older = try StoredTree(rows: 50)
        let newer = try StoredTree(rows: 60)
        try newer.run { for number in 0..<5 { try $0.set(key(number), to: ByteBuffer(repeating: 1, count: 100_000)) } }
        let first = try salvage([newer, nil, older])
        #expect(first.end == .install(draft: 1, keptBy: members[0]))
        #expect(try first.rows.count(in: .all) == 60)
        newer.pages = [:]
        let second = try salvage([newer, nil, older])
        #expect(second.end == .install(draft: 2, keptBy: members[2]))
        #expect(try second.rows.count(in: .all) == 50)
    }

    @Test func `an intact group never goes back`() throws {
        #expect(try salvage([StoredTree(rows: 50), nil, nil], isDamaged: false, silent: members[1]).end == .leave)
    }

    @Test func `a damaged group is not given up while a replica is silent`() throws {
        #expect(try salvage([nil, nil, nil], silent: members[1]).end == .fail(.timeout))
        #expect(try salvage([nil, nil, nil]).end == .leave)
    }

    @Test func `a read of a state that was replaced meanwhile fails`() throws {
        let kept = KeptState(head: try StoredTree(rows: 1).head.encoded) { _ in nil }
        let answer = SalvageRequest(.read, of: bytes("g"), number: 1).answer(from: kept, replicas: [])
        #expect(throws: GroupFailure.self) { try answer.get() }
    }

    @Test func `a request has these bytes`() {
        let request = SalvageRequest(.write, of: bytes("g"), number: 2, bytes: bytes("r"))
        #expect(request.encoded == ByteBuffer(bytes: [254, 5, 1, 103, 0, 0, 0, 0, 0, 0, 0, 2, 1, 114]))
    }

    @Test func `an offer says how far it goes back, without reading a page`() throws {
        let kept = try StoredTree(rows: 50)
        let current = try StoredTree(rows: 50)
        for round in 1...3 {
            try current.run { for number in 0..<200 { try $0.set(key(number), to: bytes("round \(round)")) } }
        }
        let known = try salvage([kept, nil, nil], lookingAt: current.head.trees)
        #expect(known.end == .offer(keptBy: members[0], commitsBehind: 3))
        let unknown = try salvage([kept, nil, nil], lookingAt: GroupTrees())
        #expect(unknown.end == .offer(keptBy: members[0], commitsBehind: 0))
    }
}
