import Causality
import ClusterMessages
import Coordinator
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import RedisScripts
import StateMachines
import Tracing

@testable import Consensus

/// A node that keeps objects in a dictionary, and can hold requests back.
// Unchecked, because a test uses its node on one thread.
final class FakeNode: NodeService, QueryService, PollService, @unchecked Sendable {
    let valueByteLimit = 1 << 20
    var objects: [ByteBuffer: Object] = [:]
    var failures: [ByteBuffer: RequestFailure] = [:]
    var wall: UInt64 = 1_763_800_000_000
    /// Whether atomic operations can run.
    var hasMajority = true
    /// Whether requests wait for ``release(at:)``.
    var isHolding = false
    private(set) var held: [(request: KeyRequest, completion: @Sendable (KeyResponse) -> Void)] = []
    /// The response to each listing, or `nil` to list the ``objects``.
    var listResponse: ListResponse?
    /// The number of objects after which a page ends.
    var pageSize = 1000
    /// The responses that come before ``listResponse``.
    var firstListResponses: [ListResponse] = []
    private(set) var listRequests: [ListRequest] = []
    var members: [MemberStatus] = []
    var replicas: Int = 3
    var sites: [SiteStatus]?
    /// Whether a status that needs the other members never comes.
    var areMembersFrozen = false
    /// The trace context of each request.
    private(set) var contexts: [ServiceContext?] = []
    /// The payloads of the messages that it was asked to publish.
    private(set) var published: [String] = []
    /// Whether the completions of messages wait in ``heldMessages``.
    var isHoldingMessages = false
    private(set) var heldMessages: [@Sendable (Result<Int, RequestFailure>) -> Void] = []
    /// What a poll gets besides the answer of this node.
    var otherAnswers = PollResult()
    private var respondents: [Respondent] = []
    private var receivers: [Receiver] = []
    private var writes: UInt16 = 0
    private var keysWithVotes: Set<ByteBuffer> = []
    private let actor = ActorID(node: NodeID(high: 1, low: 2), epoch: 1)

    var heldKeys: [String] { held.map { String(buffer: $0.request.key) } }

    func perform(_ request: KeyRequest, via _: RequestInterface, completion: @escaping @Sendable (KeyResponse) -> Void)
    {
        contexts.append(ServiceContext.current)
        if isHolding { held.append((request, completion)) } else { completion(answer(request)) }
    }

    func release(at index: Int = 0) {
        let (request, completion) = held.remove(at: index)
        completion(answer(request))
    }

    /// Writes a value as another client would.
    func put(_ key: String, _ value: String, as type: String = "text/plain", seeing: WriteContext = .everythingHere) {
        let content = Sibling.Content.value(ByteBuffer(string: value), contentType: type)
        _ = answer(.put(PutRequest(key: ByteBuffer(string: key), content: content, seeing: seeing)))
    }

    func siblings(of key: String) -> [Sibling] {
        objects[ByteBuffer(string: key)]?.liveSiblings(at: wall) ?? []
    }

    private func answer(_ request: KeyRequest) -> KeyResponse {
        if let failure = failures[request.key] { return .failed(failure) }
        if case .get = request { return read(request.key) }
        writes += 1
        let timestamp = HybridTimestamp(milliseconds: wall, counter: writes)
        if case .atomic(let command) = request { return apply(command.operation, to: command.key, at: timestamp) }
        guard case .put(let put) = request else { return .absent }
        var object = objects[put.key] ?? Object()
        guard put.precondition.holds(for: object, at: wall) else { return .failed(.preconditionFailed) }
        let dot = object.write(
            put.content, expiry: put.expiry.time(from: wall), timestamp: timestamp, seeing: put.seeing, as: actor)
        objects[put.key] = object
        return .written(dot: dot, object: nil)
    }

    private func read(_ key: ByteBuffer) -> KeyResponse {
        objects[key].map { .found($0) } ?? .absent
    }

