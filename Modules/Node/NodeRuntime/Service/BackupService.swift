import Backup
import Causality
import NIOCore
import NodeCore
import ReplicaHandoff
import Ring
import StateMachines
import Storage
import Synchronization

/// Serves the requests of `toystore backup` and `toystore restore`. ``BackupDesk`` decides; this type chooses the
/// threads.
final class BackupService: Sendable {
    /// The maximum number of requests in progress. Further ones are answered with `busy`.
    private static let requestLimit = 16
    private static let stopping = BackupResponse.failed("it is stopping")

    private typealias Completion = @Sendable (BackupResponse) -> Void

    private let clusterName: String
    private let control: ControlRunner
    private let desk: BackupDesk
    private let requestCount = Atomic(0)
    /// Whether a request writes.
    private let isWriting = Atomic(false)
    private let isTicking = Atomic(false)

    init(clusterName: String, valueByteLimit: Int, directory: DataDirectory, control: ControlRunner) {
        self.clusterName = clusterName
        self.control = control
        desk = BackupDesk(
            of: control.storage.reader, in: directory.path, on: directory.fileSystem,
            limits: RestoreLimits(valueBytes: valueByteLimit))
    }

    /// Serves a request. Both this method and `completion` can be called on any thread.
    func serve(_ request: BackupRequest, completion: @escaping @Sendable (BackupResponse) -> Void) {
        guard requestCount.add(1, ordering: .relaxed).newValue <= Self.requestLimit else {
            requestCount.subtract(1, ordering: .relaxed)
            return completion(.busy)
        }
        control.eventLoop.execute {
            self.dispatch(request) { response in
                self.requestCount.subtract(1, ordering: .relaxed)
                completion(response)
            }
        }
    }

    /// Removes the snapshots that must not stay. Call it once a second.
    func tick() {
        guard !desk.snapshots.isEmpty, !isTicking.exchange(true, ordering: .relaxed) else { return }
        control.storage.runOnTaskThread { isOpen in
            if isOpen { self.desk.snapshots.expire(at: Clock.now()) }
            self.isTicking.store(false, ordering: .relaxed)
        }
    }

    /// Runs on the event loop of the control plane.
    private func dispatch(_ request: BackupRequest, completion: @escaping Completion) {
        let view = control.machine.view
        let step = desk.begin(request, at: view.own, in: view.ring.tokenSpace) {
            ClusterDescription(
                name: clusterName, configuration: view.ring.configuration, membership: control.machine.membership,
                reporter: view.own, generation: view.generation, time: control.storage.time.milliseconds())
        }
        if case .respond(let response) = step { return completion(response) }
        switch request.operation {
        case .snapshot(_, .read):
            // The control plane paces these reads together with its transfers.
            control.handle(.backupRead(byteCount: BackupRequest.chunkByteCount))
            control.finishBatch()
            afterPause { self.carryOut(step, completion) }
        case .merge, .quarantine:
            guard !isWriting.exchange(true, ordering: .acquiring) else { return completion(.busy) }
            carryOut(step) { response in
                self.isWriting.store(false, ordering: .releasing)
                completion(response)
            }
        case .describe, .snapshot, .contexts:
            carryOut(step, completion)
        }
    }

    private func carryOut(_ step: BackupDesk.Step, _ completion: @escaping Completion) {
        switch step {
        case .respond(let response):
            completion(response)
        case .performOnDisk(let request, let tokenSpace):
            control.storage.runOnTaskThread { [self] isOpen in
                guard isOpen else { return completion(Self.stopping) }
                carryOut(desk.performOnDisk(request, in: tokenSpace, at: Clock.now()), completion)
            }
        case .admit(let merge):
            control.eventLoop.execute { [self] in
                carryOut(desk.admit(merge, by: control.machine.view.ring), completion)
            }
        case .store(let task, let response):
            control.storage.submit(task) { completion($0 == .done ? response : BackupDesk.unwritten) }
        }
    }

    /// Calls `body` when the current pause of background work has ended. It does not wait for the next one too, so that
    /// transfers cannot starve a backup.
    private func afterPause(_ body: @escaping @Sendable () -> Void) {
        guard let end = control.machine.pauseEnd else { return body() }
        control.eventLoop.scheduleTask(in: .nanoseconds(max(Clock.now().nanoseconds(to: end), 0)), body)
    }
}
