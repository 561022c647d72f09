import Causality
import Coordinator
import ReplicaSync
import Ring
import StateMachines
import Testing

@testable import NodeControl
@testable import NodeRequests

/// The lister of the first of three members, which all hold every partition.
@Suite struct KeyListerTests {
    private let view: ClusterView
    private var lister: KeyLister
    private var now = Instant.zero
    /// The scans that were sent and not answered, oldest first.
    private var inFlight: [ListingTicket] = []
    private var replies: [ListResponse] = []
    private var lastRequest: UInt64 = 0

    init() throws {
        let members = (1...3).map { (number: UInt64) in
            Member(
                id: NodeID(high: 0, low: number), name: "n\(number)", host: "127.0.0.1", port: UInt16(number),
                state: .up, holdings: .all(of: 4))
        }
        let ring = HashRing(Membership(members), configuration: try #require(RingConfiguration(partitions: 4)))
        view = ClusterView(ring: ring, own: members[0].id, unreachable: [])
        lister = KeyLister(configuration: ListingConfiguration(), view: view)
    }

    /// Passes an event to the lister, or else advances the time to its next deadline.
    private mutating func step(_ event: KeyLister.Event?) {
        var effects = Effects<KeyLister.Effect>()
        if let event {
            lister.receive(event, at: now, into: &effects)
        } else {
            now = lister.nextDeadline ?? now
            lister.expire(at: now, into: &effects)
        }
        for effect in effects.takeAll() {
            switch effect {
            case .scan(_, _, _, let ticket): inFlight.append(ticket)
            case .reply(let response, _): replies.append(response)
            case .exchangeNeeded: break
            }
        }
    }

    private mutating func request(_ options: RequestOptions = RequestOptions()) {
        lastRequest += 1
        step(.requested(ListRequest(options: options), number: lastRequest, time: 1))
    }

    /// Answers the oldest scan at one of some members. Returns `false` if there is none.
    private mutating func answer(at members: Set<MemberIndex>, generation: UInt64 = 0) -> Bool {
        guard let index = inFlight.firstIndex(where: { members.contains($0.member) }) else { return false }
        var scanned = ScannedKeys(generation: ReapGeneration(generation))
        scanned.epoch = view.ring.epoch
        step(.answered(inFlight.remove(at: index), .answered(scanned)))
        return true
    }

    /// Lets some members answer, and time pass, until all pages have their replies.
    private mutating func finish(answeringAt members: Set<MemberIndex>, generation: UInt64 = 0) {
        while lister.nextDeadline != nil {
            if !answer(at: members, generation: generation) { step(nil) }
        }
    }

    @Test mutating func `each member has at most four scans in flight, and the other pages wait for their turn`() {
        for _ in 0..<64 { request() }
        var most = 0
        repeat {
            for member in 0..<3 { most = max(most, inFlight.count { $0.member == member }) }
        } while answer(at: [0, 1, 2])
        #expect(most == 4 && replies == Array(repeating: .success(KeyPage()), count: 64))
    }

    @Test mutating func `pages beyond the limit wait for their turn, and only those beyond the queue are refused`() {
        for _ in 0..<64 + 1024 + 1 { request() }
        #expect(replies == [.failure(.busy(retryAfterMilliseconds: 100))])
        finish(answeringAt: [0, 1, 2])
        #expect(replies.count { $0 == .success(KeyPage()) } == 64 + 1024)
    }

    @Test mutating func `a page waits for its turn for half of its time`() {
        for _ in 0..<64 { request() }
        request(RequestOptions(timeout: 200_000_000))
        step(nil)
        #expect(now == Instant.zero.advanced(by: .milliseconds(100)))
        #expect(replies == [.failure(.busy(retryAfterMilliseconds: 100))])
    }

    @Test(arguments: [PeerReply<ScannedKeys>.failed, .busy])
    mutating func `a member that hangs gets neither further scans nor, later, those of finished pages`(
        response: PeerReply<ScannedKeys>
    ) {
        for _ in 0..<100 {
            request()
            finish(answeringAt: [0, 1])
        }
        #expect(inFlight.count == 4 && replies.allSatisfy { (try? $0.get())?.missing.map(\.name) == ["n3"] })
        request()
        step(.answered(inFlight.removeFirst(), response))
        #expect(inFlight.filter { $0.member == 2 }.map(\.request) == [2, 3, 4, 101])
    }

    @Test(arguments: [1, 2] as [UInt64])
    mutating func `a scan counts only if its store is within one generation`(generation: UInt64) {
        request()
        finish(answeringAt: [0, 1, 2], generation: generation)
        #expect(replies.map { (try? $0.get()) != nil } == [generation == 1])
    }

    @Test mutating func `a page needs as many owners as PR demands, whatever R is`() {
        request(RequestOptions(read: .one, primaryRead: .all))
        finish(answeringAt: [0, 1])
        #expect(replies.map { (try? $0.get()) != nil } == [false])
    }

    @Test func `a new owner counts towards PR only beside the holders`() {
        var members = view.ring.members
        members[2] = Member(id: members[2].id, name: "n3", host: "h", port: 3, state: .up, holdings: .none(of: 4))
        let ring = HashRing(Membership(members), configuration: view.ring.configuration)
        var tally = ScanTally(
            ClusterView(ring: ring, own: ring.members[0].id, unreachable: []), read: .one, primaryRead: .quorum)
        for member: MemberIndex in [0, 2] { tally.count(.replicas, of: member) }
        #expect(tally.shortfall(at: 0, without: [])?.missing.map(\.name) == ["n2"])
        tally.count(.replicas, of: 1)
        #expect(tally.shortfall(at: 0, without: []) == nil)
    }
}
