import KeyQueries
import NIOCore
import Synchronization

/// The sources of the scripts that clients have sent to this node, or that it has got from other members, by their
/// SHA-1. Thread-safe.
///
/// When it is full, it forgets the oldest. Clients answer `NOSCRIPT` by sending the source again.
final class KnownScripts: Sendable {
    /// The maximum size of all entries, in bytes.
    static let byteLimit = 16 << 20
    /// What an entry takes besides its source, in bytes.
    private static let overhead = 256

    private struct Entries {
        var sources: [String: ByteBuffer] = [:]
        var order = CircularBuffer<String>()
        var byteCount = 0
    }

    private let entries = Mutex(Entries())

    var count: Int { entries.withLock { $0.sources.count } }

    /// Returns the source with a digest in lower case.
    func source(of digest: String) -> ByteBuffer? {
        entries.withLock { $0.sources[digest] }
    }

    func insert(_ source: ByteBuffer, as digest: String) {
        // A slice would keep its whole command in memory.
        let copy = ByteBuffer(bytes: source.readableBytesView)
        entries.withLock { entries in
            guard entries.sources.updateValue(copy, forKey: digest) == nil else { return }
            entries.order.append(digest)
            entries.byteCount += copy.readableBytes + Self.overhead
            while entries.byteCount > Self.byteLimit, let oldest = entries.order.popFirst() {
                entries.byteCount -= (entries.sources.removeValue(forKey: oldest)?.readableBytes ?? 0) + Self.overhead
            }
        }
    }

    /// Answers the question of a member, if that is about scripts.
    func answer(_ question: RedisQuestion) -> [RedisAnswer.Entry] {
        if question == .flushScripts { removeAll() }
        guard case .script(let digest) = question, let source = source(of: String(buffer: digest)) else { return [] }
        return [RedisAnswer.Entry(name: source, count: 0)]
    }

    func removeAll() {
        entries.withLock { $0 = Entries() }
    }
}
