import NodeControl
import Ring
import StateMachines
import Testing

@Suite("N new nodes form one cluster")
struct ClusterFormationTests {
    // MARK: - One node

    private static let ring = RingConfiguration(partitions: 8, replicas: 3) ?? .standard

    private func member(_ number: UInt64) -> Member {
        Member(
            id: NodeID(high: 0, low: number), name: "n\(number)", host: "10.0.0.\(number)", port: 7400, state: .up,
            holdings: .all(of: 8))
    }

    private func machine(_ number: UInt64, _ record: FormationRecord? = nil) -> ClusterFormation {
        let member = member(number)
        return ClusterFormation(
            expected: 3, configuration: Self.ring, member: member, record: record ?? FormationRecord(node: member.id),
            seed: 1)
    }

    private func note(_ number: UInt64, promise: UInt64? = nil, clusterID: UInt64 = 0, follows: UInt64 = 0)
        -> FormationNote
    {
        FormationNote(
            expected: 3,
            configuration: RingConfiguration(partitions: 8, replicas: 3, clusterID: clusterID) ?? Self.ring,
            member: member(number), promise: promise.map { NewNode(member($0)) }, followedClusterID: follows)
    }

    private func receive(
        _ events: ClusterFormation.Event..., by machine: inout ClusterFormation, at now: Instant = .zero
    ) -> [ClusterFormation.Effect] {
        var effects = Effects<ClusterFormation.Effect>()
        for event in events {
            machine.receive(event, at: now, into: &effects)
        }
        return effects.takeAll()
    }

    private func promise(of node: UInt64, to leader: UInt64, clusterID: UInt64 = 0) -> ClusterFormation.Effect {
        .persist(FormationRecord(node: member(node).id, promise: NewNode(member(leader)), clusterID: clusterID))
    }

    @Test("A node that knows N nodes promises to follow the smallest ID, and sends the promise once it is on disk")
    func promises() {
        var node = machine(2)
        #expect(receive(.received(note(3)), by: &node) == [])
        #expect(receive(.received(note(1)), by: &node) == [promise(of: 2, to: 1)])
        #expect(node.note(at: .zero).promise == nil)
        #expect(receive(.persisted, .received(note(1)), by: &node) == [])
        #expect(node.note(at: .zero).promise?.id == member(1).id)
    }

