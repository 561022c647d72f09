import AccessControl
import ClusterArchive
import ClusterBackup
import ClusterMessages
import Coordinator
import DynamoProtocol
import Foundation
import GroupSnapshots
import NIOCore
import NodeControl
import NodeGate
import NodeRequests
import NodeSecurity
import Ring
import Standby
import TableItems

/// Passes the requests about the cluster, and those of backups, from an RPC connection through the gate to the node.
struct RPCService: Sendable {
    let gate: Gate
    /// Performs the operations that only RPC has.
    let node: LocalNodeService
    /// `nil` if the node has no secret.
    let security: NodeGuard?
    let groupFrames: FrameBudget
    private let snapshots: SnapshotService
    private let pendingMerges: PendingMerges = PendingMerges()

    init(of node: LocalNodeService, behind gate: Gate, security: NodeGuard?, groupFrames: FrameBudget) {
        self.groupFrames = groupFrames
        self.security = security
        self.gate = gate
        self.node = node
        snapshots = SnapshotService(of: node)
    }

    var groups: GroupRouter { node.groups }

    /// Answers a request about the cluster, on any thread.
    func answer(
        _ request: ClusterRequest, ofPeer isPeer: Bool, in client: RequestContext,
        completion: @escaping @Sendable (ByteBuffer) -> Void
    ) throws(GateRefusal) {
        @Sendable func encode(_ value: any Encodable & Sendable) {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            completion(ByteBuffer(bytes: (try? encoder.encode(value)) ?? Data()))
        }
        func perform<Answer: Encodable>(_ call: NodeCall<Answer>) throws(GateRefusal) {
            try gate.perform(call, in: client) { encode($0) }
        }
        func perform<Value: Decodable, Answer: Encodable>(
            _ json: ByteBuffer, as call: (Value) -> NodeCall<Answer>
        ) throws(GateRefusal) {
            guard let value = try? JSONDecoder().decode(Value.self, from: Data(json.readableBytesView)) else {
                return encode(MembershipAnswer(.invalid, "the request is not the expected JSON"))
            }
            try perform(call(value))
        }
        switch request {
        // A node that replaces a member asks this at its start. Nodes send none of the other requests.
        case .cluster where isPeer: node.clusterStatus { encode($0) }
        case .cluster: try perform(.clusterStatus(for: client.caller))
        case .ring: try perform(.ringStatus())
        case .locate(let key): try perform(.locate(key))
        case .explain(let key): try perform(.explain(key))
        case .plan(let json): try perform(json, as: NodeCall<MembershipAnswer>.plan)
        case .commit(let json): try perform(json, as: NodeCall<MembershipAnswer>.commit)
        case .repair(let json): try perform(json, as: NodeCall<RepairStatus>.repair)
        case .quarantine(let json): try perform(json, as: NodeCall<QuarantinePage>.quarantine)
        case .list(let request):
            try gate.perform(.list(request), in: client) { response in
                var answer = ByteBuffer()
                response.encode(into: &answer)
                completion(answer)
            }
        case .routes(let known):
            try gate.admit(ClientOperation(.ring), in: client)
            node.readView { view in
                var answer = ByteBuffer()
                if known < view.ring.epoch { RoutingTable(view.ring).encode(into: &answer) }
                completion(answer)
            }
        case .explainToken(let token):
            try gate.admit(ClientOperation(.explain, of: .all), in: client)
            node.explain(key: nil, token: token) { encode($0) }
        case .stop:
            try gate.admit(ClientOperation(.stop), in: client)
            node.stopFormerMember { encode($0) }
        }
    }

    /// Serves a request of a backup or a restore, and calls `completion` on any thread.
    func serve(
        _ request: BackupRequest, in client: RequestContext, completion: @escaping @Sendable (BackupResponse) -> Void
    ) throws(GateRefusal) {
        let operation: ClientOperation =
            switch request.operation {
            case .describe: ClientOperation(.status)
            case .snapshot: ClientOperation(.backup, of: .all)
            case .contexts, .merge, .quarantine: ClientOperation(.restore, of: .all)
            }
        try gate.admit(operation, in: client)
        node.backups.serve(request, completion: completion)
    }

    /// Serves a request about the snapshot of a backup or an export. Passes the packed answer, on any thread.
    func serve(
        _ request: ReaderRequest, byteCount: Int, in client: RequestContext,
        completion: @escaping @Sendable (ByteBuffer) -> Void
    ) throws(GateRefusal) {
        let backup = ClientOperation(.backup, of: .all)
        let export = request.table.map { ClientOperation(accessing: [DynamoCall.Access(table: $0, reads: true)]) }
        let isAdministrator = client.caller?.may(backup) ?? true
        try gate.admitRead(export ?? backup, byteCount: byteCount, in: client) { [snapshots] passage in
            guard case .open(let pass) = passage else { return completion(ReaderAnswer.waiting.packed) }
            snapshots.serve(request, isAdministrator: isAdministrator) { answer in
                let reply = answer.packed
                pass?.finish(reading: reply.readableBytes)
                completion(reply)
            }
        }
    }

    /// Serves a request that applies an archive. Call it on the event loop, on which it also calls `completion`.
    func serve(
        _ request: ApplyRequest, in client: RequestContext, on eventLoop: any EventLoop,
        completion: @escaping ApplyDesk.Completion
    ) throws(GateRefusal) {
        switch request {
        case .draft(let draft):
            try gate.admit(
                ClientOperation(accessing: [DynamoCall.Access(table: draft.table, writes: true)]), in: client)
        case .becomeStandby, .promote, .logbook(.orderBase), .logbook(.orderAdoption):
            try gate.admit(ClientOperation(.commit), in: client)
        case .claim:
            try gate.admit(ClientOperation(.restore, of: .all), in: client)
        case .logbook(.report), .logbook(.orderPoint):
            // `toystore wait` sends these. They show only what the status does.
            try gate.admit(ClientOperation(.status), in: client)
        case .readRole, .readValueLimit, .findData, .readRecord, .readEarlierRecord, .swapRecord, .follow:
            var follower = client
            follower.suitsStandby = true
            try gate.admit(ClientOperation(.restore, of: .all), in: follower)
        }
        node.desk(on: eventLoop, pendingMerges: pendingMerges).serve(request, then: completion)
    }

    /// Runs an administrator's command about tokens or TLS. Its caller gets no answer if the node stops first.
    func run(
        _ command: SecurityCommand, in client: RequestContext, completion: @escaping @Sendable (SecurityAnswer) -> Void
    ) throws(GateRefusal) {
        try gate.admit(ClientOperation(.security), in: client)
        guard let security else { throw .unsupported(SecurityCommand.withoutSecret) }
        security.run(command, in: client) { $0.map(completion) }
    }
}
