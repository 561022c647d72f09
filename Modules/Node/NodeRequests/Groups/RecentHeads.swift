import Causality
import Coordinator
import StateMachines

/// The heads of groups that a shard has read lately. Each is only a guess, which a ``Confirmation`` has to prove.
struct RecentHeads {
    struct Head {
        let copy: Object
        /// It covers the promise and the vote too.
        let hash: UInt64
        fileprivate let byteCount: Int
    }

    /// The time after which all heads are read again, because only a read meets damage.
    static let duration: Duration = .seconds(1)
    static let byteLimit: Int = 4 << 20
    /// What a head takes besides its key and its value.
    private static let overhead: Int = 512

    /// By key. Never iterated.
    private var heads: [ByteBuffer: Head] = [:]
    private var byteCount: Int = 0
    private var end: Instant = .zero

    /// Returns whether a read is one of a group's head: a strict one of a majority.
    static func suits(_ request: GetRequest) -> Bool {
        !request.options.sloppy && request.options.read == .quorum && ClosedKeys.contains(request.key)
            && !ClosedKeys.isPage(request.key)
    }

    /// Returns the likely result of a read.
    func head(for request: GetRequest, at now: Instant) -> Head? {
        now < end && Self.suits(request) ? heads[request.key] : nil
    }

    /// Keeps the result of a read, if it is a head.
    mutating func remember(_ copy: Object, hash: UInt64, as key: ByteBuffer, at now: Instant) {
        guard ClosedKeys.contains(key), end <= now || heads[key]?.hash != hash else { return }
        if end <= now {
            self = RecentHeads()
            end = now.advanced(by: Self.duration)
        }
        byteCount -= heads.removeValue(forKey: key)?.byteCount ?? 0
        var size = Self.overhead + key.readableBytes
        for sibling in copy.siblings {
            if case .value(let bytes, _) = sibling.content { size += bytes.readableBytes }
        }
        guard byteCount + size <= Self.byteLimit else { return }
        byteCount += size
        heads[key] = Head(copy: copy, hash: hash, byteCount: size)
    }
}
