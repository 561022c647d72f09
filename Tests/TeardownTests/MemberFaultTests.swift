import Coordinator
import Foundation
import Histories
import Testing

@testable import Teardown

/// Members that join, leave and are replaced.
@Suite struct MemberFaultTests {
    /// A node that ends by itself when it is told to leave, once a file allows it.
    private static let obedient = """
        echo ready
        until test -e $1/leave -a -e $1/../allowed; do sleep 0.05; done
        """

    private func fault(
        _ kind: FaultKind, _ hosts: [Int], _ parameter: Int64 = 0, number: Int = 0, begin: Int64 = 0
    ) -> PlannedFault {
        PlannedFault(
            number: number, kind: kind, begin: begin * 1_000_000, duration: 0, hosts: hosts, parameter: parameter)
    }

    private func allowToLeave(_ host: Int, in cluster: ShellCluster) async {
        let file = await "\(cluster.bed.folder(of: host))/allowed"
        #expect(FileManager.default.createFile(atPath: file, contents: nil))
    }

    @Test func `a member leaves, also if it is killed meanwhile, and its process ends by itself`() async throws {
        try await ShellCluster.run(Self.obedient, hosts: 4) { cluster in
            let plan = [fault(.leave, [1]), fault(.kill, [1], begin: 200)]
            let injector = FaultInjector(plan, on: cluster.bed)
            await injector.run(for: .milliseconds(300))
            // The departure has begun, and the kill has begun and ended.
            await cluster.wait { cluster.faults.count == 3 && cluster.lives.last == "n2 started 2" }
            await allowToLeave(1, in: cluster)
            await cluster.wait { cluster.lives.last == "n2 ended" }
            try await injector.end()
            #expect(cluster.lives.last == "n2 ended")
            #expect(await cluster.bed.members.map(\.name) == ["n1", "n3", "n4"])
            #expect(cluster.violations.isEmpty, "\(cluster.violations)")
            #expect(cluster.faults.last?.text == "n2: has left, and its process has ended (end of leave:0)")
            #expect(await injector.losses == (0, false))
        }
    }

    @Test func `the faults end only when a member has left`() async throws {
        try await ShellCluster.run(Self.obedient, hosts: 4) { cluster in
            let injector = FaultInjector([fault(.leave, [3])], on: cluster.bed)
            await injector.run(for: .zero)
            await cluster.wait { cluster.faults.count == 1 }
            async let end: Void = injector.end()
            try await Task.sleep(for: .milliseconds(100))
            #expect(cluster.faults.count == 1)
            await allowToLeave(3, in: cluster)
            try await end
            #expect(cluster.faults.map(\.isBegin) == [true, false])
            #expect(cluster.lives.last == "n4 ended")
        }
    }

    @Test func `no member leaves if fewer members than copies would remain`() async throws {
        try await ShellCluster.run(hosts: 3) { cluster in
            let injector = FaultInjector([fault(.leave, [0])], on: cluster.bed)
            await injector.run(for: .milliseconds(300))
            try await injector.end()
            #expect(cluster.faults.isEmpty)
            // Of five members, two can leave.
            for host in 3..<5 {
                #expect(try await cluster.bed.addHost() == host)
                try await cluster.bed.start(host)
            }
            #expect(await cluster.bed.beginDeparture(of: 0, besides: nil))
            #expect(await !cluster.bed.beginDeparture(of: 1, besides: 4))
            #expect(await cluster.bed.beginDeparture(of: 1, besides: nil))
            #expect(await !cluster.bed.beginDeparture(of: 2, besides: nil))
        }
    }

    @Test func `a new node takes the place of a member that leaves`() async throws {
        let script = "echo for $REPLACED; \(Self.obedient)"
        try await ShellCluster.run(script, hosts: 4) { cluster in
            await allowToLeave(1, in: cluster)
            let injector = FaultInjector([fault(.leave, [1], 1)], on: cluster.bed)
            await injector.run(for: .zero)
            await cluster.wait { cluster.faults.count == 2 }
            try await injector.end()
            #expect(cluster.lives.suffix(2) == ["n5 started 1", "n2 ended"])
            #expect(await cluster.output(of: 4) == "for n2\nready\n")
        }
    }

