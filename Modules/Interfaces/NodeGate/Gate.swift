import ClusterMessages
import Coordinator
import DynamoProtocol
import NIOCore
import NodeControl
import NodeMetrics
import StateMachines
import Synchronization
import Tracing

/// The one entrance of a node: every operation of a client passes it once, at every interface, before it has any
/// effect. HTTP and Redis hold only the gate. A program that embeds the node bypasses it for the calls that
/// cannot be refused (``GatedService``).
///
/// Thread-safe. It decides on the caller's thread. A request for a key may then have to wait in the node's ``Traffic``.
package final class Gate: Sendable {
    /// Returns why an operation is refused, or `nil` to admit it. It is called on any thread, mostly on event loops, so
    /// it must return at once.
    package typealias Policy = @Sendable (ClientOperation, RequestContext) -> GateRefusal?
    /// Returns why the value of a write must not be stored, or `nil` if it may. It is called like a ``Policy``.
    package typealias ValueCheck = @Sendable (KeyRequest) -> String?

    /// What keeps the node from serving some operations. It is read once for all requests of a series.
    private struct Condition {
        let isClosed: Bool
        let isStandby: Bool
        let lackOfData: String?
    }

    let node: any NodeService
    let groups: (any GroupService)?
    let tables: (any TableService)?
    /// `nil` at a node without an archive.
    let tableBackups: (any TableBackupService)?
    /// Counts the commands and calls of which only their interface knows the outcome.
    package let metrics: MetricsRecorder?
    /// Returns the node's terms.
    package let writeTerms: @Sendable () -> WriteTerms
    /// What the interfaces give their new connections to; `nil` if the node has no secret.
    package let reception: (any Reception)?
    /// `nil` if requests never wait here.
    package let traffic: Traffic?
    /// Returns whether the cluster is a standby. It is called like a ``Policy``.
    package let isStandby: @Sendable () -> Bool
    /// Returns why the node is not the one that its clients expect, if it is not. It is called like a ``Policy``.
    private let lackOfData: @Sendable () -> String?
    /// Returns what the members declare about their disks. It is called like a ``Policy``.
    package let disks: @Sendable () -> ClusterDisks
    /// The line of all requests without a connection.
    private let ownLine: WaitingLine?
    private let policy: Policy?
    private let valueCheck: ValueCheck?
    private let isClosed = Atomic(false)

    /// Creates a gate in front of a node. Without a policy, it admits everything until it is closed.
    package init(
        before node: any NodeService, policy: Policy? = nil, reception: (any Reception)? = nil,
        traffic: Traffic? = nil, writeTerms: @escaping @Sendable () -> WriteTerms = { WriteTerms() },
        valueCheck: ValueCheck? = nil,
        groups: (any GroupService)? = nil, tables: (any TableService)? = nil, metrics: MetricsRecorder? = nil,
        tableBackups: (any TableBackupService)? = nil, isStandby: @escaping @Sendable () -> Bool = { false },
        lackOfData: @escaping @Sendable () -> String? = { nil },
        disks: @escaping @Sendable () -> ClusterDisks = { .undeclared }
    ) {
        self.disks = disks
        self.isStandby = isStandby
        self.lackOfData = lackOfData
        self.groups = groups
        self.tables = tables
        self.tableBackups = tableBackups
        self.metrics = metrics
        self.valueCheck = valueCheck
        self.traffic = traffic
        ownLine = traffic.map { WaitingLine(into: $0, on: nil) }
        self.node = node
        self.writeTerms = writeTerms
        self.policy = policy
        self.reception = reception
    }

    /// Returns the gate through which `service` leads, or a new one in front of a service that has none.
    package static func of(_ service: any NodeService) -> Gate {
        (service as? GatedService)?.gate ?? Gate(before: service)
    }

    /// The maximum size of a value, in bytes.
    package var valueByteLimit: Int { node.valueByteLimit }

    /// Refuses all operations on data from now on, because the node could not finish them. It still tells its state.
    package func close() {
        isClosed.store(true, ordering: .relaxed)
        traffic?.close()
    }

    /// Returns the line for a new connection, or `nil` if requests never wait here.
    package func openLine(on eventLoop: any EventLoop) -> WaitingLine? {
        traffic.map { WaitingLine(into: $0, on: eventLoop) }
    }

    /// Admits an operation that the caller then performs itself, because `NodeService` does not have it.
    package func admit(_ operation: ClientOperation, in context: RequestContext) throws(GateRefusal) {
        try applyPolicy(to: operation, in: context, while: condition)
        if operation.namesClosedKeys { throw .unsupported(ClosedKeys.refusal) }
    }

    private var condition: Condition {
        Condition(isClosed: isClosed.load(ordering: .relaxed), isStandby: isStandby(), lackOfData: lackOfData())
    }

    private func applyPolicy(
        to operation: @autoclosure () -> ClientOperation, in context: RequestContext, while condition: Condition
    ) throws(GateRefusal) {
        if condition.isClosed, operation().kind.workClass == .data { throw .stopping }
        if let refusal = policy?(operation(), context) { throw refusal }
        if condition.isStandby, !context.suitsStandby, !operation().suitsStandby { throw .standby }
        if let reason = condition.lackOfData, [.data, .background].contains(operation().kind.workClass) {
            throw .lacksData(reason)
        }
    }

    /// Admits a request for one key.
    package func admit(_ request: KeyRequest, in context: RequestContext) throws(GateRefusal) -> AdmittedRequest {
        try check(request, in: context)
        return AdmittedRequest(request: request, context: context, gate: self)
    }

    /// Admits a request for one key that the caller then passes to the node itself.
    package func check(_ request: KeyRequest, in context: RequestContext) throws(GateRefusal) {
        try check(request, in: context, while: condition)
    }

    private func check(_ request: KeyRequest, in context: RequestContext, while condition: Condition)
        throws(GateRefusal)
    {
        try applyPolicy(to: ClientOperation(request), in: context, while: condition)
        if ClosedKeys.contains(request.key) { throw .unsupported(ClosedKeys.refusal) }
        // Clients of the Redis port cannot choose a media type.
        guard context.interface != .redis, let flaw = valueCheck?(request) else { return }
        throw .unsupported(flaw)
    }

    /// Admits and serves a request for one key. The response to one that is refused is the ``GateRefusal/failure``.
    package func serve(
        _ request: KeyRequest, in context: RequestContext, completion: @escaping @Sendable (KeyResponse) -> Void
    ) {
        do {
            try check(request, in: context)
            enqueue(request, in: context, completion: completion)
        } catch {
            completion(.failed(error.failure))
        }
    }

    /// Admits and serves each request of a series, outside of any trace.
    package func serve(_ series: RequestSeries, in context: RequestContext, for caller: any SeriesCaller) {
        let condition: Condition = condition
        var first: Int = 0
        for index in series.rows.indices {
            do {
                try check(series.rows[index].request, in: context, while: condition)
            } catch {
                enqueue(first..<index, of: series, in: context, for: caller)
                first = index + 1
                caller.receive([TaggedResponse(.failed(error.failure), tag: series.rows[index].tag)])
            }
        }
        enqueue(first..<series.count, of: series, in: context, for: caller)
    }

    private func enqueue(
        _ indices: Range<Int>, of series: RequestSeries, in context: RequestContext, for caller: any SeriesCaller
    ) {
        guard let line = context.line ?? ownLine else {
            return node.perform(series.rows[indices], via: context.interface, for: caller)
        }
        line.enter(indices, of: series, in: context, to: node, for: caller)
    }

    /// Passes an admitted request to the node: at once if that has room, and otherwise after a wait in its line.
    fileprivate func enqueue(
        _ request: KeyRequest, in context: RequestContext, completion: @escaping @Sendable (KeyResponse) -> Void
    ) {
        let interface: RequestInterface = context.interface
        guard let line = context.line ?? ownLine else {
            return node.perform(request, via: interface, completion: completion)
        }
        let passage: WaitingLine.Passage<WaitingLine.Pass>? = line.enter(request, in: context) {
            resumption(via: interface, completion: completion)
        }
        if let passage { passToNode(request, via: interface, by: passage, completion: completion) }
    }

    /// Returns what begins a request after its wait, in the caller's trace. Only a request that has to wait needs this.
    private func resumption(
        via interface: RequestInterface, completion: @escaping @Sendable (KeyResponse) -> Void
    ) -> @Sendable (WaitingLine.Passage<WaitingLine.Pass>, KeyRequest) -> Void {
        { [trace = ServiceContext.current] passage, request in
            ServiceContext.$current.withValue(trace) {
                self.passToNode(request, via: interface, by: passage, completion: completion)
            }
        }
    }

    private func passToNode(
        _ request: KeyRequest, via interface: RequestInterface, by passage: WaitingLine.Passage<WaitingLine.Pass>,
        completion: @escaping @Sendable (KeyResponse) -> Void
    ) {
        switch passage {
        case .refused(let failure):
            completion(.failed(failure))
        case .open(let pass):
            node.perform(request, via: interface) { response in
                pass.finish(with: response)
                completion(response)
            }
        }
    }

    /// Admits and begins a call. Unless it throws, it calls `completion` once, on any thread.
    package func perform<Answer>(
        _ call: NodeCall<Answer>, in context: RequestContext, completion: @escaping @Sendable (Answer) -> Void
    ) throws(GateRefusal) {
        try admit(call.operation, in: context)
        call.begin(node, completion)
    }

    /// Admits a call, and returns its answer. Throws a ``GateRefusal``, or `CallCancelled`.
    package func answer<Answer>(to call: NodeCall<Answer>, in context: RequestContext) async throws -> Answer {
        try admit(call.operation, in: context)
        return try await withCallback { call.begin(node, $0) }
    }

    /// Admits a subscriber to the node's events, and returns the source of the status that it may see among them.
    package func admitSubscriber(in context: RequestContext) throws(GateRefusal) -> StatusSource {
        try admit(ClientOperation(.events), in: context)
        return StatusSource(node: node)
    }
}

/// A request for one key that has passed the gate, which alone can create one.
package struct AdmittedRequest: Sendable {
    /// The request.
    package let request: KeyRequest
    fileprivate let context: RequestContext
    fileprivate let gate: Gate

    /// Passes the request to the node when it has room. Calls `completion` once, on any thread.
    package func serve(completion: @escaping @Sendable (KeyResponse) -> Void) {
        gate.enqueue(request, in: context, completion: completion)
    }
}

/// The status for subscribers that have passed the gate. It is gathered once for all of them, so it is not an operation
/// of any one client.
package struct StatusSource: Sendable {
    fileprivate let node: any NodeService

    /// Returns the status of the cluster and of its repairs. Throws if the task is cancelled.
    package func gather() async throws -> (cluster: ClusterStatus, repair: RepairStatus) {
        // Concurrently, because each waits for up to a second if a member does not answer.
        async let repair = node.repair(RepairRequest())
        let cluster = try await node.clusterStatus()
        return (cluster, try await repair)
    }
}
