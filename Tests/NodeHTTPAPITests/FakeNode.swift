import Causality
import ClusterMessages
import Coordinator
import NodeControl
import NodeGate
import NodeHTTPAPI
import Ring
import StateMachines
import Synchronization

/// A node that keeps objects in a dictionary, and fails requests for chosen keys.
final class FakeNode: NodeService {
    struct State {
        var objects: [ByteBuffer: Object] = [:]
        var requests: [KeyRequest] = []
        var failures: [ByteBuffer: RequestFailure] = [:]
        /// The responses to the next requests, whatever they are.
        var script: [KeyResponse] = []
        var readiness = Readiness.ready(hasQuorum: true)
        /// What operators have asked for, and the answer that they get.
        var plans: [PlanRequest] = []
        var commits: [CommitRequest] = []
        var membershipAnswer = MembershipAnswer(.invalid, "there are no members")
        var listRequests: [ListRequest] = []
        var listResponse = ListResponse.success(KeyPage())
        /// The responses for particular cursors, instead of that one.
        var pages: [UInt64: ListResponse] = [:]
        var queries = FakeQueries()
        var wall: UInt64 = 1_763_800_000_123
        var writes: UInt16 = 0
        /// How often the cluster's status was gathered.
        var statusRequests = 0
        var sites: [SiteStatus]?
        /// Keys whose requests are answered only by ``release()``.
        var heldKeys: Set<ByteBuffer> = []
        var held: [@Sendable () -> Void] = []
        var arrival: CheckedContinuation<Void, Never>?
    }

    private let state = Mutex(State())
    let valueByteLimit: Int
    private let actor = ActorID(node: NodeID(high: 1, low: 2), epoch: 1)

    private let terms: WriteTerms

    /// Creates a node. Only its script can answer atomic operations.
    init(valueByteLimit: Int = 1 << 20, terms: WriteTerms = WriteTerms()) {
        self.valueByteLimit = valueByteLimit
        self.terms = terms
    }

    /// The service for the HTTP API.
    var service: any NodeService {
        GatedService(Gate(before: self, policy: nil, writeTerms: { [terms] in terms }))
    }

    func withState<Result: Sendable>(_ body: (inout State) -> Result) -> Result {
        state.withLock { body(&$0) }
    }

    /// The wall clock of the node and of the HTTP API.
    var clock: @Sendable () -> UInt64 {
        { self.state.withLock { $0.wall } }
    }

    func perform(_ request: KeyRequest, via _: RequestInterface, completion: @escaping @Sendable (KeyResponse) -> Void)
    {
        let (response, arrival) = state.withLock { state -> (KeyResponse?, CheckedContinuation<Void, Never>?) in
            state.requests.append(request)
            guard state.heldKeys.contains(request.key) else { return (answer(request, &state), nil) }
            state.held.append {
                completion(self.state.withLock { self.answer(request, &$0) })
            }
            defer { state.arrival = nil }
            return (nil, state.arrival)
        }
        arrival?.resume()
        if let response {
            completion(response)
        }
    }

    private func answer(_ request: KeyRequest, _ state: inout State) -> KeyResponse {
        if !state.script.isEmpty { return state.script.removeFirst() }
        if let failure = state.failures[request.key] {
            return .failed(failure)
        }
        switch request {
        case .atomic:
            return .failed(.preconditionFailed)
        case .get(let get):
            return state.objects[get.key].map { .found($0) } ?? .absent
        case .put(let put):
            var object = state.objects[put.key] ?? Object()
            guard put.precondition.holds(for: object, at: state.wall) else { return .failed(.preconditionFailed) }
            state.writes += 1
            let timestamp = HybridTimestamp(milliseconds: state.wall, counter: state.writes)
            let dot = object.write(
                put.content, expiry: put.expiry.time(from: state.wall), timestamp: timestamp,
                seeing: put.seeing, as: actor)
            state.objects[put.key] = object
            return .written(dot: dot, object: put.returnsObject ? object : nil)
        }
    }

    /// Waits until a held request has arrived.
    func heldRequest() async {
        await withCheckedContinuation { continuation in
            let isThere = state.withLock { state in
                if state.held.isEmpty {
                    state.arrival = continuation
                }
                return !state.held.isEmpty
            }
            if isThere {
                continuation.resume()
            }
        }
    }

    func release() {
        let held = state.withLock { state in
            defer { state.held = [] }
            state.heldKeys = []
            return state.held
        }
        for answer in held {
            answer()
        }
    }

    func clusterStatus(completion: @escaping @Sendable (ClusterStatus) -> Void) {
        state.withLock { $0.statusRequests += 1 }
        let member = MemberStatus(
            id: "01", name: "a", address: "127.0.0.1:7400", http: "127.0.0.1:7401", zone: "z", weight: 100, state: "up",
            reachable: true, partitionsOwned: 8, partitionsHeld: 8, answered: true, keys: 3, bytes: 42, hintsPending: 1,
            version: "1.0")
        let transfer = TransferStatus(
            partition: 3, from: "01", to: "02", bytes: 1, bytesTotal: 4, percent: 25, etaSeconds: 1.5)
        var status = ClusterStatus(
            cluster: "toys", epoch: 7, partitions: 8, replicas: 3, self: "01", members: [member], transfers: [transfer])
        status.sites = state.withLock { $0.sites }
        completion(status)
    }

    func ringStatus(completion: @escaping @Sendable (RingStatus) -> Void) {
        completion(RingStatus(epoch: 7, partitions: 2, replicas: 3, owners: [["01"], ["01", "02"]]))
    }

    func locate(_ key: ByteBuffer, completion: @escaping @Sendable (KeyLocation) -> Void) {
        let replica = KeyLocation.Replica(id: "01", name: "a", reachable: true, holds: true)
        completion(
            KeyLocation(
                key: String(buffer: key), token: "\(UInt64.max)", partition: 1, owners: [replica], fallbacks: []))
    }

    func plan(_ request: PlanRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void) {
        completion(
            state.withLock { state in
                state.plans.append(request)
                return state.membershipAnswer
            })
    }

    func commit(_ request: CommitRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void) {
        completion(
            state.withLock { state in
                state.commits.append(request)
                return state.membershipAnswer
            })
    }

    func list(_ request: ListRequest, completion: @escaping @Sendable (ListResponse) -> Void) {
        completion(
            state.withLock { state in
                state.listRequests.append(request)
                return state.pages[request.cursor] ?? state.listResponse
            })
    }

    func repair(_ request: RepairRequest, completion: @escaping @Sendable (RepairStatus) -> Void) {
        completion(RepairStatus(of: [], statistics: [:]))
    }

    func quarantine(_ request: QuarantineRequest, completion: @escaping @Sendable (QuarantinePage) -> Void) {
        completion(QuarantinePage())
    }

    func explain(_ key: ByteBuffer, completion: @escaping @Sendable (KeyExplanation) -> Void) {
        completion(
            KeyExplanation(
                key: key, token: 0, in: HashRing(Membership(), configuration: .standard), reports: [:], at: 0))
    }

    func readiness(completion: @escaping @Sendable (Readiness) -> Void) {
        completion(state.withLock { $0.readiness })
    }
}
