import Hashing
import NIOCore
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Synchronization

extension LocalNodeService {
    func repair(_ request: RepairRequest, completion: @escaping @Sendable (RepairStatus) -> Void) {
        onControlLoop {
            if let action = request.loss {
                return self.control.handle(loss: action, from: request.position ?? 0) {
                    var status: RepairStatus = RepairStatus(of: [], statistics: [:])
                    status.loss = $0
                    completion(status)
                }
            }
            if let command = request.action?.command {
                self.control.handle(request.local ? .transfer(.directed(command)) : .repair(command))
                self.control.finishBatch()
            }
            let (view, wanted) = (self.control.machine.view, StatisticsRequest(wantsRepair: true))
            if request.local {
                let own = [view.own: self.control.ownStatistics(for: wanted)]
                completion(RepairStatus(of: view.ring.members, only: view.own, statistics: own))
            } else {
                self.gatherStatistics(wanted) { completion(RepairStatus(of: view.ring.members, statistics: $0)) }
            }
        } stopped: {
            completion(RepairStatus(of: $0.view.ring.members, statistics: [:]))
        }
    }

    func explain(_ key: ByteBuffer, completion: @escaping @Sendable (KeyExplanation) -> Void) {
        readView { self.explain(key: key, token: $0.ring.tokenSpace.token(of: key).value, completion: completion) }
    }

    /// Asks all members, because strays and hints can be at any of them.
    func explain(key: ByteBuffer?, token: UInt64, completion: @escaping @Sendable (KeyExplanation) -> Void) {
        onControlLoop {
            let (view, time) = (self.control.machine.view, self.control.storage.time.milliseconds())
            // The embedding program's question does not pass the gate.
            let isOpen: Bool = key.map { !ClosedKeys.contains($0) } ?? true
            let asked = view.ring.members.filter { isOpen && view.isReachable($0.id) }
            let reports = Mutex([NodeID: CopyReport]())
            let countdown = CountdownLatch(asked.count) {
                var explanation = KeyExplanation(
                    key: key, token: token, in: view.ring, reports: reports.withLock { $0 }, at: time)
                explanation.markMembersDown(in: view)
                completion(explanation)
            }
            for member in asked {
                self.control.ask(member.id, .describe(token: token)) { report in
                    reports.withLock { $0[member.id] = report?.withoutClosedKeys }
                    countdown.countDown()
                }
            }
        } stopped: {
            completion(KeyExplanation(key: key, token: token, in: $0.view.ring, reports: [:], at: 0))
        }
    }
}

extension CopyReport {
    /// The description of a token without the heads and pages of groups.
    fileprivate var withoutClosedKeys: CopyReport {
        guard case .described(let entries, let isDamaged, let hints, let isQuarantined) = self else { return self }
        return .described(
            entries.filter { !ClosedKeys.contains($0.key) }, isDamaged: isDamaged, hintRecipients: hints,
            isQuarantined: isQuarantined)
    }
}