    @Test func `a lost disk is replaced, and the new node may need several attempts`() async throws {
        let script = """
            echo for $REPLACED $(ls $1); touch $1/data
            test $REPLACED = nobody -o -e $1/../tried || { touch $1/../tried; exit 1; }
            \(ShellSystem.idle)
            """
        try await ShellCluster.run(script, hosts: 3) { cluster in
            let injector = FaultInjector([fault(.replaceDisk, [2])], on: cluster.bed)
            await injector.run(for: .zero)
            await cluster.wait { cluster.faults.count == 2 }
            try await injector.end()
            #expect(await injector.losses == (1, false))
            #expect(cluster.violations.isEmpty, "\(cluster.violations)")
            #expect(cluster.lives.last == "n3 started 3")
            #expect(await cluster.output(of: 2) == "for nobody\nready\nfor n3\nfor n3 data\nready\n")
        }
    }

    @Test(arguments: [FaultKind.leave, .replaceDisk])
    func `a system that does not support a change of its members has none`(kind: FaultKind) async throws {
        try await ShellCluster.run(hosts: 4, faults: [.kill]) { cluster in
            let injector = FaultInjector([fault(kind, [0])], on: cluster.bed)
            await injector.run(for: .zero)
            await cluster.wait { cluster.faults.count == 1 }
            try await injector.end()
            #expect(cluster.faults.first?.text == "\(kind) is skipped in this run: shell does not support it")
            #expect(cluster.lives.count == 4)
        }
    }
}

@Suite struct MemberScheduleTests {
    private func plan(_ schedule: MemberSchedule, seed: UInt64, nodes: Int = 5) -> [PlannedFault] {
        var options = RunOptions(seed: seed)
        options.schedule = schedule
        options.nodes = nodes
        return options.plan(for: ShellSystem(), on: NotingNetwork())
    }

    @Test func `two nodes join, and leave again`() {
        let plan = plan(.joinAndLeave, seed: 1)
        #expect(plan.map(\.kind) == [.join, .join, .leave, .leave])
        #expect(plan.map(\.hosts) == [[], [], [5], [6]])
    }

    @Test func `the cluster grows by four nodes, and shrinks to four, while any node may be killed`() {
        var killed: Set<Int> = []
        for seed in 0..<50 as Range<UInt64> {
            let nodes = 4 + Int(seed % 3)
            let plan = plan(.resize, seed: seed, nodes: nodes)
            #expect(plan.map(\.begin) == plan.map(\.begin).sorted())
            #expect(plan.count { $0.kind == .join } == 4)
            let leaving = plan.filter { $0.kind == .leave }
            // Five nodes are added, and four remain.
            #expect(Set(leaving.flatMap(\.hosts)).count == nodes + 1)
            #expect(leaving.map(\.parameter) == [1] + Array(repeating: 0, count: nodes))
            // The member with the lost disk stays.
            let lost = plan.filter { $0.kind == .replaceDisk }.flatMap(\.hosts)
            #expect(lost.count == 1 && !leaving.contains { $0.hosts == lost })
            killed.formUnion(plan.filter { $0.kind == .kill }.flatMap(\.hosts).map { $0 - nodes })
        }
        #expect(killed == Set(-6...4))
    }

    @Test func `clients of the schedule with two new nodes use ten keys`() {
        var options = RunOptions(seed: 3)
        options.schedule = .joinAndLeave
        let load = options.workload(for: Set(KeyUse.allCases))
        #expect(load.clients == 40)
        #expect(load.keysOfEachKind * load.models.count + load.unreadKeys + load.sessionKeys == 10)
        #expect([load.read, load.write, load.strictRead, load.strictWrite].allSatisfy { $0 == .quorum })
    }
}
