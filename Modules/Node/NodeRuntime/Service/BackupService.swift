import Backup
import Causality
import NIOCore
import NodeCore
import ReplicaHandoff
import Ring
import StateMachines
import Storage
import Synchronization

/// Serves the requests of `toystore backup` and `toystore restore`. The module `Backup` decides; this type chooses the
/// threads.
final class BackupService: Sendable {
    /// The maximum number of requests in progress. Further ones are answered with `busy`.
    private static let requestLimit = 16
    private static let stopping = BackupResponse.failed("it is stopping")

    private typealias Completion = @Sendable (BackupResponse) -> Void

    private let clusterName: String
    private let control: ControlRunner
    private let snapshots: SnapshotKeeper
    private let limits: RestoreLimits
    private let requestCount = Atomic(0)
    /// Whether a request writes. Only one may, because each is checked against what the earlier ones have stored.
    private let isWriting = Atomic(false)
    private let isTicking = Atomic(false)

    init(clusterName: String, valueByteLimit: Int, directory: DataDirectory, control: ControlRunner) {
        self.clusterName = clusterName
        limits = RestoreLimits(valueBytes: valueByteLimit)
        self.control = control
        snapshots = SnapshotKeeper(of: control.storage.reader, in: directory.path, on: directory.fileSystem)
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
        guard !snapshots.isEmpty, !isTicking.exchange(true, ordering: .relaxed) else { return }
        control.storage.runOnTaskThread { isOpen in
            if isOpen { self.snapshots.expire(at: Clock.now()) }
            self.isTicking.store(false, ordering: .relaxed)
        }
    }

    /// Runs on the event loop of the control plane.
    private func dispatch(_ request: BackupRequest, completion: @escaping Completion) {
        let (view, reader, snapshots) = (control.machine.view, control.storage.reader, snapshots)
        guard request.member == view.own || request.operation == .describe else {
            return completion(.failed("another node answers at its address"))
        }
        switch request.operation {
        case .describe:
            let cluster = ClusterDescription(
                name: clusterName, configuration: view.ring.configuration, membership: control.machine.membership,
                reporter: view.own, generation: view.generation, time: control.storage.time.milliseconds())
            completion(.cluster(cluster))
        case .snapshot(let id, .read(let segment, let offset)):
            afterPause {
                self.control.handle(.backupRead(byteCount: BackupRequest.chunkByteCount))
                self.control.finishBatch()
                self.perform(completion) {
                    snapshots.perform(.read(segment: segment, offset: offset), on: id, at: Clock.now())
                }
            }
        case .snapshot(let id, let action):
            perform(completion) { snapshots.perform(action, on: id, at: Clock.now()) }
        case .contexts(let keys):
            perform(completion) { reader.contexts(of: keys, in: view.ring.tokenSpace) }
        case .merge(let entries, let generation):
            let heldKeys = Set(entries.suffix(request.heldCount).map(\.key))
            screen(entries, for: .objects, completion) { entries, completion in
                // The ring is read again, so that the merge is queued before any transfer that a later one causes.
                let view = self.control.machine.view
                let heldCount = entries.count { heldKeys.contains($0.key) }
                switch reader.admit(entries, heldCount: heldCount, readUnder: generation, at: view.own, in: view.ring) {
                case .merge(let admitted): self.write(.merge(admitted), completion)
                case .reject(let response): completion(response)
                }
            }
        case .quarantine(let entries):
            screen(entries, for: .quarantine, completion) { self.write(.reaping(.quarantine($0)), $1) }
        }
    }

    /// Checks entries on a thread that may read the disk, and passes those within the limits to `store`, on the event
    /// loop of the control plane.
    private func screen(
        _ entries: [TransferEntry], for space: Space, _ completion: @escaping Completion,
        then store: @escaping @Sendable ([TransferEntry], @escaping Completion) -> Void
    ) {
        guard !isWriting.exchange(true, ordering: .acquiring) else { return completion(.busy) }
        let finish: Completion = { response in
            self.isWriting.store(false, ordering: .releasing)
            completion(response)
        }
        let tokenSpace = control.machine.view.ring.tokenSpace
        control.storage.runOnTaskThread { [self] isOpen in
            guard isOpen else { return finish(Self.stopping) }
            let screened = limits.screen(entries, for: space, of: control.storage.reader, in: tokenSpace)
            control.eventLoop.execute {
                store(screened.entries) { finish($0 == .done ? screened.response : $0) }
            }
        }
    }

    /// Calls `body` when the current pause of background work has ended. It does not wait for the next one too, so that
    /// transfers cannot starve a backup.
    private func afterPause(_ body: @escaping @Sendable () -> Void) {
        guard let end = control.machine.pauseEnd else { return body() }
        control.eventLoop.scheduleTask(in: .nanoseconds(max(Clock.now().nanoseconds(to: end), 0)), body)
    }

    private func perform(_ completion: @escaping Completion, _ body: @escaping @Sendable () -> BackupResponse) {
        control.storage.runOnTaskThread { isOpen in completion(isOpen ? body() : Self.stopping) }
    }

    private func write(_ task: StorageTask, _ completion: @escaping Completion) {
        control.storage.submit(task) { answer in
            completion(answer == .done ? .done : .failed("it cannot write to its store: check its log and disk"))
        }
    }
}
