import KeyQueries
import NodeCore
import NodeGate
import RPC
import Ring
import StateMachines
import WireFormat

/// Passes a question about scripts to all other members that can be reached, and that know such questions.
struct ScriptRelay {
    typealias Completion = @Sendable (ByteBuffer?) -> Void

    /// How long a client waits for a member.
    private static let patience: Duration = .seconds(1)

    /// `nil` if this node has no Redis port.
    var keeper: ScriptService.Keeper?
    private var calls: PeerCalls<UInt64> = PeerCalls(capacity: 1 << 16)
    private var questions: [UInt64: (completion: Completion, openCalls: Int)] = [:]
    private var lastNumber: UInt64 = 0

    var nextDeadline: Instant? { calls.nextDeadline }

    mutating func ask(
        _ question: ScriptQuestion, in view: ClusterView, over peers: PeerConnections?, completion: @escaping Completion
    ) {
        lastNumber += 1
        var openCalls: Int = 0
        for member in view.ring.members where member.id != view.own && view.isReachable(member.id) {
            guard let peers, member.supports(.sharedScripts),
                let id = calls.begin(lastNumber, to: member.id, until: Clock.now().advanced(by: Self.patience))
            else { continue }
            if peers.send(to: member.id, kind: .script, requestID: id, { question.encode(into: &$0) }) == .queued {
                openCalls += 1
            } else {
                _ = calls.notSent(id)
            }
        }
        if openCalls > 0 { questions[lastNumber] = (completion, openCalls) } else { completion(nil) }
    }

    mutating func receive(_ frame: Frame, from node: NodeID) {
        guard let number = calls.answered(frame.requestID, by: node) else { return }
        var payload: ByteBuffer = frame.payload
        endCall(of: number, with: frame.flags.contains(.failure) ? nil : try? ScriptAnswer(decoding: &payload).source)
    }

    mutating func lost(_ node: NodeID) {
        for call in calls.lost(node) { endCall(of: call.purpose, with: nil) }
    }

    mutating func expire(at now: Instant) {
        for call in calls.expire(at: now) { endCall(of: call.purpose, with: nil) }
    }

    /// Answers all clients, and releases the keeper.
    mutating func stop() {
        for question in questions.values { question.completion(nil) }
        self = ScriptRelay()
    }

    private mutating func endCall(of number: UInt64, with source: ByteBuffer?) {
        guard let (completion, openCalls) = questions.removeValue(forKey: number) else { return }
        if source == nil, openCalls > 1 { questions[number] = (completion, openCalls - 1) } else { completion(source) }
    }
}
