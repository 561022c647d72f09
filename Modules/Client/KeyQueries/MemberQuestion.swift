import Causality
import Ring
import StateMachines

/// What the node that serves a ``KeyQuery`` asks a member.
package enum MemberQuestion: Equatable, Sendable {
    /// Scan your store, if your ring has this epoch.
    case scan(RangeScan, epoch: RingEpoch)
    case read(LogRead)
    /// Answer once your log goes beyond a position, with the keys. If feeds wait for that, it counts as a read of one.
    case tail(after: LogPosition?, isForFeeds: Bool)
}

/// The answer to a ``MemberQuestion``.
package enum MemberAnswer: Equatable, Sendable {
    case scanned(ScannedRange)
    case read(LogPage)
    /// The keys that were written up to a position. They are `nil` if the member does not know all of them.
    case tail([ByteBuffer]?, LogPosition)
    /// The member has the ring of this epoch, under which it cannot answer.
    case differentView(RingEpoch)
    case busy
    case failed
}

/// A query for the copies of a range of keys that one member stores.
package struct RangeScan: Equatable, Sendable {
    package var partitions: PartitionSet
    package var range: KeyRange
    package var isReversed: Bool
    package var includesValues: Bool
    /// The number of keys after which the scan ends, not counting tombstones. The member has limits of its own.
    package var limit: Int
    /// The hashes of copies that the asker has, at most ``knownLimit``. The member need neither read nor send these.
    package var known: [UInt64] = []

    package static let knownLimit: Int = 4096

    package init(partitions: PartitionSet, range: KeyRange, isReversed: Bool, includesValues: Bool, limit: Int) {
        (self.partitions, self.range, self.isReversed) = (partitions, range, isReversed)
        (self.includesValues, self.limit) = (includesValues, limit)
    }
}

/// The answer to a ``RangeScan``: all copies that the member has up to the key ``last``, tombstones included,
/// and perhaps without the known ones.
package struct ScannedRange: Equatable, Sendable {
    /// A record that cannot be read. Its key may be unknown too.
    package struct Damage: Equatable, Sendable {
        package var token: UInt64
        package var key: ByteBuffer?

        package init(token: UInt64, key: ByteBuffer?) {
            (self.token, self.key) = (token, key)
        }
    }

    package var entries: [KeyState] = []
    package var damage: [Damage] = []
    /// The last key that the scan covers, or `nil` if it covers the whole range.
    package var last: ByteBuffer?
    /// The generation of the store when the scan began. It has advanced at most once during the scan.
    package var generation: ReapGeneration
    /// The epoch of the member's ring when the scan had ended.
    package var epoch: RingEpoch = .zero

    package init(generation: ReapGeneration) {
        self.generation = generation
    }
}

/// A query for the keys that one member has written.
package struct LogRead: Equatable, Sendable {
    package enum Start: Equatable, Sendable {
        /// The end of the log.
        case now
        /// The beginning of the log, because the consumer does not know the member.
        case beginning
        case after(LogPosition)
    }

    package var start: Start
    package var prefix: ByteBuffer
    /// The number of keys after which the read ends. The member has limits of its own.
    package var limit: Int

    package init(from start: Start, prefix: ByteBuffer, limit: Int) {
        (self.start, self.prefix, self.limit) = (start, prefix, limit)
    }
}

/// The answer to a ``LogRead``.
package struct LogPage: Equatable, Sendable {
    /// A key that the member has written.
    package struct Report: Equatable, Sendable {
        package var key: ByteBuffer
        /// The hash of the object that was written.
        package var hash: UInt64
        /// The position of a consumer that has handled this report and the earlier ones.
        package var position: LogPosition

        package init(key: ByteBuffer, hash: UInt64, position: LogPosition) {
            (self.key, self.hash, self.position) = (key, hash, position)
        }
    }

    package var reports: [Report] = []
    /// The position of a consumer that has handled all reports.
    package var position: LogPosition
    /// Whether that was the end of the log when the read began, or later.
    package var isAtEnd: Bool = false
    package var doubt: LogDoubt = .none
    /// The generation of the store when the read began. It has advanced at most once during the read.
    package var generation: ReapGeneration
    /// The epoch of the member's ring when the read had ended.
    package var epoch: RingEpoch = .zero

    package init(position: LogPosition, generation: ReapGeneration) {
        (self.position, self.generation) = (position, generation)
    }
}
