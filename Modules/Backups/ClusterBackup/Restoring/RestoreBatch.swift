import Causality
import ReplicaSync
import Ring
import StateMachines

/// Brings some keys of a backup into a cluster.
///
/// ```
///   merging ── stored ───────────────────────────────────────────────────► done
///     └── too old ──► askingHolders ── unknown values ──► quarantining ──► done
///   owners and        holders                             one member
///    holders
/// ```
/// A step needs a quorum for each key (`RestoreRecipients`), and can be repeated until it has that.
package struct RestoreBatch: Sendable {
    /// The keys by what has happened to them.
    package struct Tally: Equatable, Sendable {
        /// The keys that their owners have merged, including deleted ones.
        package var merged = 0
        /// The keys that were only compared, and have no value that the cluster does not know.
        package var known = 0
        /// The keys that went to the quarantine.
        package var quarantined = 0
        /// The keys that no quorum has stored, because they do not fit into a request or exceed ``RestoreLimits``.
        package var tooLarge: [ByteBuffer] = []
        /// Those of them that some members have stored nevertheless, because their limits are higher.
        package var belowQuorum: [ByteBuffer] = []
        /// The members that have not stored a key which others have.
        package var incomplete: Set<NodeID> = []

        /// Creates a tally of no keys.
        package init() {}

        /// Adds the numbers of another tally.
        package mutating func add(_ other: Tally) {
            merged += other.merged
            known += other.known
            quarantined += other.quarantined
            tooLarge += other.tooLarge
            belowQuorum += other.belowQuorum
            incomplete.formUnion(other.incomplete)
        }
    }

    /// What the next step does. A merge has one step, and a quarantine the other two.
    enum Phase {
        /// The members answer `tooOld` once they are two generations beyond `readUnder`. With `nil`, they never do.
        case merging(readUnder: ReapGeneration?)
        case askingHolders
        case quarantining

        init(firstOf course: RestoreCourse) {
            switch course {
            case .mergeRegardlessOfReaping: self = .merging(readUnder: nil)
            // The backup's generation means nothing in another cluster. That one is still in its first.
            case .mergeUntilFirstReaping: self = .merging(readUnder: .first)
            case .mergeIntoOwn(let generation): self = .merging(readUnder: generation)
            case .quarantine: self = .askingHolders
            }
        }
    }

    /// What the replies to a step mean.
    enum Outcome {
        /// The step is complete.
        case advanced
        /// Too few members have succeeded, so the step has to be repeated.
        case lacksQuorum
        /// The cluster may have reaped tombstones for these keys, so they cannot be merged.
        case tooOld
    }

    /// The member whose quarantine is used.
    private let quarantineMember: NodeID
    private let time: UInt64
    /// The entries that the next step is about.
    private var entries: [TransferEntry]
    private(set) var phase: Phase
    /// What has happened so far.
    package private(set) var tally = Tally()

    /// Creates a batch. Values that have expired by `time`, in milliseconds since 1970, do not go to the quarantine.
    /// Entries above `entryBytes` are not sent.
    init(_ entries: [TransferEntry], on course: RestoreCourse, quarantineMember: NodeID, time: UInt64, entryBytes: Int)
    {
        self.entries = []
        phase = Phase(firstOf: course)
        self.quarantineMember = quarantineMember
        self.time = time
        for entry in entries {
            let fits = [entry].storedByteCount <= entryBytes
            if fits { self.entries.append(entry) } else { tally.tooLarge.append(entry.copiedKey) }
        }
    }

    /// Whether nothing is left to do.
    package var isDone: Bool { entries.isEmpty }

    /// Returns the requests of the next step, which can be sent at the same time.
    package func requests(in ring: HashRing) -> [BackupRequest] {
        recipients(in: ring).shares.map { share in
            let (counted, held) = (share.counted.map { entries[$0] }, share.held.map { entries[$0] })
            return switch phase {
            case .merging(let generation):
                BackupRequest(
                    merging: counted, held: held, readUnder: generation, to: share.member,
                    balancesTables: ring.balancesTables)
            case .askingHolders: BackupRequest(.contexts(counted.map(\.key)), to: share.member)
            case .quarantining: BackupRequest(.quarantine(counted), to: share.member)
            }
        }
    }

    /// Gives up the merge, after ``Outcome/tooOld``.
    mutating func turnToQuarantine() {
        phase = .askingHolders
    }

    /// Handles the replies to the ``requests(in:)`` for the same ring.
    mutating func advance(with replies: RestoreReplies, in ring: HashRing) -> Outcome {
        if case .merging = phase, replies.values.contains(.tooOld) { return .tooOld }
        let recipients = recipients(in: ring)
        if case .askingHolders = phase {
            guard let contexts = recipients.contexts(in: replies) else { return .lacksQuorum }
            keepUnknown(to: contexts)
            return .advanced
        }
        guard let stored = recipients.storingMembers(in: replies) else { return .lacksQuorum }
        for (index, entry) in entries.enumerated() {
            guard !stored[index].isEmpty else {
                tally.tooLarge.append(entry.copiedKey)
                continue
            }
            // Anti-entropy spreads what one member has stored, whatever the limits of the others are.
            let quorum = recipients.quorums[index]
            tally.incomplete.formUnion(quorum.members.filter { !stored[index].contains($0) })
            if !quorum.isMet(by: stored[index]) {
                tally.tooLarge.append(entry.copiedKey)
                tally.belowQuorum.append(entry.copiedKey)
            } else if case .quarantining = phase {
                tally.quarantined += 1
            } else {
                tally.merged += 1
            }
        }
        entries = []
        return .advanced
    }

    private mutating func keepUnknown(to contexts: [CausalContext]) {
        var unknown: [TransferEntry] = []
        for (var entry, context) in zip(entries, contexts) {
            entry.object = entry.object.withoutSiblings(knownTo: context)
            if !entry.object.liveSiblings(at: time).isEmpty { unknown.append(entry) }
        }
        tally.known += entries.count - unknown.count
        (entries, phase) = (unknown, .quarantining)
    }

    private func recipients(in ring: HashRing) -> RestoreRecipients {
        switch phase {
        case .merging: RestoreRecipients(merging: entries, in: ring)
        case .askingHolders: RestoreRecipients(askingHoldersOf: entries, in: ring)
        case .quarantining: RestoreRecipients(storing: entries, at: quarantineMember)
        }
    }
}

extension TransferEntry {
    /// A copy of the key. A slice would keep the values in memory.
    var copiedKey: ByteBuffer { ByteBuffer(bytes: key.readableBytesView) }
}
