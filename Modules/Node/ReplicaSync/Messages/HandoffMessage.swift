import Causality
import Ring
import StateMachines

/// A key with its object, as one node sends it to another.
package struct TransferEntry: Equatable, Sendable {
    /// The key.
    package var key: ByteBuffer
    /// The object, with its context and tombstones.
    package var object: Object
    /// The generation under which it was read from a store.
    package var generation: ReapGeneration

    /// Creates an entry.
    package init(key: ByteBuffer, object: Object, generation: ReapGeneration = .first) {
        self.key = key
        self.object = object
        self.generation = generation
    }
}

/// A request of one node to another to transfer data of a partition.
package enum HandoffRequest: Equatable, Sendable {
    /// A new owner asks a holder for its copies, in the order of their tokens.
    case pull(PullRequest)
    /// Before that, it asks one holder for its copies in the order of its log.
    case bulk(BulkRequest)
    /// A node that does not own a partition lists what it has of it, and asks an owner which of these entries it lacks.
    case offer(OfferRequest)
    /// The same as a digest. The response is ``HandoffResponse/wanted(_:)``, without indices if the owner has exactly
    /// these entries on disk, and with the index 0 if it needs the list.
    case offerDigest(OfferDigest)
    /// The receiving owner should merge these entries into its copies, and reply when all are on disk.
    case deliver(entries: [TransferEntry], epoch: RingEpoch)
    /// An owner asks another about its copies.
    case inspect(CopyQuery, epoch: RingEpoch)
    /// A node passes on an operator's command. The response is ``HandoffResponse/delivered``.
    case direct(RepairCommand, epoch: RingEpoch)
    /// The leader of a round of reaping asks a member.
    case reap(ReapRequest, epoch: RingEpoch)
}

/// A request for the next batch of some partitions.
///
/// The position is a token, so an interrupted pull can continue there later.
package struct PullRequest: Hashable, Sendable {
    /// The partitions to read from this holder.
    package var partitions: PartitionSet
    /// The first token to send. Everything before it has been merged.
    package var from: UInt64
    /// The approximate size of the entries to send. The holder has a limit of its own.
    package var byteLimit: Int
    /// What the requesting node has already.
    package var known: KnownEntries
    /// The epoch of the sender's ring.
    package var epoch: RingEpoch
    /// The sender's fingerprint of the owners and holders of the partitions.
    package var placement: UInt64?

    /// Creates a request for the entries from token `from` on, except those that are known.
    package init(
        partitions: PartitionSet, from: UInt64, byteLimit: Int, known: KnownEntries = KnownEntries(), epoch: RingEpoch
    ) {
        self.partitions = partitions
        self.from = from
        self.byteLimit = byteLimit
        self.known = known
        self.epoch = epoch
    }
}

/// Entries that a node has on disk already, so that others need not send them: 16 bytes per key.
package struct KnownEntries: Hashable, Sendable {
    /// The entries in the order of their tokens, at most ``HandoffLimits/offerEntries``.
    package var entries: [OfferRequest.Entry]
    /// The last token up to which all entries are listed. A response does not go beyond it.
    package var through: UInt64

    /// Creates a list. Without arguments, nothing is known about any token.
    package init(_ entries: [OfferRequest.Entry] = [], through: UInt64 = .max) {
        self.entries = entries
        self.through = through
    }
}

/// The entries of a partition that a node has and does not own, as tokens and hashes: 16 bytes per key.
@usableFromInline package struct OfferRequest: Hashable, Sendable {
    /// One key.
    package struct Entry: Hashable, Sendable {
        /// The key's token.
        package var token: UInt64
        /// The hash of the key, its context and its live dots.
        package var hash: UInt64

        /// Creates an entry.
        package init(token: UInt64, hash: UInt64) {
            self.token = token
            self.hash = hash
        }

        /// Creates the entry with which ``StorageTask/dropEntries(_:_:)`` drops a copy only if it is still damaged.
        package init(destroyedAt token: UInt64) {
            self.init(token: token, hash: 0)
        }
    }

    /// The partition. An offer of hinted copies names that of its first entry, and can have entries of later ones.
    package var partition: PartitionID
    /// The entries, at most ``HandoffLimits/offerEntries``.
    package var entries: [Entry]
    /// The epoch of the sender's ring.
    package var epoch: RingEpoch

    /// Creates an offer.
    package init(partition: PartitionID, entries: [Entry], epoch: RingEpoch) {
        self.partition = partition
        self.entries = entries
        self.epoch = epoch
    }
}

