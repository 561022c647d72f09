import Coordinator
import KeyQueries
import NodeControl
import NodeGate
import NodeRequests
import RPC
import RPCFraming
import Ring
import StateMachines

/// Asks the Redis ports of all members that can be reached a question, and collects their answers.
///
/// A member that cannot be reached is left out, as it is when a message is published.
struct RedisPolls {
    typealias Completion = @Sendable (PollResult) -> Void

    private struct Poll {
        let completion: Completion
        var result: PollResult = PollResult()
        var byteCount: Int = 0
        var openCalls: Int = 0
        var silentMembers: [MissingMember] = []
    }

    private static let patience: Duration = .seconds(1)
    /// The bytes that the answers to all open polls may take.
    private static let byteLimit: Int = 4 * RedisAnswer.byteLimit
    private static let busy: RequestFailure = .busy(retryAfterMilliseconds: 100)

    var respondents: [PollService.Respondent] = []
    private var calls: PeerCalls<(poll: UInt64, member: MissingMember)> = PeerCalls(capacity: 1 << 12)
    private var polls: [UInt64: Poll] = [:]
    private var openByteCount: Int = 0
    private var lastNumber: UInt64 = 0

    var nextDeadline: Instant? { calls.nextDeadline }

    /// Returns the answer of this node.
    func answer(_ question: RedisQuestion) -> RedisAnswer {
        RedisAnswer(respondents.flatMap { $0(question) })
    }

    mutating func begin(
        _ question: RedisQuestion, in view: ClusterView, over peers: PeerConnections?, completion: @escaping Completion
    ) {
        guard let peers else { return completion(PollResult(failure: .stopped)) }
        lastNumber += 1
        var poll: Poll = Poll(completion: completion)
        let reachable: [Member] = view.ring.members.filter { $0.id != view.own && view.isReachable($0.id) }
        add(answer(question), of: view.own, to: &poll)
        for member in reachable {
            let call: (UInt64, MissingMember) = (lastNumber, MissingMember(id: member.id, name: member.name))
            guard peers.queuedByteCount(for: member.id) < ChannelRelay.queueLimit,
                let id = calls.begin(call, to: member.id, until: Clock.now().advanced(by: Self.patience))
            else {
                poll.result.failure = poll.result.failure ?? Self.busy
                continue
            }
            if peers.send(to: member.id, kind: .redis, requestID: id, { question.encode(into: &$0) }) == .queued {
                poll.openCalls += 1
            } else if let call = calls.notSent(id) {
                poll.silentMembers.append(call.purpose.member)
            }
        }
        store(poll, as: lastNumber)
    }

    mutating func receive(_ frame: Frame, from node: NodeID) {
        guard let call = calls.answered(frame.requestID, by: node) else { return }
        var payload: ByteBuffer = frame.payload
        end(call, with: frame.flags.contains(.failure) ? nil : try? RedisAnswer(decoding: &payload))
    }

    mutating func lost(_ node: NodeID) {
        for call in calls.lost(node) { end(call.purpose, with: nil) }
    }

    mutating func expire(at now: Instant) {
        for call in calls.expire(at: now) { end(call.purpose, with: nil) }
    }

    /// Ends all polls.
    func stop() {
        for poll in polls.values { poll.completion(PollResult(failure: .stopped)) }
    }

    private mutating func end(_ call: (poll: UInt64, member: MissingMember), with answer: RedisAnswer?) {
        guard var poll = polls.removeValue(forKey: call.poll) else { return }
        if let answer { add(answer, of: call.member.id, to: &poll) } else { poll.silentMembers.append(call.member) }
        poll.openCalls -= 1
        store(poll, as: call.poll)
    }

    private mutating func add(_ answer: RedisAnswer, of node: NodeID, to poll: inout Poll) {
        let byteCount: Int = answer.byteCount
        guard openByteCount + byteCount <= Self.byteLimit else {
            let fitsAlone: Bool = poll.byteCount + byteCount <= Self.byteLimit
            poll.result.failure = fitsAlone ? Self.busy : .invalid("the members have too many names for one answer")
            return
        }
        poll.result.answers[node] = answer
        poll.byteCount += byteCount
        openByteCount += byteCount
    }

    private mutating func store(_ poll: Poll, as number: UInt64) {
        guard poll.openCalls == 0 else { return polls[number] = poll }
        openByteCount -= poll.byteCount
        var result: PollResult = poll.result
        if result.failure == nil, !poll.silentMembers.isEmpty {
            result.failure = .unavailable(
                required: result.answers.count + poll.silentMembers.count, available: result.answers.count,
                missing: poll.silentMembers, outcome: .notApplied)
        }
        poll.completion(result)
    }
}
