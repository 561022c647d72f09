import Causality
import NodeControl
import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct KeyExplanationTests {
    private let key = ByteBuffer(string: "cart")
    private let ring = HashRing(
        Membership(
            (1...5).map {
                Member(
                    id: NodeID(high: 1, low: $0), name: "n\($0)", host: "10.0.0.1", port: 7400, state: .up,
                    holdings: .none(of: 1024))
            }), configuration: .standard)
    private var owners: [NodeID] { ring.ownerIDs(of: PartitionID(index: 0)) }

    /// Returns the report of a copy with concurrent values that expire at these times.
    private func report(_ expiries: [UInt64], of key: ByteBuffer, hints: [NodeID] = []) -> CopyReport {
        var object = Object()
        for expiry in expiries {
            object.write(
                .value(key, contentType: ""), expiry: expiry, timestamp: .zero, seeing: .seen(CausalContext()),
                as: ActorID(node: owners[0], epoch: expiry))
        }
        return .described([TransferEntry(key: key, object: object)], isDamaged: false, hintRecipients: hints)
    }

    @Test func `each copy is compared with the merge of all, those of fallbacks too`() {
        let others = ring.members.map(\.id).filter { !owners.contains($0) }
        let reports = [
            owners[0]: report([10, 30], of: key, hints: [owners[1]]), owners[1]: report([10], of: key),
            owners[2]: report([40], of: ByteBuffer(string: "same token")), others[0]: report([30], of: key),
            others[1]: .described([], isDamaged: false, hintRecipients: []),
        ]
        let explanation = KeyExplanation(key: key, token: 0, in: ring, reports: reports, at: 20)
        #expect(explanation.versions.map(\.kind) == [.expired, .value])
        #expect(explanation.replicas.map(\.state) == [.current, .behind, .missing, .behind])
        #expect(explanation.replicas.map(\.role) == [.receiving, .receiving, .receiving, .fallback])
        #expect(explanation.replicas.map(\.hintsFor) == [["n\(owners[1].low)"], [], [], []])
    }

    @Test func `a token leads to its key, and neither damage nor silence counts as a missing copy`() {
        let reports = [
            owners[0]: .described([], isDamaged: true, hintRecipients: []), owners[2]: report([30], of: key),
        ]
        let explanation = KeyExplanation(key: nil, token: 0, in: ring, reports: reports, at: 20)
        #expect(explanation.key == "cart")
        #expect(explanation.replicas.map(\.state) == [.damaged, .unknown, .current])
    }

    @Test func `members that hold the partition without owning it follow the owners`() {
        var members = ring.members
        for index in members.indices { members[index].holdings = .all(of: 1024) }
        let held = HashRing(Membership(members), configuration: .standard)
        let explanation = KeyExplanation(key: key, token: 0, in: held, reports: [:], at: 20)
        #expect(explanation.replicas.map(\.role) == [.owner, .owner, .owner, .holder, .holder])
    }

    @Test func `a copy that lacks only a promise is current, but keeps the tombstone from being reaped`() throws {
        let actor = ActorID(node: owners[0], epoch: 1)
        let ballots = [1, 2].map { Ballot(generation: .first, round: $0, bootID: 0xab << 32, attempt: 7) }
        var plain = Object()
        let put = plain.write(.value(key, contentType: ""), timestamp: .zero, seeing: .everythingHere, as: actor)
        var (voted, deleted, vote) = (plain, plain, Vote())
        voted.merge(Object(promising: ballots[0]))
        let promised = voted
        deleted.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: actor)
        vote.advance(to: deleted)
        vote.position = Vote.Position(ballots[0], step: 3)
        voted.cast(vote)
        var outbid = voted
        outbid.merge(Object(promising: ballots[1]))
        let reports = zip(owners, [outbid, voted, promised]).map { owner, copy in
            (owner, CopyReport.described([TransferEntry(key: key, object: copy)], isDamaged: false, hintRecipients: []))
        }
        var all = Dictionary(uniqueKeysWithValues: reports)
        for member in ring.members where all[member.id] == nil {
            all[member.id] = .described([], isDamaged: false, hintRecipients: [])
        }

        let explanation = KeyExplanation(key: key, token: 0, in: ring, reports: all, at: 20)
        let registers = explanation.replicas.compactMap(\.register)
        #expect(explanation.versions.map(\.kind) == [.tombstone])
        #expect(explanation.replicas.map(\.state) == [.current, .current, .behind])
        #expect(explanation.replicas.map(\.isRegisterBehind) == [nil, true, nil])
        #expect(explanation.reapBlockedBy == explanation.replicas.dropFirst().map(\.name).sorted())
        #expect(registers.map(\.promise) == ["0.2.ab.7", "0.1.ab.7", "0.1.ab.7"])
        #expect(registers.map(\.vote) == ["0.1.ab.7+3", "0.1.ab.7+3", nil])
        #expect(registers.map(\.hasVoted) == [false, true, false])
        #expect(registers.map { $0.hidden.map(\.dot) } == [["\(put)"], ["\(put)"], []])
    }
}