/// The response to a ``HandoffRequest``.
package enum HandoffResponse: Equatable, Sendable {
    /// The next batch of a pull.
    case pulled(PulledBatch)
    /// The response to a request of a bulk copy.
    case bulk(BulkResponse)
    /// The indices of the offered entries that the owner lacks. It has all others on disk, in exactly the offered
    /// state.
    case wanted([Int])
    /// The owner has merged all delivered entries into its copies, which are on disk.
    case delivered
    /// The answer to a query.
    case inspected(CopyReport)
    /// The nodes disagree about a partition. This is the epoch of the responding node's ring. They have to compare
    /// their memberships before the request is sent again.
    case differentView(RingEpoch)
    /// The node is overloaded. Try again later.
    case busy
    /// The store failed.
    case failed

    /// The approximate size in a store of the entries that it brings for a new owner, in bytes; O(entries).
    package var transferredByteCount: Int {
        switch self {
        case .pulled(let batch): batch.storedByteCount
        case .bulk(.batch(let entries, _)): entries.storedByteCount
        default: 0
        }
    }
}

/// One batch of a pull.
package struct PulledBatch: Equatable, Sendable {
    /// The entries in the order of their tokens: all keys of a token, or none.
    package var entries: [TransferEntry]
    /// The token at which the next batch begins, or `nil` if this was the last one.
    package var next: UInt64?
    /// Partitions that this pull does not cover: the sender does not hold them, or does not know the requesting node as
    /// an owner.
    package var refused: PartitionSet
    /// Partitions whose copy at the sender is damaged in the range of this batch, or may lack records. The entries that
    /// were sent are correct, but there may have been others.
    package var damaged: PartitionSet
    /// The approximate size of the requested partitions that follow after this batch, in bytes, for progress reports.
    package var bytesLeft: UInt64

    /// Creates a batch. Without `damaged`, all copies are intact.
    package init(
        entries: [TransferEntry], next: UInt64?, refused: PartitionSet, damaged: PartitionSet? = nil, bytesLeft: UInt64
    ) {
        self.entries = entries
        self.next = next
        self.refused = refused
        self.damaged = damaged ?? .none(of: refused.capacity)
        self.bytesLeft = bytesLeft
    }

    /// The approximate size of the entries in a store, in bytes; O(entries). Rates and progress use it instead of the
    /// compressed size, so that they have the same unit as ``bytesLeft`` and the sizes in a plan.
    package var storedByteCount: Int { entries.storedByteCount }
}

extension [TransferEntry] {
    /// The approximate size of the entries in a store, in bytes.
    package var storedByteCount: Int {
        // The slack in the limit of an object's encoding is about as large as the head of its record.
        reduce(0) { $0 + $1.key.readableBytes + $1.object.encodedByteLimit }
    }
}

/// The limits of these messages.
package enum HandoffLimits {
    /// The maximum number of keys in an offer.
    package static let offerEntries = 4096
    /// The maximum number of keys in a batch.
    package static let batchEntries = 4096
    /// The approximate maximum size of a batch in bytes. An entry that is larger is sent alone. Buffers grow in powers
    /// of two, so this leaves room for the last entry and the framing within 256 KiB.
    package static let batchBytes = 240 << 10
    /// The time that a request gets if it may carry a large object.
    static let largeTimeout: Duration = .seconds(60)

    /// Returns the time after which the delivery of some entries counts as failed, if others get the `usual` one.
    package static func timeout(delivering entries: [TransferEntry], usual: Duration) -> Duration {
        entries.storedByteCount > ObjectSize.large ? max(usual, largeTimeout) : usual
    }
}
