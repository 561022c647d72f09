import Logging
import NodeControl
import NodeRuntime

/// Tells systemd how the start of a node goes on, for `systemctl status`, and when its unit has started.
struct SystemdReport {
    let logger: Logger

    /// Reports what a node waits for before it belongs to a cluster.
    func note(_ obstacle: StartObstacle) {
        let text =
            switch obstacle {
            case .newNodes(let reason): "waiting for new nodes: \(reason)"
            case .seed(let problem): "waiting for a seed: \(problem)"
            case .ownName(let name): "waiting until this node's own name \"\(name)\" resolves"
            }
        SystemdNotification.status(text).send(logger: logger)
    }

    /// Reports that a node will not serve unless an operator acts. Its unit counts as started, so that
    /// `systemctl start` returns, and units that are ordered after it can start.
    func note(awaitingOperator reason: String) {
        SystemdNotification.status(reason).send(logger: logger)
        SystemdNotification.ready.send(logger: logger)
    }

    /// Reports why a node is not ready whenever that changes, until the task is cancelled.
    func follow(_ server: NodeServer) async {
        guard SystemdNotification.isExpected, !Task.isCancelled else { return }
        var (reported, hasStarted): (String?, Bool) = (nil, false)
        repeat {
            let readiness = await withCheckedContinuation { (done: CheckedContinuation<Readiness, Never>) in
                server.service.readiness { done.resume(returning: $0) }
            }
            let reason: String = if case .notReady(let reason) = readiness { reason } else { "" }
            if reason.isEmpty { hasStarted = true }
            if !hasStarted, await server.awaitsOperator() {
                hasStarted = true
                note(awaitingOperator: reason)
            } else if reason != reported {
                SystemdNotification.status(reason).send(logger: logger)
            }
            reported = reason
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }
}
