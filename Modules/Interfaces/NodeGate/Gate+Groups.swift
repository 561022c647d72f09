import Coordinator
import NIOCore
import RowGroups
import StateMachines

/// The way to the groups of a cluster.
package protocol GroupService: Sendable {
    /// Runs a program. Calls `completion` once, on any thread, even if the request is withdrawn by a cancellation.
    func perform(_ request: GroupRequest, on group: ByteBuffer, completion: @escaping @Sendable (GroupOutcome) -> Void)
        -> OpenQuery
}

extension Gate {
    /// Admits a read of several groups that the caller performs itself. Unless it throws, it calls `goOn` once, on any
    /// thread. The caller has to finish a pass with the size of its reply.
    package func admitRead(
        _ operation: ClientOperation, byteCount: Int, in context: RequestContext,
        then goOn: @escaping @Sendable (WaitingLine.Passage<WaitingLine.Pass?>) -> Void
    ) throws(GateRefusal) {
        try admit(operation, in: context)
        guard let line = context.line else { return goOn(.open(nil)) }
        line.enter(programOf: byteCount, isRead: true, in: context) { passage in
            switch passage {
            case .open(let pass): goOn(.open(pass.leased()))
            case .refused(let failure): goOn(.refused(failure))
            }
        }
    }

    /// Admits and runs a program of a group. Unless it throws, it calls `completion` once, on any thread.
    ///
    /// A request that may wait for rows takes no room in the node's ``Traffic``. Only such a one can be withdrawn.
    @discardableResult
    package func perform(
        _ request: GroupRequest, on group: ByteBuffer, as operation: ClientOperation, in context: RequestContext,
        completion: @escaping @Sendable (GroupOutcome) -> Void
    ) throws(GateRefusal) -> OpenQuery? {
        try admit(operation, in: context)
        guard let groups else { throw .unsupported("the service behind this port does not have groups") }
        guard request.patience == .zero, let line = context.line else {
            return groups.perform(request, on: group, completion: completion)
        }
        // A larger program can be in service for long, and would keep the requests for all other data waiting.
        let byteCount = min(request.program.readableBytes, 1 << 20)
        line.enter(programOf: byteCount, isRead: request.isRead, in: context) { passage in
            switch passage {
            case .refused(let failure):
                completion(.notApplied(GroupFailure(.busy, failure.description)))
            case .open(let granted):
                // It can wait for minutes behind a long program, in a queue that has its own limits.
                let pass = granted.leased()
                _ = groups.perform(request, on: group) { outcome in
                    if case .done(let output) = outcome {
                        pass.finish(reading: output.readableBytes)
                    } else {
                        pass.finish(reading: 0)
                    }
                    completion(outcome)
                }
            }
        }
        return nil
    }
}