    private func apply(_ operation: AtomicOperation, to key: ByteBuffer, at timestamp: HybridTimestamp) -> KeyResponse {
        if operation.needsVote, !keysWithVotes.contains(key) { return read(key) }
        guard hasMajority else {
            return .failed(.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied))
        }
        var evaluation = Evaluation(
            of: objects[key] ?? Object(), as: actor, timestamp: timestamp, wall: wall, limits: SiblingLimits(),
            interpreter: RedisInterpreter.run)
        let response = evaluation.apply(operation)
        objects[key] = evaluation.object
        keysWithVotes.insert(key)
        return response
    }

    func list(_ request: ListRequest, completion: @escaping @Sendable (ListResponse) -> Void) {
        listRequests.append(request)
        guard firstListResponses.isEmpty else { return completion(firstListResponses.removeFirst()) }
        if let listResponse { return completion(listResponse) }
        let rest = objects.keys.filter { token(of: $0) >= request.cursor }.sorted { token(of: $0) < token(of: $1) }
        let keys = rest.prefix(pageSize).filter { key in
            key.readableBytesView.starts(with: request.prefix.readableBytesView)
                && objects[key]?.isDeleted(at: wall) == false
                && (!request.isOfLastWrites || objects[key]?.latest(at: wall) != nil)
        }
        completion(.success(KeyPage(keys: keys, next: rest.dropFirst(pageSize).first.map(token))))
    }

    private func token(of key: ByteBuffer) -> UInt64 {
        key.readableBytesView.reduce(1) { ($0 ^ UInt64($1)) &* 0x9E37_79B9_7F4A_7C15 } << 11
    }

    func clusterStatus(completion: @escaping @Sendable (ClusterStatus) -> Void) {
        if !areMembersFrozen { knownStatus(completion: completion) }
    }

    func knownStatus(completion: @escaping @Sendable (ClusterStatus) -> Void) {
        var status = ClusterStatus(
            cluster: "toys", epoch: 1, partitions: 8, replicas: replicas, self: "01", members: members, transfers: [])
        status.sites = sites
        completion(status)
    }

    func readiness(completion: @escaping @Sendable (Readiness) -> Void) {
        completion(.ready(hasQuorum: hasMajority))
    }

    func addRespondent(_ respondent: @escaping Respondent) {
        respondents.append(respondent)
    }

    func poll(_ question: RedisQuestion, completion: @escaping @Sendable (PollResult) -> Void) {
        var result = otherAnswers
        result.answers[actor.node] = RedisAnswer(respondents.flatMap { $0(question) })
        completion(result)
    }

    func addReceiver(_ receiver: @escaping Receiver) {
        receivers.append(receiver)
    }

    func publish(_ message: ChannelMessage, completion: @escaping @Sendable (Result<Int, RequestFailure>) -> Void) {
        published.append(String(buffer: message.payload))
        guard !isHoldingMessages else { return heldMessages.append(completion) }
        completion(.success(deliver(message.payload, to: String(buffer: message.channel))))
    }

    /// Passes on a message as if another node had published it, and returns the number of subscribers.
    @discardableResult
    func deliver(_ payload: ByteBuffer, to channel: String) -> Int {
        receivers.reduce(0) { $0 + $1(ChannelMessage(channel: ByteBuffer(string: channel), payload: payload)) }
    }

    // The Redis interface uses none of these.
    func begin(
        _ query: KeyQuery, reading reader: @escaping Reader, completion: @escaping @Sendable (QueryAnswer) -> Void
    ) -> OpenQuery { OpenQuery {} }
    func ringStatus(completion: @escaping @Sendable (RingStatus) -> Void) {}
    func locate(_ key: ByteBuffer, completion: @escaping @Sendable (KeyLocation) -> Void) {}
    func explain(_ key: ByteBuffer, completion: @escaping @Sendable (KeyExplanation) -> Void) {}
    func plan(_ request: PlanRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void) {}
    func commit(_ request: CommitRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void) {}
    func repair(_ request: RepairRequest, completion: @escaping @Sendable (RepairStatus) -> Void) {}
    func quarantine(_ request: QuarantineRequest, completion: @escaping @Sendable (QuarantinePage) -> Void) {}
}
