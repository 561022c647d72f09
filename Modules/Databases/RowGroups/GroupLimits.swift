/// The sizes and times of a node's groups. Nodes need not agree on those that can be set.
package struct GroupLimits: Sendable {
    package static let nameBytes: Int = 3 << 10
    package static let keyBytes: Int = 8 << 10
    package static let valueBytes: Int = 2 << 20
    /// The size of a program, and of its output, in a group that is not a database.
    package static let messageBytes: Int = 16 << 20
    /// The most that a database allows.
    package static let largestMessageBytes: Int = 144 << 20
    /// The requests for one group that a sender or a runner has at a time.
    static let requests: Int = 16_384
    /// The pins and drafts of a group, besides those of the archive.
    static let copies: Int = 4
    static let archivePins: Int = 3
    /// The pages that are written or deleted at a time.
    static let pagesInFlight: Int = 16

    /// The size of a program, and of its output.
    package var messageBytes: Int = GroupLimits.messageBytes
    /// The size of the programs for one group that a sender or a runner has at a time.
    package var requestBytes: Int = 32 << 20
    /// The weight of the changes that a head keeps before they move into pages.
    package var headBytes: Int = 8 << 10
    /// The weight of the rows in a page. A larger row has a page of its own.
    package var pageBytes: Int = 32 << 10
    /// The most flushes that stay in pages of their own at the top of a tree. A read searches each of them.
    package var stackPages: Int = 7
    /// The most children of a page; at least 3.
    package var fanout: Int = 8
    /// The number of removed rows in a row that a scan may pass before its program clears them away.
    package var gapRows: Int = 256
    /// What one program may write, together with the pages that it rewrites. Removed rows do not count.
    package var programBytes: Int = 64 << 20
    /// How an operator can raise that limit, for its refusal.
    package var programAdvice: String?
    /// A batch begins no further program once its programs have written and returned this much.
    package var batchBytes: Int = 1 << 20
    /// The outputs that a head keeps for senders. Further ones go into pages.
    package var receiptBytes: Int = 128 << 10
    /// What each kind of bookkeeping may add to a full group before any job is taken.
    package var allowanceBytes: Int = 32 << 10
    package var sessions: Int = 256
    package var cacheBytes: Int = 32 << 20
    /// The pages that one comparison with a pin opens, and the rows that it looks up, because clients wait meanwhile.
    package var comparisonSteps: Int = 256
    /// The rewritten pages that an archive pin may keep, or half of its size if that is more.
    package var archivePinBytes: Int = 256 << 20
    /// The size from which a group is read in full only for a reason, and not after each restart of a member.
    package var largeBytes: Int = 256 << 10

    /// The unit of the times below. They are counted in ticks, so that a node which was paused does not blame others.
    package var tick: Duration = .milliseconds(250)
    /// How long a sender and a runner wait for a word from each other.
    package var silenceTicks: Int = 6
    /// How long an unused session, pin or draft lasts.
    package var leaseTicks: Int = 240
    /// The same for an archive pin, which has to outlast a change of the archiver and a short outage of the bucket.
    package var archiveLeaseTicks: Int = 3600
    /// How long a full sweep waits, so that it serves several reasons at once.
    package var sweepTicks: Int = 40

    package init() {}
}
