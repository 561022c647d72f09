import Causality
import ClusterBackup
import NIOCore
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import Synchronization

/// Serves the requests of `toystore backup` and `toystore restore`. ``BackupDesk`` decides; this type chooses the
/// threads, limits the requests in progress, and paces reads.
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

    init(clusterName: String, directory: DataDirectory, control: ControlRunner) {
        self.clusterName = clusterName
        self.control = control
        desk = BackupDesk(of: control.storage.reader, in: directory.path, on: directory.fileSystem, limits: .ofStore)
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
        carryOut(step, completion)
    }

    private func carryOut(_ step: BackupDesk.Step, _ completion: @escaping Completion) {
        switch step {
        case .respond(let response):
            completion(response)
        case .useSnapshot(let use):
            pace(if: use.isPaced) { self.onTaskThread(completion) { self.desk.useSnapshot(use, at: Clock.now()) } }
        case .readContexts(let keys, let tokenSpace):
            onTaskThread(completion) { self.desk.readContexts(keys, in: tokenSpace) }
        case .screen(let write):
            guard !isWriting.exchange(true, ordering: .acquiring) else { return completion(.busy) }
            let endWrite: Completion = { response in
                self.isWriting.store(false, ordering: .releasing)
                completion(response)
            }
            onTaskThread(endWrite) { self.desk.screen(write) }
        case .admit(let merge):
            control.eventLoop.execute { [self] in
                carryOut(desk.admit(merge, by: control.machine.view.ring), completion)
            }
        case .store(let task, let response):
            control.storage.submit(task) { completion($0 == .done ? response : BackupDesk.unwritten) }
        }
    }

    /// Gets the next step on a thread that may wait for the disk, and carries it out.
    private func onTaskThread(_ completion: @escaping Completion, _ next: @escaping @Sendable () -> BackupDesk.Step) {
        control.storage.runOnTaskThread { isOpen in
            self.carryOut(isOpen ? next() : .respond(Self.stopping), completion)
        }
    }

    /// Counts the read of a chunk as a step of background work, and calls `body` when the current pause of that has
    /// ended. It does not wait for the next one too, so that transfers cannot starve a backup. Runs on the event loop
    /// of the control plane.
    private func pace(if isPaced: Bool, _ body: @escaping @Sendable () -> Void) {
        guard isPaced else { return body() }
        control.handle(.backupRead(byteCount: BackupRequest.chunkByteCount))
        control.finishBatch()
        guard let end = control.machine.pauseEnd else { return body() }
        control.eventLoop.scheduleTask(in: .nanoseconds(max(Clock.now().nanoseconds(to: end), 0)), body)
    }
}
