import Causality
import Hashing
import NodeControl
import ReplicaSync
import Ring
import StateMachines
import Storage
import StoreFixture
import Testing

/// The first of three ``Owners`` catches up with the others.
private final class Starter {
    let owners: Owners
    private(set) var machine: CatchUp
    private(set) var now = Instant.zero
    private(set) var sent: [(query: CopyQuery, to: Int)] = []
    private(set) var exchanges = 0
    /// The nodes whose shards have another view.
    var behind: Set<Int> = []
    var silent: Set<Int> = []
    var omitsObjects = false
    /// Called before a node answers.
    var willAnswer: (Int) -> Void = { _ in }

    init(keys: Int = 0, patience: Duration? = .seconds(10)) throws {
        owners = try Owners(3, keys: keys)
        machine = CatchUp(
            partitionCount: owners.stores[0].home.ring.partitions, configuration: RepairConfiguration(),
            patience: patience, seed: 1)
    }

    var isCaughtUp: Bool { machine.doubted.isEmpty }

    func promise(_ round: UInt64, at node: Int) {
        let object = Object(promising: Ballot(generation: .first, round: round, bootID: 1, attempt: 1))
        _ = owners.perform(.merge([TransferEntry(key: ByteBuffer(string: "lock"), object: object)]), at: node)
    }

    func promised(at node: Int = 0) throws -> UInt64? {
        let (store, key) = (owners.stores[node].store, ByteBuffer(string: "lock"))
        return try store.reader.read(token: store.tokenSpace.token(of: key).value, key: key)?.promise.round
    }

    func show(down: [Int] = [], holders: [Int] = [0, 1, 2]) {
        let ids = owners.ids
        let view = TransferView(
            own: ids[0], epoch: .zero, partitionCount: machine.doubted.capacity, members: ids,
            isReachable: { !down.contains(Int($0.low)) }, replicas: { _ in (ids, holders.map { ids[$0] }) })
        carryOut { machine.receive(.viewChanged(view), at: now, into: &$0) }
    }

    func restart() {
        carryOut { machine.restart(at: now, into: &$0) }
    }

    func forsakeAll() {
        machine.restart(forsaking: .all(of: machine.doubted.capacity), at: now)
    }

    func run(for duration: Duration) {
        let end = now.advanced(by: duration)
        while let deadline = machine.nextDeadline, deadline <= end {
            now = max(now, deadline)
            carryOut { machine.expire(at: now, into: &$0) }
        }
        now = end
    }

    private func carryOut(_ first: (inout Effects<TransferEffect>) -> Void) {
        var effects = Effects<TransferEffect>()
        first(&effects)
        while !effects.isEmpty {
            for event in effects.takeAll().compactMap(result(of:)) { machine.receive(event, at: now, into: &effects) }
        }
    }

    private func result(of effect: TransferEffect) -> TransferEvent? {
        switch effect {
        case .store(let task, let ticket):
            return .stored(ticket, owners.perform(task, at: 0))
        case .send(.inspect(let query, _), let node, let ticket):
            let peer = Int(node.low)
            sent.append((query, peer))
            guard !silent.contains(peer) else { return nil }
            willAnswer(peer)
            guard case .inspected(var report) = owners.perform(.inspect(query), at: peer) else {
                return .failed(ticket)
            }
            if omitsObjects, case .loaded(_, let count) = report { report = .loaded([], count: count) }
            if case .surveyed(var survey) = report {
                survey.adoptedEpoch = behind.contains(peer) ? RingEpoch(measure: 1, digest: 1) : .zero
                report = .surveyed(survey)
            }
            return .answered(ticket, .inspected(report), byteCount: 0)
        case .exchangeNeeded:
            exchanges += 1
            return nil
        default:
            Issue.record("catching up has the effect \(effect)")
            return nil
        }
    }
}

