import Coordinator
import Gossip
import NodeControl
import NodeRequests
import RPCFraming
import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct ControlCallsTests {
    private static let node = NodeID(high: 1, low: 1)
    private static let other = NodeID(high: 2, low: 2)
    private static let ticket = ControlTicket.transfer(.hints, TransferTicket(rawValue: 7))

    private func name(_ outcome: ControlCalls.Outcome?) -> String {
        switch outcome {
        case .report(let number, let report): "report \(number) \(report == nil ? "failed" : "answered")"
        case .delivery(let number, let isStored): "delivery \(number) \(isStored ? "stored" : "failed")"
        case nil: "nothing"
        case .event(.exchangeAnswered): "exchange answered"
        case .event(.exchangeFailed): "exchange failed"
        case .event(.handoffAnswered(let ticket, _)): ticket == Self.ticket ? "handoff answered" : "another ticket"
        case .event(.handoffFailed(let ticket)): ticket == Self.ticket ? "handoff failed" : "another ticket"
        case .event: "another event"
        case .statistics(let number, let statistics): "\(number): \(statistics?.keys.description ?? "none")"
        }
    }

    private func answer(_ answer: ControlResponse, to number: UInt64, flags: FrameFlags = .reply) -> Frame {
        var payload = ByteBuffer()
        answer.encode(into: &payload)
        return Frame(header: FrameHeader(kind: answer.kind, flags: flags, requestID: number), payload: payload)
    }

    private func begin(
        _ purpose: ControlCalls.Purpose, to node: NodeID, _ calls: inout ControlCalls
    ) throws -> UInt64 {
        let number = calls.begin(purpose, to: node, at: .zero)
        return try #require(number)
    }

    private func receive(_ frame: Frame, by node: NodeID, _ calls: inout ControlCalls) -> String {
        var flaw: String?
        let outcome = name(calls.answered(frame, by: node, knowing: Membership(), flaw: &flaw))
        return flaw == nil ? outcome : outcome + ", malformed"
    }

    private func expect(_ outcome: String, _ expected: String, sourceLocation: SourceLocation = #_sourceLocation) {
        #expect(outcome == expected, sourceLocation: sourceLocation)
    }

    @Test func `a request has one outcome, and only the node that received it can answer it`() throws {
        var calls = ControlCalls()
        let number = try begin(.handoff(Self.ticket), to: Self.node, &calls)
        let delivered = answer(.handoff(.delivered), to: number)
        let outcomes = [Self.other, Self.node, Self.node].map { receive(delivered, by: $0, &calls) }
        #expect(outcomes == ["nothing", "handoff answered", "nothing"])
        let late = [calls.notSent(number)].compactMap(\.self) + calls.lost(Self.node) + calls.expire(at: .distantFuture)
        #expect(late.isEmpty && calls.count == 0)
    }

    @Test func `a malformed response and a reported failure both fail the request`() throws {
        var calls = ControlCalls()
        let first = try begin(.exchange, to: Self.node, &calls)
        expect(receive(answer(.handoff(.delivered), to: first), by: Self.node, &calls), "exchange failed, malformed")
        let second = try begin(.statistics(9), to: Self.node, &calls)
        let refusal = answer(
            .statistics(NodeStatistics(keys: 1, bytes: 1, hintsPending: 0)), to: second, flags: [.reply, .failure])
        expect(receive(refusal, by: Self.node, &calls), "9: none")
        let third = try begin(.statistics(10), to: Self.node, &calls)
        let numbers = answer(.statistics(NodeStatistics(keys: 3, bytes: 1, hintsPending: 0)), to: third)
        expect(receive(numbers, by: Self.node, &calls), "10: 3")
    }

    @Test func `requests fail after their timeout, and when the connection is lost`() throws {
        var calls = ControlCalls()
        _ = calls.begin(.handoff(Self.ticket), to: Self.node, at: .zero)
        _ = calls.begin(.exchange, to: Self.node, at: .zero)
        _ = calls.begin(.statistics(1), to: Self.other, at: .zero)
        for (seconds, failed) in [(1, ["1: none"]), (5, ["exchange failed"]), (60, ["handoff failed"])] {
            let due = Instant.zero.advanced(by: .seconds(seconds))
            #expect(calls.nextDeadline == due)
            let early = calls.expire(at: due.advanced(by: .nanoseconds(-1)))
            let outcomes = calls.expire(at: due).map { name($0) }
            #expect(early.isEmpty && outcomes == failed)
        }
        _ = calls.begin(.exchange, to: Self.node, at: .zero)
        _ = calls.begin(.exchange, to: Self.other, at: .zero)
        let outcomes = calls.lost(Self.node).map { name($0) }
        #expect(outcomes == ["exchange failed"] && calls.count == 1)
    }

    @Test func `clients can send requests about keys, status and statistics, and nodes all kinds`() {
        let routes: [(FrameKind, peer: RequestRoute?, client: RequestRoute?)] = [
            (.request, .shard, .shard), (.replica, .shard, nil), (.handoff, .control, nil), (.exchange, .control, nil),
            (.pushPull, .control, nil), (.query, .status, .status), (.statistics, .control, .control),
            (.backup, .backup, .backup), (.formation, nil, nil), (FrameKind(rawValue: 99), nil, nil),
        ]
        for (kind, peer, client) in routes {
            #expect((try? RequestRoute(to: kind, ofPeer: true)) == peer, "kind \(kind.rawValue)")
            #expect((try? RequestRoute(to: kind, ofPeer: false)) == client, "kind \(kind.rawValue)")
        }
    }
}
