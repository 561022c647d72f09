import ClusterMessages
import NIOCore
import NodeControl
import Storage
import Synchronization

extension LocalNodeService {
    func plan(_ request: PlanRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void) {
        onControlLoop {
            self.gatherStatistics(StatisticsRequest(wantsPartitionSizes: true)) {
                completion(self.control.machine.answer(request, statistics: $0))
            }
        } stopped: { _ in
            completion(.stopped)
        }
    }

    func commit(_ request: CommitRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void) {
        let order: PlanCommit
        do throws(MembershipRequestFailure) {
            order = try PlanCommit(request)
        } catch {
            completion(MembershipAnswer(.invalid, error.reason))
            return
        }
        onControlLoop {
            self.gatherStatistics(StatisticsRequest(wantsPartitionSizes: true)) { statistics in
                self.control.commit(order) { outcome in
                    completion(self.control.machine.answer(outcome, statistics: statistics))
                }
            }
        } stopped: { _ in
            completion(.stopped)
        }
    }

    /// Stops the process if the node was removed, or has left and the others have all of its data.
    func stopFormerMember(completion: @escaping @Sendable (MembershipAnswer) -> Void) {
        onControlLoop {
            // A write that began before the node left may still leave a copy or a hint here. So the writes are counted
            // first: the control plane has then heard of all that the finished ones have left.
            EventLoopFuture.reduce(0, self.shards.map { $0.writeCount() }, on: self.control.eventLoop, +)
                .whenComplete { result in
                    guard case .success(let writeCount) = result else { return completion(.stopped) }
                    let unfinished: String? = self.control.machine.unfinishedDeparture(
                        damagedRecords: self.control.ownStatistics().damagedRecords,
                        quarantinedKeys: self.control.storage.reader.quarantinedCount)
                    if let reason = unfinished ?? (writeCount > 0 ? "the last writes have not finished yet" : nil) {
                        return completion(MembershipAnswer(.notReady, reason))
                    }
                    guard let stop = self.stopAction.withLock({ $0 }) else {
                        completion(
                            MembershipAnswer(
                                .invalid, "the node is part of another program, which has to stop it"))
                        return
                    }
                    completion(MembershipAnswer(.applied, "the process stops"))
                    // The answer has to reach the operator before the connections are closed.
                    self.control.eventLoop.scheduleTask(in: .milliseconds(200), stop)
                }
        } stopped: { _ in
            completion(.stopped)
        }
    }
}

extension MembershipAnswer {
    fileprivate static let stopped = MembershipAnswer(.failed, "this node has stopped")
}