@Suite struct CatchUpTests {
    @Test func `without registers, each holder gets two questions, and nothing is repaired`() throws {
        let node = try Starter()
        node.owners.write(0..<5, at: 1)
        node.show()
        #expect(node.isCaughtUp && node.machine.nextDeadline == nil && !node.owners.areAlike)
        #expect(
            node.sent.map(\.to).sorted() == [1, 1, 2, 2] && node.sent.allSatisfy { $0.query == .survey(since: .max) })
    }

    @Test(arguments: [1, 2])
    func `a promise that only one other holder has is merged, although it changes all the time`(holder: Int) throws {
        let node = try Starter(keys: 50)
        var round: UInt64 = 1
        node.promise(round, at: holder)
        node.willAnswer = { _ in
            round += 1
            node.promise(round, at: holder)
        }
        node.show()
        node.willAnswer = { _ in }
        #expect(try node.isCaughtUp && node.promised() != nil && node.promised(at: 3 - holder) == nil)
    }

    @Test func `a holder does not count before all of its shards know of this start`() throws {
        let node = try Starter()
        node.behind = [2]
        node.show()
        node.run(for: .seconds(5))
        #expect(!node.isCaughtUp && node.exchanges > 0)
        node.promise(3, at: 2)
        node.behind = []
        node.run(for: .seconds(1))
        #expect(try node.isCaughtUp && node.promised() == 3)
    }

    @Test func `a holder that is down is waited for as long as the setting says`() throws {
        let (patient, usual) = (try Starter(patience: nil), try Starter())
        for node in [patient, usual] {
            node.show(down: [1])
            node.run(for: .milliseconds(9999))
            #expect(!node.isCaughtUp)
            node.run(for: .milliseconds(1))
        }
        patient.run(for: .seconds(3600))
        #expect(usual.isCaughtUp && !patient.isCaughtUp)
        patient.show()
        patient.run(for: .seconds(1))
        #expect(patient.isCaughtUp)
    }

    @Test(arguments: [nil, .seconds(60)] as [Duration?])
    func `a holder that is waited for longer than usual is overdue until it has answered`(patience: Duration?) throws {
        let (patient, usual) = (try Starter(patience: patience), try Starter())
        for node in [patient, usual] {
            node.show(down: [1])
            node.run(for: .milliseconds(9999))
            #expect(node.machine.overdue == [])
            node.run(for: .milliseconds(1))
        }
        #expect(patient.machine.overdue == [patient.owners.ids[1]] && usual.machine.overdue == [])
        patient.show()
        patient.run(for: .seconds(1))
        #expect(patient.isCaughtUp && patient.machine.overdue == [])
    }

    @Test func `a holder that is silent is left out after the same time as one that is down`() throws {
        let node = try Starter()
        node.silent = [1]
        node.show()
        node.run(for: .milliseconds(9999))
        #expect(!node.isCaughtUp)
        node.run(for: .milliseconds(1))
        #expect(node.isCaughtUp)
    }

    @Test func `a key that the holder leaves out of its answer is asked for again`() throws {
        let node = try Starter()
        node.promise(3, at: 1)
        node.omitsObjects = true
        node.show()
        #expect(!node.isCaughtUp)
        node.omitsObjects = false
        node.run(for: .seconds(1))
        #expect(try node.isCaughtUp && node.promised() == 3)
    }

    @Test(arguments: [false, true])
    func `a key that is left out is waited for only if it is older than the comparisons`(isOld: Bool) throws {
        let node = try Starter(patience: nil)
        var round: UInt64 = 1
        node.promise(round, at: 1)
        node.omitsObjects = true
        // Each comparison follows a survey, and so finds an entry that the last one has not seen.
        node.willAnswer = { _ in
            guard case .survey? = node.sent.last?.query else { return }
            round += 1
            guard !isOld else { return node.promise(round, at: 1) }
            var key = ClosedKeys.start(of: .page, at: 1)
            key.writeInteger(round)
            let object = Object(promising: Ballot(generation: .first, round: 1, bootID: 1, attempt: 1))
            _ = node.owners.perform(.merge([TransferEntry(key: key, object: object)]), at: 1)
        }
        node.show()
        node.run(for: .seconds(5))
        node.willAnswer = { _ in }
        #expect(node.isCaughtUp == !isOld)
    }

    @Test func `a record that is damaged at a holder is not waited for, whatever the setting says`() throws {
        let node = try Starter(patience: nil)
        node.promise(3, at: 1)
        node.omitsObjects = true
        node.show()
        #expect(node.machine.doubted.count == 1)
        node.run(for: .seconds(1))
        #expect(node.isCaughtUp)
    }

    @Test(arguments: [[], [1]])
    func `a partition is complete only if no holder was left out`(down: [Int]) throws {
        let node = try Starter()
        node.show(down: down)
        node.run(for: .seconds(11))
        #expect(node.isCaughtUp && node.machine.complete.count == (down.isEmpty ? node.machine.doubted.capacity : 0))
    }

    @Test func `a partition is not complete while it is in doubt, also because it is being given up`() throws {
        let node = try Starter()
        node.show(down: [1])
        #expect(node.machine.complete.isEmpty)
        node.show()
        node.run(for: .seconds(1))
        try #require(node.isCaughtUp)
        node.forsakeAll()
        #expect(!node.isCaughtUp && node.machine.complete.isEmpty)
    }

    @Test(arguments: [false, true])
    func `a holder that was left out does not matter after catching up again, or after a pull`(isPulled: Bool) throws {
        let node = try Starter()
        node.show(down: [1])
        node.run(for: .seconds(11))
        if isPulled { node.show(holders: [1, 2]) }
        node.show()
        if !isPulled { node.restart() }
        node.run(for: .seconds(1))
        #expect(node.machine.complete == .all(of: node.machine.doubted.capacity))
    }

    @Test func `a partition that is being given up stays in doubt until it is no longer held`() throws {
        let node = try Starter()
        node.forsakeAll()
        node.show()
        node.run(for: .seconds(60))
        #expect(node.machine.doubted.count == node.machine.doubted.capacity)
        node.show(holders: [1, 2])
        node.show()
        #expect(node.isCaughtUp)
    }

    @Test func `a merge that fails is repeated`() throws {
        let node = try Starter()
        node.promise(3, at: 1)
        node.owners.full = [0]
        node.show()
        node.run(for: .seconds(5))
        #expect(!node.isCaughtUp)
        node.owners.full = []
        node.run(for: .seconds(1))
        #expect(try node.isCaughtUp && node.promised() == 3)
    }

    @Test func `a store that has forgotten something catches up again`() throws {
        let node = try Starter()
        node.show()
        node.promise(3, at: 2)
        node.restart()
        #expect(try node.isCaughtUp && node.promised() == 3)
    }

    @Test func `nothing is asked for partitions that this node does not hold`() throws {
        let node = try Starter()
        #expect(!node.isCaughtUp)
        node.show(holders: [1, 2])
        #expect(node.sent.isEmpty && node.isCaughtUp)
    }
}
