import Coordinator
import KeyQueries
import NodeRequests
import PlantedBugs
import RPCFraming
import ReplicaSync
import Ring
import StateMachines
import Storage

/// The part of a node that lists keys in their order and serves feeds (<doc:Feeds>), beside the control plane and over
/// its connections. This type only passes each event to the part whose job it is.
///
/// ```
///   clients ──► Lister<RangeDraft> ──┐                  ┌──► the MemberDesk of each other member
///           └─► ConsumerDesk ────────┴──► questions ────┴──► this node's MemberDesk ──► its store
///                    └──► gets, through a request shard
/// ```
/// Use it from one thread at a time.
package final class QueryPlane {
    private typealias RangeLister = Lister<RangeDraft>

    private let history: Duration
    private var view: ClusterView
    private var lister: RangeLister
    private let consumers: ConsumerDesk
    private var member: MemberDesk
    private var calls: PeerCalls<QueryPurpose> = PeerCalls(capacity: 1 << 16)
    /// The listings that wait for the cursor of their feed, by their clients. Never iterated.
    private var listings: [UInt64: RangeRequest] = [:]
    private var listerEffects: Effects<RangeLister.Effect> = Effects(capacity: 1)
    private var memberEffects: Effects<MemberDesk.Effect> = Effects(capacity: 1)

    /// The earliest deadline of all parts. Stored, because the driver reads it more often than it changes.
    package private(set) var nextDeadline: Instant?

    /// Creates the plane of a node that starts. The seed must differ from that of every other start.
    package init(
        beside control: ControlPlane, store: ObjectReader, seed: UInt64, at now: Instant
    ) {
        let configuration: ControlConfiguration = control.cluster.configuration
        (history, view) = (configuration.feeds.history, control.view)
        lister = RangeLister(configuration: configuration.listing, view: view)
        consumers = ConsumerDesk(
            configuration: configuration, view: view, formerMembers: control.membership.formerCount)
        member = MemberDesk(
            store, configuration: configuration.feeds, readLimit: configuration.listing.scanLimit, boot: seed | 1,
            at: now)
        nextDeadline = member.nextDeadline
    }

    /// The number of requests that wait for changes, or are being checked for them.
    package var consumerCount: Int { consumers.count }

    /// Handles an event. `time` is the cluster's, in milliseconds since 1970.
    package func receive(_ event: QueryEvent, at now: Instant, time: UInt64, into effects: inout Effects<QueryEffect>) {
        consumers.clock = (now, time)
        switch event {
        case .requested(let query, let client):
            if let failure = query.flaw ?? refusal { return effects.emit(.reply(.failed(failure), client: client)) }
            begin(query, client: client)
        case .cancelled(let client):
            listings[client] = nil
            consumers.cancel(client: client)
        case .viewChanged(let next, let membership):
            view = next
            lister.receive(.viewChanged(next), at: now, into: &listerEffects)
            consumers.adopt(next, formerMembers: membership.formerCount)
        case .asked(let question, let caller):
            member.serve(question, for: .peer(caller), in: view.ring, at: now, into: &memberEffects)
        case .answered(let frame, let node):
            guard let purpose = calls.answered(frame.requestID, by: node) else { return }
            var payload: ByteBuffer = frame.payload
            let answer: MemberAnswer? = frame.flags.contains(.failure) ? nil : try? MemberAnswer(decoding: &payload)
            pass(answer ?? .failed, from: node, to: purpose)
        case .notSent(let requestID):
            if let call = calls.notSent(requestID) { pass(.failed, from: call.node, to: call.purpose) }
        case .lost(let node):
            for call in calls.lost(node) { pass(.failed, from: node, to: call.purpose) }
        case .read(let answer, let requester):
            member.finish(answer, for: requester, in: view.ring, into: &memberEffects)
        case .logGrew:
            member.logGrew(into: &memberEffects)
        case .got(let response, let number):
            consumers.receive(response, toGet: number)
        }
        settle(into: &effects)
    }

    /// Handles all deadlines up to `now`.
    package func expire(at now: Instant, time: UInt64, into effects: inout Effects<QueryEffect>) {
        guard let deadline = nextDeadline, deadline <= now else { return }
        consumers.clock = (now, time)
        for call in calls.expire(at: now) { pass(.failed, from: call.node, to: call.purpose) }
        lister.expire(at: now, into: &listerEffects)
        member.expire(at: now, into: &memberEffects)
        consumers.expire()
        settle(into: &effects)
    }

    private var now: Instant { consumers.clock.now }

    /// Why this node serves no query now, or `nil` if it does.
    private var refusal: RequestFailure? {
        view.ownIndex == nil ? .unavailable(required: 1, available: 0, missing: [], outcome: .notApplied) : nil
    }

    private func begin(_ query: KeyQuery, client: UInt64) {
        switch query {
        case .range(let request)
        where request.beginsFeed && (request.after == nil || PlantedBug.listingTakesCursorLate.isPlanted):
            listings[client] = request
            consumers.add(.feed(ChangesRequest(prefix: request.prefix)), waiting: .zero, client: client)
        case .range(let request):
            list(request, client: client)
        case .changes(var request):
            request.prefix = request.prefix.detached
            request.cursor?.trim(to: view.ring)
            consumers.add(
                .feed(request), waiting: request.isRepeated ? min(request.wait, history / 4) : request.wait,
                client: client)
        case .key(let wait):
            consumers.add(.key(wait), waiting: wait.wait, client: client)
        }
    }

    private func list(_ request: RangeRequest, client: UInt64) {
        lister.receive(.requested(request, number: client, time: consumers.clock.time), at: now, into: &listerEffects)
    }

    /// Passes a member's answer to the part that waits for it.
    private func pass(_ answer: MemberAnswer, from node: NodeID, to purpose: QueryPurpose) {
        switch purpose {
        case .round(let slot, let check): consumers.receive(answer, from: node, toRound: check, of: slot)
        case .tail(let serial): consumers.receive(answer, toTail: serial)
        case .range(let ticket):
            let reply: PeerReply<ScannedRange> =
                switch answer {
                case .scanned(let scanned): .answered(scanned)
                case .differentView(let epoch): .differentView(epoch)
                case .busy: .busy
                case .read, .tail, .failed: .failed
                }
            lister.receive(.answered(ticket, reply), at: now, into: &listerEffects)
        }
    }

    private func ask(
        _ question: MemberQuestion, of node: NodeID, for purpose: QueryPurpose, _ effects: inout Effects<QueryEffect>
    ) {
        guard node != view.own else {
            return member.serve(question, for: .own(purpose), in: view.ring, at: now, into: &memberEffects)
        }
        // A member answers a tail within 20 seconds.
        guard let requestID = calls.begin(purpose, to: node, until: now.advanced(by: .seconds(30))) else {
            return pass(.busy, from: node, to: purpose)
        }
        effects.emit(.ask(question, of: node, requestID: requestID))
    }

    /// Carries out the effects of the parts until they have no further ones.
    private func settle(into effects: inout Effects<QueryEffect>) {
        consumers.settle()
        while !listerEffects.isEmpty || !memberEffects.isEmpty || !consumers.effects.isEmpty {
            for effect in listerEffects.takeAll() {
                switch effect {
                case .scan(let scan, let node, let epoch, let ticket):
                    ask(.scan(scan, epoch: epoch), of: node, for: .range(ticket), &effects)
                case .exchangeNeeded(let node): effects.emit(.exchangeNeeded(with: node))
                case .reply(.success(let page), let client): effects.emit(.reply(.range(page), client: client))
                case .reply(.failure(let failure), let client):
                    effects.emit(.reply(.failed(failure), client: client))
                }
            }
            for effect in consumers.effects.takeAll() {
                switch effect {
                case .ask(let question, let node, let purpose): ask(question, of: node, for: purpose, &effects)
                case .get(let request, let client, let number):
                    effects.emit(.get(request, client: client, number: number))
                case .reply(let answer, let client):
                    guard var request = listings.removeValue(forKey: client), case .changes(let page) = answer else {
                        effects.emit(.reply(answer, client: client))
                        continue
                    }
                    request.after = RangeCursor(key: request.after?.key, changes: page.cursor)
                    list(request, client: client)
                }
            }
            for effect in memberEffects.takeAll() {
                switch effect {
                case .answer(let answer, .own(let purpose)): pass(answer, from: view.own, to: purpose)
                case .answer(let answer, .peer(let caller)): effects.emit(.answer(answer, to: caller))
                case .read(let read): effects.emit(.read(read))
                }
            }
            consumers.settle()
        }
        nextDeadline = lister.nextDeadline.orEarlier(member.nextDeadline).orEarlier(consumers.nextDeadline)
            .orEarlier(calls.nextDeadline)
    }
}
