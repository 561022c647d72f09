import Coordinator
import DequeModule
import KeyQueries
import NodeControl
import NodeGate
import NodeRequests
import RPC
import RPCFraming
import Ring
import StateMachines

/// Passes each published message to all members that can be reached, once, and adds up the numbers of their
/// subscribers. The messages of one node keep their order, because they share a connection to each member.
struct ChannelRelay {
    typealias Completion = @Sendable (Result<Int, RequestFailure>) -> Void

    private struct Publication {
        let completion: Completion
        let byteCount: Int
        var subscribers: Int
        var openCalls: Int
    }

    /// How long a publisher waits for a member. The message may still arrive later.
    private static let patience: Duration = .seconds(1)
    /// The bytes of open publications from which publishers are refused, so that a member which reads loses no message.
    private static let byteLimit: Int = 8 << 20
    /// The bytes in a member's connection from which it gets no message. The control plane needs the rest of the queue.
    static let queueLimit: Int = 16 << 20
    /// The bytes of the atomic port's messages that wait instead. Their writes are applied, and cannot be repeated.
    private static let waitingByteLimit: Int = 64 << 20

    var receivers: [QueryService.Receiver] = []
    /// The questions about the subscribers of the members, which use the same connections.
    var polls: RedisPolls = RedisPolls()
    private var calls: PeerCalls<UInt64> = PeerCalls(capacity: 1 << 16)
    private var publications: [UInt64: Publication] = [:]
    private var openByteCount: Int = 0
    private var waiting: Deque<(message: ChannelMessage, completion: Completion)> = []
    private var waitingByteCount: Int = 0
    private var lastNumber: UInt64 = 0

    var nextDeadline: Instant? { calls.nextDeadline.orEarlier(polls.nextDeadline) }

    /// Passes a message to this node's subscribers, and returns their number.
    func deliver(_ message: ChannelMessage) -> Int {
        receivers.reduce(0) { $0 + $1(message) }
    }

    mutating func publish(
        _ message: ChannelMessage, in view: ClusterView, over peers: PeerConnections?, completion: @escaping Completion
    ) {
        guard let peers else { return completion(.failure(.stopped)) }
        let mayWait = message.audience == .atomic
        if openByteCount < Self.byteLimit, waiting.isEmpty || !mayWait {
            send(message, in: view, over: peers, completion: completion)
        } else if mayWait, waitingByteCount < Self.waitingByteLimit {
            waiting.append((message, completion))
            waitingByteCount += Self.cost(ofWaiting: message)
        } else {
            completion(.failure(.busy(retryAfterMilliseconds: 100)))
        }
    }

    /// Sends the waiting messages for which there is room now.
    mutating func resume(in view: ClusterView, over peers: PeerConnections?) {
        while openByteCount < Self.byteLimit, let peers, let next = waiting.popFirst() {
            waitingByteCount -= Self.cost(ofWaiting: next.message)
            send(next.message, in: view, over: peers, completion: next.completion)
        }
    }

    private static func cost(ofWaiting message: ChannelMessage) -> Int { message.byteCount + 256 }

    private mutating func send(
        _ message: ChannelMessage, in view: ClusterView, over peers: PeerConnections, completion: @escaping Completion
    ) {
        // A second more for each 8 MiB.
        let patience = Self.patience * (1 + message.byteCount / Self.byteLimit)
        lastNumber += 1
        var publication: Publication = Publication(
            completion: completion, byteCount: message.byteCount,
            subscribers: deliver(message), openCalls: 0)
        openByteCount += publication.byteCount
        for member in view.ring.members where member.id != view.own && view.isReachable(member.id) {
            guard peers.queuedByteCount(for: member.id) < Self.queueLimit,
                let id = calls.begin(lastNumber, to: member.id, until: Clock.now().advanced(by: patience))
            else { continue }
            if peers.send(to: member.id, kind: .channel, requestID: id, { message.encode(into: &$0) }) == .queued {
                publication.openCalls += 1
            } else {
                _ = calls.notSent(id)
            }
        }
        store(publication, as: lastNumber)
    }

    mutating func receive(_ frame: Frame, from node: NodeID) {
        guard let number = calls.answered(frame.requestID, by: node) else { return }
        var payload: ByteBuffer = frame.payload
        let count: Int? = frame.flags.contains(.failure) ? nil : try? payload.decodeCount(limit: 1 << 32, "subscribers")
        endCall(of: number, subscribers: count ?? 0)
    }

    mutating func lost(_ node: NodeID) {
        polls.lost(node)
        for call in calls.lost(node) { endCall(of: call.purpose, subscribers: 0) }
    }

    mutating func expire(at now: Instant) {
        polls.expire(at: now)
        for call in calls.expire(at: now) { endCall(of: call.purpose, subscribers: 0) }
    }

    /// Answers all publishers, and releases the receivers.
    mutating func stop() {
        polls.stop()
        for publication in publications.values { publication.completion(.success(publication.subscribers)) }
        for next in waiting { next.completion(.failure(.stopped)) }
        self = ChannelRelay()
    }

    private mutating func endCall(of number: UInt64, subscribers: Int) {
        guard var publication = publications.removeValue(forKey: number) else { return }
        publication.subscribers += subscribers
        publication.openCalls -= 1
        store(publication, as: number)
    }

    private mutating func store(_ publication: Publication, as number: UInt64) {
        guard publication.openCalls == 0 else { return publications[number] = publication }
        openByteCount -= publication.byteCount
        publication.completion(.success(publication.subscribers))
    }
}
