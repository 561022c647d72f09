import DequeModule
import Gossip
import StateMachines
import VirtualTime

/// A simulation of ``SWIM`` machines alone, for experiments with hundreds of members and hours of simulated time.
///
/// Each datagram arrives exactly once, after a short delay, and incarnations are persisted at once. A member can be
/// *blocked*, like a process that gets no processor time: its incoming and outgoing messages wait, while its clock goes
/// on.
struct GossipWorld: ~Copyable {
    /// The state of a member apart from its machine, which is large and therefore stored separately, so that it is
    /// never copied.
    struct MemberState {
        let address: GossipAddress
        var isUp = true
        /// When the earliest of its timers in the schedule is due.
        var timer: Int64?
        var block: Block?
        /// Messages that arrived while the member was blocked, or before it had read the earlier ones.
        var inbox = Deque<Arrival>()
        /// Whether the schedule has an event to read the next of them.
        var isReading = false
    }

    enum Arrival {
        case datagram(GossipDatagram, from: Int)
        case state(GossipState, from: Int)
        case answer(GossipState)
    }

    enum Event {
        case timer(Int)
        case arrival(Arrival, at: Int)
        case reading(Int)
    }

    /// What one member concluded about another, and when.
    struct Opinion {
        let time: Int64
        let observer: Int
        let subject: Int
    }

    /// A probe that was sent.
    struct Probe {
        let time: Int64
        let prober: Int
        let target: Int
    }

    private var machines: [SWIM] = []
    var members: [MemberState] = []
    private(set) var now: Int64 = 0
    private(set) var datagramCount = 0
    /// The size of the datagrams that were sent while ``isCountingBytes`` was on.
    private(set) var byteCount = 0
    /// Members that suspected others, in order of time.
    var suspicions: [Opinion] = []
    /// Members that reported others as unreachable, in order of time.
    var verdicts: [Opinion] = []
    /// The probes that were sent while ``isRecordingProbes`` was on.
    var probes: [Probe] = []
    var isRecordingProbes = false
    var isCountingBytes = false
    /// The nanoseconds that an unblocked member needs to read each waiting message; 0 if it reads all of them at once.
    var readingTime: Int64 = 0

    var schedule = Schedule<Int64, Event>()
    private var generator: SeededGenerator
    private var effects = Effects<GossipEffect>(capacity: 64)
    /// An empty buffer that replaces ``effects`` while those are carried out.
    private var moreEffects = Effects<GossipEffect>(capacity: 64)
    private let cluster = ClusterTag(name: "experiment")
    /// The delay of a datagram in nanoseconds, as in a local network.
    private static let delay: Range<Int64> = 100_000..<500_000
    private static let host = "10.0.0.1"

    /// Creates members that all know each other.
    init(_ count: Int, configuration: GossipConfiguration, seed: UInt64) {
        precondition((1...GossipState.memberLimit).contains(count), "a gossip simulation cannot have \(count) members")
        generator = SeededGenerator(seed: seed)
        for index in 0..<count {
            let machine = SWIM(
                id: NodeID(from: &generator), address: Self.address(of: index), cluster: cluster,
                configuration: configuration, seed: generator.next())
            machines.append(machine)
            members.append(MemberState(address: machine.own.address))
        }
        for index in 0..<count {
            receive(.join(seeds: []), by: index)
        }
        let everyone = GossipState(
            cluster: cluster, sender: .zero, members: machines.map { GossipUpdate($0.own) })
        for index in 0..<count {
            receive(.pushPullAnswered(everyone), by: index)
        }
    }

    /// Runs the simulation for some time.
    mutating func run(for duration: Duration) {
        let end = now + duration.nanoseconds
        while let (time, event) = schedule.popFirst(until: end) {
            now = time
            switch event {
            case .timer(let index): timerIsDue(of: index)
            case .arrival(let arrival, let index): arrive(arrival, at: index)
            case .reading(let index): readOne(by: index)
            }
        }
        now = end
    }

    /// Stops a member for good, without telling the others.
    mutating func crash(_ index: Int) {
        members[index].isUp = false
        members[index].block = nil
    }

    /// Resets the counters and lists.
    mutating func resetCounters() {
        datagramCount = 0
        byteCount = 0
        suspicions.removeAll(keepingCapacity: true)
        verdicts.removeAll(keepingCapacity: true)
        probes.removeAll(keepingCapacity: true)
    }

    // MARK: Events

