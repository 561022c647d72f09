import NIOCore
import NodeGate
import NodeRequests
import RedisCommands
import Ring
import RowGroups
import StateMachines

extension RPCService {
    /// The pins and drafts that other tokens leave free. An interrupted backup or restore needs a second one.
    private static let copiesForAdministrators: UInt64 = 2

    /// Runs a client's request on a database of the atomic Redis port. Passes an encoded `CopyAnswer`, on any thread.
    func serve(
        _ request: CopyRequest, within timeout: Duration, in client: RequestContext,
        completion: @escaping @Sendable (ByteBuffer) -> Void
    ) throws(GateRefusal) {
        let operation: ClientOperation =
            switch request.action {
            case .survey, .pin, .release, .listKeys, .readKeys, .checkRows, .locate, .pinRest, .readRest:
                ClientOperation(.get, of: .atomicDatabase(request.database))
            case .draft, .writeKeys, .install, .replace, .mergeKeys, .follow, .replay, .unfollow:
                ClientOperation(.put, of: .atomicDatabase(request.database), alsoReads: true)
            case .readRows: ClientOperation(.backup, of: .atomicDatabase(request.database))
            // Rows are not checked, so only an administrator may write them.
            case .writeRows, .goBack: ClientOperation(.restore, of: .atomicDatabase(request.database))
            }
        var client = client
        client.suitsStandby = [.survey, .checkRows, .locate].contains(request.action)
        guard request.action != .locate else {
            try gate.admit(operation, in: client)
            return node.readView { completion(Self.locate(request.database, in: $0).encoded) }
        }
        var admitted: CopyRequest = request
        if [.pin, .pinRest, .draft].contains(request.action) {
            admitted.number = client.caller?.writablePrefixes == nil ? 0 : Self.copiesForAdministrators
        }
        try gate.perform(
            GroupRequest(program: admitted.encoded, isRead: request.isRead, timeout: timeout),
            on: DatabaseStep.groups[request.database], as: operation, in: client
        ) { outcome in
            switch outcome {
            case .done(let output): completion(output)
            case .unknown(let failure): completion(CopyAnswer(.interrupted, because: failure.reason).encoded)
            case .notApplied(let failure):
                let status: CopyAnswer.Status =
                    switch failure.kind {
                    case .unavailable, .busy, .withdrawn: .interrupted
                    case .invalid, .tooLarge: .invalid
                    case .expired, .full: .failed
                    case .damaged: .lost
                    }
                completion(CopyAnswer(status, because: failure.reason).encoded)
            }
        }
    }

    private static func locate(_ database: Int, in view: ClusterView) -> CopyAnswer {
        let head: ByteBuffer = GroupKeys.standard.head(of: DatabaseStep.groups[database])
        let replicas: ReplicaSet = view.ring.replicas(of: view.ring.partition(of: view.ring.tokenSpace.token(of: head)))
        var answer: CopyAnswer = CopyAnswer()
        answer.bytes.writeNodeID(view.runners(forHead: head).first ?? .zero)
        for index in replicas.indices { answer.bytes.writeNodeID(view.id(of: replicas[index])) }
        return answer
    }
}
