import Causality
import Coordinator
import StateMachines

/// The heads of groups that a shard has read lately. Each is only a guess, which a ``HeadConfirmation`` has to prove.
struct RecentHeads {
    struct Head {
        /// The copy without its register.
        let visible: Object
        /// The hash of the whole copy, which covers its promise and its vote.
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

    /// Returns the likely result of a read, if that is a strict one of a majority.
    func head(for request: GetRequest, at now: Instant) -> Head? {
        guard now < end, !request.options.sloppy, request.options.read == .quorum, request.options.primaryRead == nil
        else { return nil }
        return heads[request.key]
    }

    /// Keeps the result of a read, if it is a head that any strict read can return once a quorum has it.
    mutating func remember(_ copy: Object, as key: ByteBuffer, at now: Instant) {
        guard copy.hasAtomicWrite, copy.hasVoted, ClosedKeys.contains(key), copy.siblings.allSatisfy({ $0.expiry == 0 })
        else { return }
        if end <= now {
            self = RecentHeads()
            end = now.advanced(by: Self.duration)
        }
        forget(key)
        var size = Self.overhead + key.readableBytes
        for sibling in copy.siblings {
            if case .value(let bytes, _) = sibling.content { size += bytes.readableBytes }
        }
        guard byteCount + size <= Self.byteLimit else { return }
        byteCount += size
        heads[key] = Head(visible: copy.visible, hash: copy.hash(key: key), byteCount: size)
    }

    /// Drops a head that has probably changed, so that its next read wastes no round trip.
    mutating func forget(_ key: ByteBuffer) {
        guard ClosedKeys.contains(key), let head = heads.removeValue(forKey: key) else { return }
        byteCount -= head.byteCount
    }
}