    private mutating func timerIsDue(of index: Int) {
        guard members[index].isUp, members[index].timer == now else { return }
        members[index].timer = nil
        guard members[index].block?.isStuck != true else { return }
        expire(index)
    }

    private mutating func arrive(_ arrival: consuming Arrival, at index: Int) {
        guard members[index].isUp else { return }
        if members[index].block == nil, members[index].inbox.isEmpty {
            process(arrival, at: index)
        } else {
            members[index].inbox.append(arrival)
        }
    }

    mutating func process(_ arrival: consuming Arrival, at index: Int) {
        switch arrival {
        case .datagram(let datagram, let from):
            receive(.received(datagram, from: members[from].address), by: index)
        case .state(let state, let from):
            receive(.pushPullRequested(state, PushPullID(rawValue: UInt64(from))), by: index)
        case .answer(let state):
            receive(.pushPullAnswered(state), by: index)
        }
    }

    private mutating func receive(_ event: consuming GossipEvent, by index: Int) {
        machines[index].receive(event, at: Instant(nanoseconds: now), into: &effects)
        carryOut(of: index)
    }

    mutating func expire(_ index: Int) {
        if let deadline = machines[index].nextDeadline, deadline.nanoseconds <= now {
            machines[index].expire(at: Instant(nanoseconds: now), into: &effects)
            carryOut(of: index)
        } else {
            arm(index)
        }
    }

    // MARK: Effects

    private mutating func carryOut(of index: Int) {
        while !effects.isEmpty {
            var all = exchange(&effects, with: exchange(&moreEffects, with: Effects(capacity: 0)))
            all.drain { carryOut($0, of: index) }
            moreEffects = all
        }
        arm(index)
    }

    private mutating func carryOut(_ effect: GossipEffect, of index: Int) {
        switch effect {
        case .send(let datagram, let address):
            send(datagram, from: index, to: Self.index(of: address))
        case .call:
            // The members in the papers use only datagrams.
            break
        case .pushPull(let state, let address):
            deliver(.state(state, from: index), to: Self.index(of: address))
        case .answerPushPull(let id, let state):
            deliver(.answer(state), to: Int(id.rawValue))
        case .refusePushPull:
            break
        case .persistIncarnation(let ceiling):
            machines[index].receive(
                .incarnationPersisted(ceiling), at: Instant(nanoseconds: now), into: &effects)
        case .observe(.suspected(let member, _)):
            suspicions.append(Opinion(time: now, observer: index, subject: Self.index(of: member.address)))
        case .observe(.unreachable(let member)):
            verdicts.append(Opinion(time: now, observer: index, subject: Self.index(of: member.address)))
        case .observe:
            break
        }
    }

    private mutating func send(_ datagram: GossipDatagram, from index: Int, to recipient: Int) {
        if isRecordingProbes, case .ping = datagram.message {
            probes.append(Probe(time: now, prober: index, target: recipient))
        }
        guard members[index].block != nil else { return transmit(datagram, from: index, to: recipient) }
        members[index].block?.unsent.append((datagram, recipient))
        switch datagram.message {
        case .ping, .pingRequest: members[index].block?.isStuck = true
        case .acknowledgement, .negativeAcknowledgement, .updates: break
        }
    }

    mutating func transmit(_ datagram: GossipDatagram, from index: Int, to recipient: Int) {
        datagramCount += 1
        if isCountingBytes {
            byteCount += datagram.encodedByteCount
        }
        deliver(.datagram(datagram, from: index), to: recipient)
    }

    private mutating func deliver(_ arrival: Arrival, to recipient: Int) {
        guard members[recipient].isUp else { return }
        let delay = Self.delay.lowerBound + Int64(generator.below(UInt64(Self.delay.count)))
        schedule.insert(.arrival(arrival, at: recipient), at: now + delay)
    }

    /// Keeps one timer of the member in the schedule, which is due no later than the machine's deadline.
    private mutating func arm(_ index: Int) {
        guard let deadline = machines[index].nextDeadline?.nanoseconds else { return }
        let due = max(deadline, now)
        if let timer = members[index].timer, timer <= due { return }
        members[index].timer = due
        schedule.insert(.timer(index), at: due)
    }

    // MARK: Addresses

    private static func address(of index: Int) -> GossipAddress {
        guard let address = GossipAddress(host: host, port: UInt16(index + 1)) else {
            preconditionFailure("\(host) is not a valid host")
        }
        return address
    }

    private static func index(of address: GossipAddress) -> Int { Int(address.port) - 1 }
}
