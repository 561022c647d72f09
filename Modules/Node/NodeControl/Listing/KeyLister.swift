import Coordinator
import NodeRequests
import ReplicaSync
import Ring
import StateMachines

/// The settings of listings.
package struct ListingConfiguration: Sendable {
    /// The default of R.
    package var read = QuorumSize.quorum
    /// The default timeout of a page.
    package var timeout = RequestOptions.standardTimeout
    /// How long a round of scans waits for members that a quorum does not need.
    package var patience: Duration = .milliseconds(500)
    /// The delay before the second attempt at a page. It grows with each further one.
    package var retryDelay: Duration = .milliseconds(25)
    /// The maximum number of pages that a node coordinates at a time. Further ones wait for their turn.
    package var pageLimit = 64
    /// The maximum number of pages that wait, each for half of its timeout at most. Others are answered with `busy`.
    package var waitingLimit: Int = 1024
    /// The maximum number of scans that a node has in flight at one member. Further ones wait for their turn.
    package var scansPerMember = 4
    /// The maximum number of scans that wait for a node's store. Further ones are answered with `busy`.
    package var scanLimit = 256

    /// Creates a configuration with the default values.
    package init() {}

    /// Returns the time that a page may take.
    func timeout(for options: RequestOptions) -> Duration {
        min(max(options.timeout.map { .nanoseconds($0) } ?? timeout, .milliseconds(1)), RequestOptions.timeoutLimit)
    }

    /// Returns R of a listing.
    func read(for options: RequestOptions) -> QuorumSize {
        var options: RequestOptions = options
        if read == .local { options.readLocallyByDefault() }
        return options.read ?? read.withoutZone
    }
}

/// The identifier of a scan for a page, which its answer carries back.
package struct ListingTicket: Hashable, Sendable {
    let request: UInt64
    let round: Int
    let member: MemberIndex
}

/// The lister for the order of tokens.
typealias KeyLister = Lister<PageDraft>

/// Coordinates the pages of keys that this node's clients ask for (<doc:ListingKeys>). It keeps nothing between pages.
struct Lister<Draft: ListingDraft>: StateMachine {
    enum Event: Sendable {
        /// A client wants a page. The driver chooses the number; `time` is the cluster's, in milliseconds since 1970.
        case requested(Draft.Request, number: UInt64, time: UInt64)
        /// A member has answered a scan, or the request has failed.
        case answered(ListingTicket, PeerReply<Draft.Scanned>)
        /// The ring has changed, or the set of members that can be reached.
        case viewChanged(ClusterView)
    }

    enum Effect: Equatable, Sendable {
        /// Have a member scan its store if its ring has this epoch. The member may be this node. Exactly one
        /// ``Event/answered(_:_:)`` must follow.
        case scan(Draft.Scan, at: NodeID, epoch: RingEpoch, ListingTicket)
        /// Exchange memberships with a node, because one of the two is outdated.
        case exchangeNeeded(with: NodeID)
        /// Send a client its response.
        case reply(Result<Draft.Page, RequestFailure>, request: UInt64)
    }

    private static var busy: RequestFailure { .busy(retryAfterMilliseconds: 100) }

    private let configuration: ListingConfiguration
    private var view: ClusterView
    private var pages: [PageCoordination<Draft>] = []
    /// The pages that have not begun, oldest first, each with the end of its wait.
    private var waiting: [(page: PageCoordination<Draft>, end: Instant)] = []
    private var scans: ScanQueue<Effect>

    init(configuration: ListingConfiguration, view: ClusterView) {
        self.configuration = configuration
        self.view = view
        scans = ScanQueue(configuration: configuration)
    }

    var nextDeadline: Instant? {
        guard let alarm = pages.lazy.map(\.alarm).min() else { return nil }
        return waiting.reduce(alarm) { min($0, $1.end) }
    }

    mutating func receive(_ event: consuming Event, at now: Instant, into effects: inout Effects<Effect>) {
        var requested = Effects<Effect>()
        switch consume event {
        case .requested(let request, let number, let time):
            if let refusal = refusal(of: request) {
                effects.emit(.reply(.failure(refusal), request: number))
                return
            }
            let page = PageCoordination<Draft>(
                request, number: number, time: time, configuration: configuration, view: view, at: now)
            waiting.append((page, now.advanced(by: configuration.timeout(for: Draft.options(of: request)) / 2)))
        case .answered(let ticket, let reply):
            let next = scans.finish(ticket) { [pages] waiting in pages.contains { $0.waits(for: waiting) } }
            if let next { effects.emit(next) }
            guard let index = pages.firstIndex(where: { $0.number == ticket.request }) else { return }
            pages[index].receive(reply, to: ticket, at: now, into: &requested)
            if pages[index].isFinished { pages.remove(at: index) }
        case .viewChanged(let view):
            self.view = view
        }
        pass(requested.takeAll(), into: &effects)
        beginWaiting(at: now, into: &effects)
    }

    mutating func expire(at now: Instant, into effects: inout Effects<Effect>) {
        let view = view
        while let index = pages.firstIndex(where: { $0.alarm <= now }) {
            var requested = Effects<Effect>()
            pages[index].expire(in: view, at: now, into: &requested)
            if pages[index].isFinished { pages.remove(at: index) }
            pass(requested.takeAll(), into: &effects)
        }
        for (page, end) in waiting where end <= now { effects.emit(.reply(.failure(Self.busy), request: page.number)) }
        waiting.removeAll { $0.end <= now }
        beginWaiting(at: now, into: &effects)
    }

    private mutating func beginWaiting(at now: Instant, into effects: inout Effects<Effect>) {
        while pages.count < configuration.pageLimit, !waiting.isEmpty {
            var page: PageCoordination<Draft> = waiting.removeFirst().page
            var requested = Effects<Effect>()
            page.begin(in: view, at: now, into: &requested)
            if !page.isFinished { pages.append(page) }
            pass(requested.takeAll(), into: &effects)
        }
    }

    /// Passes on the effects of a page, except for the scans that have to wait.
    private mutating func pass(_ requested: [Effect], into effects: inout Effects<Effect>) {
        for effect in requested {
            guard case .scan(_, let node, _, let ticket) = effect else {
                effects.emit(effect)
                continue
            }
            let isDue = scans.add(effect, ticket, for: node) { [pages] waiting in
                pages.contains { $0.waits(for: waiting) }
            }
            if isDue { effects.emit(effect) }
        }
    }

    private func refusal(of request: Draft.Request) -> RequestFailure? {
        if let flaw = Draft.refusal(of: request, in: view) { return flaw }
        return waiting.count < configuration.waitingLimit ? nil : Self.busy
    }
}