    @Test("The leader draws the cluster's ID after N promises, and creates the cluster when N nodes know the ID")
    func leads() throws {
        var node = machine(1)
        #expect(
            receive(.received(note(2, promise: 1)), .received(note(3, promise: 1)), by: &node)
                == [promise(of: 1, to: 1)])
        guard case .persist(let record)? = receive(.persisted, by: &node).first else {
            Issue.record("the leader does not draw the cluster's ID")
            return
        }
        #expect(record.clusterID != 0 && node.followedClusterID == 0)
        #expect(receive(.persisted, .received(note(2, promise: 1, follows: record.clusterID)), by: &node) == [])
        let effects = receive(.received(note(3, promise: 1, follows: record.clusterID)), by: &node)
        let configuration = try #require(RingConfiguration(partitions: 8, replicas: 3, clusterID: record.clusterID))
        #expect(effects == [.begin(configuration, Membership([member(1), member(2), member(3)]))])
        // Only once.
        #expect(receive(.received(note(2, promise: 1, follows: record.clusterID)), by: &node) == [])
    }

    @Test func `a new cluster balances its tables`() {
        var own = member(1)
        own.softwareVersion = Member.ownSoftwareVersion
        let record = FormationRecord(node: own.id, promise: NewNode(own), clusterID: 7)
        var node = ClusterFormation(expected: 3, configuration: Self.ring, member: own, record: record, seed: 1)
        let notes = [note(2, promise: 1, follows: 7), note(3, promise: 1, follows: 7)]
        let choices = receive(.received(notes[0]), .received(notes[1]), by: &node).map {
            if case .begin(_, let membership) = $0 { membership.choosesBalancedTables } else { nil as Bool? }
        }
        #expect(choices == [true])
    }

    @Test("A candidate gives way to a smaller ID, and its followers change their promises only to a smaller ID")
    func stepsBack() {
        var leader = machine(2, FormationRecord(node: member(2).id, promise: NewNode(member(2))))
        #expect(receive(.received(note(3)), .received(note(1)), by: &leader) == [promise(of: 2, to: 1)])
        var other = machine(3, FormationRecord(node: member(3).id, promise: NewNode(member(2))))
        #expect(receive(.received(note(1)), .received(note(2, promise: 2)), by: &other) == [])
        #expect(receive(.received(note(2, promise: 1)), by: &other) == [promise(of: 3, to: 1)])
        var third = machine(4, FormationRecord(node: member(4).id, promise: NewNode(member(1))))
        #expect(receive(.received(note(2)), .received(note(3)), .received(note(1, promise: 0)), by: &third) == [])
    }

    @Test("A leader that has drawn the cluster's ID never gives way")
    func stays() {
        var leader = machine(2, FormationRecord(node: member(2).id, promise: NewNode(member(2)), clusterID: 9))
        #expect(receive(.received(note(3, promise: 2)), .received(note(1)), by: &leader) == [])
        #expect(leader.followedClusterID == 9)
    }

    @Test("A failed write of the record is retried")
    func writesAgain() {
        var node = machine(2)
        _ = receive(.received(note(3)), .received(note(1)), .notPersisted, by: &node)
        #expect(node.note(at: .zero).promise == nil)
        var effects = Effects<ClusterFormation.Effect>()
        let deadline = node.nextDeadline ?? .distantFuture
        node.expire(at: deadline, into: &effects)
        #expect(effects.takeAll() == [promise(of: 2, to: 1)])
    }

    @Test("Nodes with other parameters do not count, and the log names them and says what to do")
    func otherParameters() throws {
        var node = machine(2)
        var other = note(1)
        other.expected = 2
        #expect(receive(.received(other), .received(note(3)), by: &node) == [])
        #expect(node.obstacle(at: .zero).contains("n1 at 10.0.0.1:7400 is configured to form a cluster of 2 nodes"))
    }

    @Test("The log names a missing leader and a missing follower")
    func obstacles() {
        let late = Instant.zero.advanced(by: .seconds(30))
        var node = machine(2, FormationRecord(node: member(2).id, promise: NewNode(member(1))))
        #expect(node.obstacle(at: .zero).contains("promised to follow n1 at 10.0.0.1:7400"))
        _ = receive(.received(note(1)), by: &node)
        #expect(node.obstacle(at: late).contains("n1 at 10.0.0.1:7400, which has not answered for 30 s"))
        var leader = machine(1, FormationRecord(node: member(1).id, promise: NewNode(member(1))))
        _ = receive(.received(note(2, promise: 1)), by: &leader)
        #expect(leader.obstacle(at: late).contains("n2 at 10.0.0.2:7400, which has not answered for 30 s"))
        let alone = machine(1).obstacle(at: .zero)
        #expect(alone.contains("knows no other") && alone.contains("--expect"))
    }

    @Test func `a node has to expect more than half of its seeds and of the replicas`() throws {
        #expect(machine(1).objection(withSeeds: 5) == nil)
        #expect(machine(1).objection(withSeeds: 6)?.contains("half of the 6 addresses of its seeds") == true)
        let sites = ClusterFormation(
            expected: 3, configuration: try #require(RingConfiguration(partitions: 8, replicas: 6)), member: member(1),
            record: FormationRecord(node: member(1).id), seed: 1)
        #expect(sites.objection(withSeeds: 3)?.contains("half of the 6 replicas") == true)
    }

    // MARK: - Simulation

    struct Case: Sendable {
        var expected: Int
        var addresses: Int
        var wipes: Int
    }

    static let cases = [
        Case(expected: 2, addresses: 2, wipes: 0), Case(expected: 3, addresses: 3, wipes: 0),
        Case(expected: 3, addresses: 4, wipes: 0), Case(expected: 3, addresses: 5, wipes: 0),
        Case(expected: 3, addresses: 3, wipes: 2), Case(expected: 3, addresses: 4, wipes: 2),
        Case(expected: 3, addresses: 6, wipes: 0), Case(expected: 4, addresses: 6, wipes: 1),
    ]

    /// Returns the first seed whose run creates more clusters than its promises allow, or an empty array.
    private func violations(_ circumstances: Case, _ mistake: FormationSimulation.Mistake, seeds: Range<UInt64>)
        -> [UInt64]
    {
        var found: [UInt64] = []
        for seed in seeds {
            var simulation = FormationSimulation(
                seed: seed, expected: circumstances.expected, addresses: circumstances.addresses, mistake: mistake)
            simulation.run(steps: 800, wipes: circumstances.wipes)
            if simulation.clusterIDs.count > 1, simulation.promised.count < 2 * circumstances.expected {
                found.append(seed)
                if found.count == 1 { break }
            }
        }
        return found
    }

    @Test("Two clusters never form with promises from fewer than 2N identities", arguments: cases)
    func oneCluster(_ circumstances: Case) {
        #expect(violations(circumstances, .none, seeds: 0..<30) == [])
    }

    @Test(
        "After the faults end, all nodes join one cluster",
        arguments: cases.filter { $0.wipes == 0 && $0.addresses < 2 * $0.expected })
    func allNodesJoin(_ circumstances: Case) {
        for seed in UInt64(0)..<20 {
            var simulation = FormationSimulation(
                seed: seed, expected: circumstances.expected, addresses: circumstances.addresses)
            simulation.run(steps: 100, wipes: 0)
            simulation.heal()
            #expect(simulation.clusters.count == 1 && !simulation.clusters.contains(0), "seed \(seed)")
        }
    }

    @Test(
        "The simulation finds the simpler rules that create two clusters",
        arguments: [FormationSimulation.Mistake.promiseIsLost, .seenIsEnough, .promiseIsBroken])
    func plantedRules(_ mistake: FormationSimulation.Mistake) {
        let circumstances = Case(expected: 3, addresses: 5, wipes: 0)
        #expect(violations(circumstances, mistake, seeds: 0..<3000) != [])
    }
}
