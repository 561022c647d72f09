import Logging
import NodeControl
import Storage
import Synchronization

/// Shows the control plane's `ForeignClaim` to the gate, and keeps it in the data directory if it lasts.
final class ClaimKeeper: Sendable {
    /// Whether the node has started with the data of a member.
    let isRestart: Bool
    private let file: ClaimFile
    private let latest: Mutex<ForeignClaim>
    /// Each request of a client reads this, so it takes no lock.
    private let isClaimed: Atomic<Bool>

    /// Reads the claim of an earlier run, or ends it if the operator has accepted the loss.
    init(in directory: DataDirectory, isRestart: Bool, acceptsLoss: Bool) throws(StartFailure) {
        let file: ClaimFile = ClaimFile(in: directory.path, on: directory.fileSystem)
        let stored: ForeignClaim
        do throws(StorageFailure) {
            if acceptsLoss { try file.remove() }
            stored = try file.read()
        } catch {
            throw .dataDirectory(DataDirectory.explain(error, in: directory.path))
        }
        self.file = file
        self.isRestart = isRestart
        latest = Mutex(stored)
        isClaimed = Atomic(stored.explanation != nil)
    }

    var claim: ForeignClaim { latest.withLock { $0 } }

    /// Why the node refuses its clients, in a sentence; `nil` if it does not.
    var refusal: String? {
        isClaimed.load(ordering: .relaxed) ? claim.explanation.map { "this node \($0)" } : nil
    }

    /// Follows the control plane. Call it on that one's event loop.
    func adopt(_ next: ForeignClaim, writingWith storage: StorageRunner, observers: NodeObservers) {
        let earlier: ForeignClaim = latest.withLock { exchange(&$0, with: next) }
        isClaimed.store(next.explanation != nil, ordering: .relaxed)
        if let note = next.note, note != earlier.note { observers.log?.logger.warning("this node \(note)") }
        guard let member = next.lasting, earlier.lasting == nil else { return }
        storage.change { [file] _, _ in
            do throws(StorageFailure) {
                try file.replace(with: member)
            } catch {
                observers.observe(.notWritten("\(error)"))
            }
        }
    }
}
