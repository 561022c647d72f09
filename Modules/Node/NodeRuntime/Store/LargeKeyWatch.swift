import ClusterMessages
import Ring
import StateMachines
import Storage
import Synchronization

/// Looks for keys with large objects each second, on a thread that may wait for the disk.
final class LargeKeyWatch: Sendable {
    private struct State {
        var isSearching: Bool = false
        /// The keys by the sequence numbers of their records, so that each is read once.
        var keys: [(sequence: UInt64, key: ByteBuffer)] = []
    }

    private static let keyLimit: Int = 8

    private let state: Mutex<State> = Mutex(State())

    var problems: [HealthProblem] { state.withLock { $0.keys }.map { HealthProblem(ofLargeKey: $0.key) } }

    func tick(beside storage: StorageRunner, in space: TokenSpace) {
        guard !state.withLock({ exchange(&$0.isSearching, with: true) }) else { return }
        storage.runOnTaskThread { [self, reader = storage.reader] isOpen in
            let known: [(sequence: UInt64, key: ByteBuffer)] = state.withLock { $0.keys }
            var next: State = State()
            for entry in isOpen ? reader.largeEntries(in: space, limit: Self.keyLimit) : [] {
                // Only the engine without a log needs the whole record for its key.
                let key: ByteBuffer? =
                    known.first { $0.sequence == entry.sequence }?.key ?? reader.key(of: entry)
                    ?? (try? reader.object(of: entry))?.key
                if let key { next.keys.append((entry.sequence, key.detached)) }
            }
            state.withLock { [next] in $0 = next }
        }
    }
}
