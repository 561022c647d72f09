import Ring
import StateMachines

/// The pending hints and dirty partitions for one node, and the progress of their delivery.
///
/// Hints are delivered in passes over the store, and a pass consists of listings. ``pass`` tells how far it is, and
/// ``nextPass`` whether another one has to follow:
///
/// ```
///             begin                  last listing done
///   .none ─────────────► .running ───────────────────────► .none
///                        │  ▲   ▲│
///           interruption │  │   └┘ listing done, next one begins
///                        ▼  │ continue at the same listing
///                     .interrupted
/// ```
struct HintRecipient: Sendable {
    /// The step that is in progress.
    enum Phase: Sendable {
        /// No step. A pass may be incomplete.
        case idle
        case scanning(TransferTicket)
        case loading(TransferTicket)
        /// With an `offered` batch, only its hashes are under way.
        case sending(TransferTicket, deadline: Instant, offered: [TransferEntry]? = nil)
        case dropping(TransferTicket)
        case pushing(PartitionPush, DirtyPartition)

        func owns(_ ticket: TransferTicket) -> Bool {
            switch self {
            case .idle: false
            case .scanning(ticket), .loading(ticket), .sending(ticket, _, _), .dropping(ticket): true
            case .pushing(let push, _): push.owns(ticket)
            default: false
            }
        }
    }

    /// A pass over the hints. A listing is identified by its first token, which is 0 for the first listing.
    enum Pass: Equatable {
        /// No pass has begun, or the last one has ended.
        case none
        /// This listing is being read or delivered.
        case running(from: UInt64)
        /// The pass was interrupted at this listing, with which it will continue.
        case interrupted(at: UInt64)
    }

    /// Whether a pass has to begin once the current one, if any, has ended.
    enum NextPass: Comparable {
        case none
        /// Yes: there are hints that the current pass may miss.
        case now
        /// Yes, but after a delay, because the current pass leaves hints that cannot be delivered yet.
        case later
    }

    /// Whether the hints are more than the few that a lost message leaves now and then.
    enum Backlog {
        case none
        /// Yes, until a pass has begun and ended. Later hints do not count, so it ends under a steady load too.
        case waiting
        case inPass
    }

    let id: NodeID
    var backlog: Backlog = .none
    var phase = Phase.idle
    private(set) var pass = Pass.none
    private(set) var nextPass = NextPass.none
    /// The first token of the next listing, or `nil` if this is the last one.
    var nextListing: UInt64?
    /// The hints of the current listing that have not been loaded.
    var listing: ArraySlice<HintEntry> = []
    /// The hints to delete when the recipient has confirmed their delivery.
    var inFlight: [HintEntry] = []
    /// At most one per partition, sorted by partition.
    var dirtyPartitions: [DirtyPartition] = []
    var readyAt = Instant.zero
    var backoff = Backoff()
    /// The hints that the store may have, and those of them that were added since the last pass began.
    private(set) var hints: WaitingWrites?
    private var laterHints: WaitingWrites?
    /// Since when there have been ``dirtyPartitions``.
    var dirt: WaitingWrites?

    init(id: NodeID) {
        self.id = id
    }

    /// Whether it occupies one of the slots.
    var isActive: Bool {
        switch (phase, pass) {
        case (.idle, .none), (.idle, .interrupted): false
        default: true
        }
    }

    /// Whether the store may have hints.
    var hasHints: Bool { pass != .none || nextPass != .none }

    var isBehind: Bool { backlog != .none && hasHints || !dirtyPartitions.isEmpty }

    var hasWork: Bool { hasHints || !dirtyPartitions.isEmpty }

    /// Ends the backoff: the next attempt can start now, and the delay after the next failure is the shortest one.
    mutating func resetBackoff(at now: Instant) {
        guard backoff.failures > 0 else { return }
        backoff.reset()
        readyAt = min(readyAt, now)
    }

    // MARK: - Passes

    /// Notes that the store has new hints. The current pass may already be past their tokens.
    mutating func addHints(_ added: WaitingWrites) {
        (hints, laterHints) = (added.adding(hints), added.adding(laterHints))
        // A pass that was interrupted at its first listing will read them.
        guard pass != .interrupted(at: 0) else { return }
        nextPass = max(nextPass, .now)
    }

    /// Notes that the current pass leaves a hint that cannot be delivered yet.
    mutating func leaveHint() {
        nextPass = .later
    }

    /// Begins a pass, or continues the current one. Returns the first token of the listing to read.
    mutating func beginListing() -> UInt64 {
        let first: UInt64
        switch pass {
        case .none:
            first = 0
            (nextPass, laterHints) = (.none, nil)
            if backlog == .waiting { backlog = .inPass }
        case .running(let token), .interrupted(let token):
            first = token
        }
        pass = .running(from: first)
        return first
    }

    /// Continues with the next listing, or ends the pass. Returns whether the next pass has to wait.
    mutating func endListing() -> Bool {
        if let nextListing {
            pass = .running(from: nextListing)
            if backlog == .none { backlog = .inPass }
            return false
        }
        pass = .none
        if backlog == .inPass { backlog = .none }
        guard nextPass == .later else {
            hints = nextPass == .none ? nil : laterHints
            return false
        }
        nextPass = .now
        return true
    }

    /// Leaves the batch in flight to the next pass if it has failed before, so that one key does not hold up the hints
    /// behind it.
    mutating func passOverBatchThatFailsAgain() {
        guard case .sending = phase, backoff.failures > 0, let last = inFlight.last?.token,
            let next = listing.first(where: { $0.token > last })?.token ?? nextListing
        else { return }
        pass = .running(from: next)
        leaveHint()
    }

    /// Interrupts the pass, if there is one. It will read the current listing again.
    mutating func interruptPass() {
        listing = []
        if case .running(let first) = pass {
            pass = .interrupted(at: first)
        }
    }
}
