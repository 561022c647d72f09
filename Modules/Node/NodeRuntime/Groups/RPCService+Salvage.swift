import GroupKinds
import NIOCore
import NodeGate
import NodeRequests
import Ring
import RowGroups
import StateMachines

extension RPCService {
    /// Serves an administrator's request about the kept state of a group. Passes the encoded answer, on any thread.
    func serve(
        _ request: SalvageRequest, within timeout: Duration, in client: RequestContext,
        completion: @escaping @Sendable (ByteBuffer) -> Void
    ) throws(GateRefusal) {
        let operation = ClientOperation(.restore, of: .all)
        guard GroupKind(name: request.group) != nil else { throw .unsupported("this node does not know that group") }
        if let program = request.groupRequest(within: timeout) {
            try gate.perform(program, on: request.group, as: operation, in: client) {
                completion(SalvageRequest.encode(SalvageRequest.answer(for: $0)))
            }
            return
        }
        try gate.admit(operation, in: client)
        let storage = node.control.storage
        node.readView { view in
            storage.runOnTaskThread { isOpen in
                guard isOpen else { return completion(SalvageRequest.encode(.failure(GroupDriver.stopped))) }
                let group = StoredGroup(request.group, in: storage.reader, tokenSpace: view.ring.tokenSpace)
                completion(SalvageRequest.encode(group.answer(request, in: view)))
            }
        }
    }
}
