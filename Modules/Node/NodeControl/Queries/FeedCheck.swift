import Causality
import Coordinator
import KeyQueries
import NodeRequests
import PlantedBugs
import Ring
import StateMachines

/// The work for one ``FeedRound``: it waits for the members, and then reads the keys that they have reported.
final class FeedCheck {
    /// The most reads that are open at a time.
    private static let window: Int = 16

    private(set) var round: FeedRound
    /// The members that were asked and have not answered.
    private(set) var outstanding: [NodeID] = []
    /// The time after which the round does without members if it can, and the time after which it does in any case.
    let times: (patience: Instant, limit: Instant)
    /// The keys to read, once the members have answered.
    private var keys: [ByteBuffer]?
    private var responses: [Int: KeyResponse] = [:]
    private var begunCount: Int = 0
    private var byteCount: Int = 0
    private var hasFailed: Bool = false
    /// The choice of quorums if the feed reads all sites, once the members have answered.
    private var sites: SiteReads?
    /// The options of the open reads that ask more than a majority, by their index. Never iterated.
    private var wideReads: [Int: RequestOptions] = [:]
    /// The indices of those that have failed, and are repeated with fewer owners.
    private var repeats: [Int] = []
    private var hasMajorities: Bool = false

    init(_ round: FeedRound, configuration: ListingConfiguration, at now: Instant) {
        self.round = round
        times = (now.advanced(by: configuration.patience), now.advanced(by: configuration.timeout / 2))
    }

    var isAsking: Bool { keys == nil }

    /// Returns the questions for the members that `mayAsk` allows.
    func ask(where mayAsk: (NodeID) -> Bool) -> [(NodeID, LogRead)] {
        let members: [Member] = round.view.ring.members
        let asked: [Int] = members.indices.filter { round.view.isReachable(MemberIndex($0)) && mayAsk(members[$0].id) }
        outstanding = asked.map { members[$0].id }
        return asked.map { (members[$0].id, round.question(for: $0)) }
    }

    func receive(_ answer: MemberAnswer, from member: NodeID) {
        guard isAsking, let index = outstanding.firstIndex(of: member) else { return }
        outstanding.remove(at: index)
        if case .read(let page) = answer, let index = round.view.ring.index(of: member) {
            round.add(page, from: Int(index))
        }
    }

    /// Returns whether the round has waited long enough. It does not wait for members that have stalled before.
    func hasEnoughAnswers(at now: Instant, isStalled: (NodeID) -> Bool) -> Bool {
        outstanding.isEmpty || now >= times.limit
            || round.silent.count <= round.tolerance && (now >= times.patience || outstanding.allSatisfy(isStalled))
    }

    /// Returns the reads that may begin now, each with its index. They are strict, so that a consumer never gets a
    /// state that a later read would not know.
    func nextReads() -> [(index: Int, get: GetRequest)] {
        if isAsking, round.request.readsAllSites {
            sites = SiteReads(in: round.view.ring)
            sites?.absent = Set(round.silent.map { round.view.ring.members[$0].id })
            hasMajorities = sites?.hasMajorities == true
        }
        let keys: [ByteBuffer] = keys ?? round.keys
        self.keys = keys
        var indices: [Int] = exchange(&repeats, with: [])
        if !hasFailed, byteCount < FeedRound.byteLimit {
            let end: Int = min(responses.count + Self.window, keys.count)
            indices += exchange(&begunCount, with: end)..<end
        }
        let options: RequestOptions =
            PlantedBug.feedReadsOneReplica.isPlanted
            ? RequestOptions(read: .one) : RequestOptions(read: .quorum, sloppy: false)
        return indices.map { index in
            wideReads[index] = sites?.options(for: keys[index])
            return (index, GetRequest(key: keys[index], options: wideReads[index] ?? options))
        }
    }

    func receive(_ response: KeyResponse, toRead index: Int) {
        if let options = wideReads.removeValue(forKey: index), case .failed(let failure) = response,
            let key = keys?[index],
            sites?.note(failure, of: key, with: options) == true
        {
            return repeats.append(index)
        }
        responses[index] = response
        if case .found(let object) = response { byteCount += object.encodedByteLimit }
        if case .failed = response { hasFailed = true }
    }

    /// What the members that have answered the round and its reads are enough for.
    var reach: FeedReach {
        var reach: FeedReach = FeedReach()
        (reach.hasMajorities, reach.lackedSites) = (hasMajorities, sites?.lackedSites ?? [])
        return reach
    }

    var hasOpenReads: Bool { responses.count < begunCount }

    /// The states of the first keys, as far as they were read and fit into a page. Fails if not even one was read.
    var states: Result<[KeyState], RequestFailure> {
        var (states, size): ([KeyState], Int) = ([], 0)
        for (index, key) in (keys ?? []).prefix(begunCount).enumerated() {
            var state: KeyState = KeyState(key: key, object: Object())
            switch responses[index] {
            case .found(let object): state.object = object.visible
            case .failed(let failure): return states.isEmpty ? .failure(failure) : .success(states)
            case .absent, .written, .returned, nil: break
            }
            size += state.byteCount
            guard states.isEmpty || size <= FeedRound.byteLimit else { break }
            states.append(state)
        }
        return .success(states)
    }
}
