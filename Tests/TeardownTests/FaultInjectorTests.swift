import Foundation
import StateMachines
import Testing

@testable import Teardown

@Suite struct FaultInjectorTests {
    private func fault(
        _ kind: FaultKind, _ hosts: [Int] = [0], _ parameter: Int = 0, milliseconds: Int64 = 300
    ) -> PlannedFault {
        PlannedFault(
            number: 0, kind: kind, begin: 0, duration: milliseconds * 1_000_000, hosts: hosts,
            parameter: Int64(parameter))
    }

    /// Injects a fault, and looks at the cluster while it lasts and when all faults have ended.
    private func inject(
        _ fault: PlannedFault, into cluster: ShellCluster, meanwhile: @Sendable () async -> Bool = { true }
    ) async throws -> (disks: Int, hasLapse: Bool) {
        let injector = FaultInjector([fault], on: cluster.bed)
        await injector.run(for: .zero)
        await cluster.wait { cluster.faults.count > 0 }
        await cluster.wait(until: meanwhile)
        try await injector.end()
        #expect(cluster.faults.map(\.isBegin) == [true, false], "\(cluster.faults)")
        #expect(cluster.violations.isEmpty, "\(cluster.violations)")
        return await injector.losses
    }

    @Test(arguments: [FaultKind.kill, .killAll, .stop])
    func `nodes are ended and started again`(kind: FaultKind) async throws {
        try await ShellCluster.run(hosts: 3) { cluster in
            let losses = try await inject(fault(kind, [0, 2], milliseconds: 60_000), into: cluster) {
                cluster.lives.count { $0.hasSuffix("ended") } == 2
            }
            #expect(losses == (0, false))
            #expect(cluster.lives.suffix(2).sorted() == ["n1 started 2", "n3 started 2"])
        }
    }

    @Test func `nodes are paused`() async throws {
        try await ShellCluster.run { cluster in
            let id = try #require(await cluster.bed.process(of: 0)?.id)
            _ = try await inject(fault(.pause, milliseconds: 60_000), into: cluster) {
                ShellCluster.isStopped(id)
            }
            await cluster.wait { !ShellCluster.isStopped(id) }
            #expect(cluster.lives == ["n1 started 1"])
        }
    }

    @Test func `the syncs of a node wait while its disk hangs`() async throws {
        let script = "echo ready; while :; do timeout 0.2 sync /dev/null 2>&-; echo status $?; sleep 0.05; done"
        try await ShellCluster.run(script) { cluster in
            _ = try await inject(fault(.pause, [0], 1, milliseconds: 60_000), into: cluster) {
                await cluster.output().contains("status 124\nstatus 124\nstatus 124")
            }
            await cluster.wait { await !cluster.output().hasSuffix("status 124\n") }
            #expect(cluster.lives.last == "n1 started 2")
        }
    }

    @Test func `a node is restarted with a low limit of open files, and again without it`() async throws {
        try await ShellCluster.run("ulimit -Sn; ulimit -Hn; \(ShellSystem.idle)") { cluster in
            _ = try await inject(fault(.fewDescriptors, milliseconds: 60_000), into: cluster) {
                cluster.lives.last == "n1 started 2"
            }
            #expect(cluster.lives.last == "n1 started 3")
            let limits = await cluster.output().split(separator: "\n").filter { $0 != "ready" }
            #expect(limits.count == 6 && limits[2...3] == ["640", "640"], "\(limits)")
            #expect(limits[4...] == limits[..<2])
        }
    }

    @Test func `idle clients connect to a node, and go`() throws {
        let node = try HostSocket(.tcp, on: nil)
        try node.listen(at: 0, backlog: 8)
        let host = TestHost(index: 0, address: "127.0.0.1", port: node.port, directory: "")
        // Every other one goes to the next port.
        let clients = IdleConnections(6, to: host)
        let connections = try (0..<3).map { _ in try node.accept() }
        clients.close()
        #expect(connections.map { $0.receive() } == ["", "", ""])
    }

    @Test func `a node whose output nobody reads waits, and loses nothing`() async throws {
        let script = "echo ready; i=0; while :; do i=$((i+1)); echo $i; echo $i >>$1/count; sleep 0.01; done"
        try await ShellCluster.run(script) { cluster in
            let file = await cluster.bed.hosts[0].directory + "/count"
            @Sendable func count() -> Int? {
                // The last line may be incomplete.
                let text = (try? String(contentsOfFile: file, encoding: .utf8)) ?? ""
                let lines = text.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
                return lines.last.flatMap { Int($0) }
            }
            await cluster.wait { count() != nil }
            _ = try await inject(fault(.unreadOutput, milliseconds: 60_000), into: cluster) {
                let before = count()
                await Waiting.sleep(for: .milliseconds(300))
                return before == count()
            }
            let last = try #require(count())
            await cluster.wait { await cluster.output().contains("\n\(last)\n") }
            await cluster.wait { await cluster.output().contains("\n\(last + 10)\n") }
        }
    }

    @Test(arguments: [
        (FaultKind.partition, 0), (.blockedDatagrams, 0), (.resets, 0), (.loss, 2000), (.delay, 2000),
    ])
    func `links are disturbed, and restored`(kind: FaultKind, parameter: Int) async throws {
        try await ShellCluster.run(hosts: 3, isStarted: false) { cluster in
            for host in 0..<3 { await cluster.bed.retire(host) }
            _ = try await inject(fault(kind, [0], parameter, milliseconds: 60_000), into: cluster) {
                cluster.network.disturbedLinks == 4
            }
            #expect(cluster.network.disturbedLinks == 0)
        }
    }

    @Test func `a clock jumps while its node runs, and sleeps stay right`() async throws {
        let script = "echo ready; while :; do date +%s; sleep 0.05; done"
        try await ShellCluster.run(script) { cluster in
            @Sendable func isOff(by seconds: Double) async -> Bool {
                let last = await cluster.output().split(separator: "\n").last.flatMap { Double($0) } ?? 0
                return abs(last - Date().timeIntervalSince1970 - seconds) < 60
            }
            _ = try await inject(fault(.clock, [0], -86_400_000_000_000, milliseconds: 60_000), into: cluster) {
                await isOff(by: -86_400)
            }
            await cluster.wait { await isOff(by: 0) }
        }
    }

    @Test(.enabled(if: SmallDisk.obstacle == nil && geteuid() == 0, "needs root, and mounts of its own"))
    func `a disk is full for a while`() async throws {
        let script = """
            echo ready; test -e $1/kept || echo 1 >$1/kept
            i=0
            while sleep 0.05; do
                i=$((i+1))
                if head -c 100000 /dev/zero >$1/$i 2>/dev/null; then echo yes; else echo no; rm $1/$i; fi
            done
            """
        try await ShellCluster.run(script) { cluster in
            async let disk = cluster.bed.disk(of: 0)
            _ = try await inject(fault(.fullDisk, [0], 1, milliseconds: 60_000), into: cluster) {
                await cluster.output().hasSuffix("no\n")
            }
            #expect(try await disk.path == cluster.bed.hosts[0].directory)
            #expect(cluster.lives == ["n1 started 1", "n1 ended", "n1 started 2"])
            await cluster.wait { await cluster.output().hasSuffix("yes\n") }
            let directory = await cluster.bed.hosts[0].directory
            #expect(FileManager.default.fileExists(atPath: directory + "/kept"))
        }
    }

    @Test func `a node whose bits flip twice, so that it does not start, gets its files back in the end`() async throws
    {
        let script = """
            test -e $1/file || head -c 1000 /dev/zero >$1/file
            head -c 1000 /dev/zero | cmp -s - $1/file || exit 1
            \(ShellSystem.idle)
            """
        try await ShellCluster.run(script) { cluster in
            var second = fault(.rot, [0], 6, milliseconds: 10)
            second.number = 1
            let injector = FaultInjector([fault(.rot, [0], 5, milliseconds: 10)], on: cluster.bed)
            await injector.run(for: .zero)
            // The second fault would be left out if the first had not ended.
            await cluster.wait { cluster.faults.count == 2 }
            try await injector.flipBits(second)
            try await injector.end()
            #expect(await injector.losses == (1, true))
            #expect(cluster.faults.count == 4)
            #expect(cluster.violations.isEmpty)
            #expect(cluster.lives.last == "n1 started \(await cluster.bed.states[0].life)")
            #expect(await cluster.bed.states[0].life > 2)
        }
    }

    @Test(arguments: [0, 1])
    func `a directory goes back in time`(parameter: Int) async throws {
        let script = "echo $(cat $1/lives) x >$1/lives; cat $1/lives; \(ShellSystem.idle)"
        try await ShellCluster.run(script) { cluster in
            let losses = try await inject(fault(.restoredBackup, [0], parameter, milliseconds: 60_000), into: cluster) {
                let file = await cluster.bed.hosts[0].directory + "/later"
                return FileManager.default.createFile(atPath: file, contents: nil)
            }
            #expect(losses == (1, true))
            let directory = await cluster.bed.hosts[0].directory
            #expect(try FileManager.default.contentsOfDirectory(atPath: directory) == ["lives"])
        }
    }

    @Test func `a node may refuse to start with a backup`() async throws {
        let script = """
            starts=$(cat $1/../starts 2>/dev/null || echo 0)
            echo $((starts + 1)) >$1/../starts
            test $starts = 1 && exit 3
            \(ShellSystem.idle)
            """
        try await ShellCluster.run(script) { cluster in
            _ = try await inject(fault(.restoredBackup, milliseconds: 10), into: cluster) {
                cluster.lives.last == "n1 started 3"
            }
        }
    }

    @Test func `a fault that would end another one early does not begin`() async throws {
        try await ShellCluster.run { cluster in
            var second = fault(.fewDescriptors)
            second.number = 1
            let first = fault(.fewDescriptors, milliseconds: 60_000)
            let injector = FaultInjector([first, second], on: cluster.bed)
            await injector.run(for: .milliseconds(500))
            await cluster.wait { cluster.faults.count > 0 }
            try await injector.end()
            #expect(cluster.faults.count == 2)
        }
    }

    @Test func `a node that another fault keeps down is not said to be started`() async throws {
        try await ShellCluster.run { cluster in
            await cluster.bed.hold(0, by: .kill)
            _ = try await inject(fault(.kill, milliseconds: 10), into: cluster)
            #expect(cluster.faults.last?.text == "n1: kept down by another fault (end of kill:0)")
        }
    }

    @Test func `a copy of a node runs next to it for a while`() async throws {
        try await ShellCluster.run("echo $NODE >>$1/names; \(ShellSystem.idle)", hosts: 3) { cluster in
            let losses = try await inject(fault(.clone, [1], milliseconds: 60_000), into: cluster) {
                cluster.lives.contains("n4 started 1")
            }
            #expect(losses == (1, true))
            #expect(cluster.lives.last == "n4 ended")
            #expect(await cluster.bed.members.map(\.name) == ["n1", "n2", "n3"])
            let names = await cluster.bed.hosts[3].directory + "/names"
            #expect(try String(contentsOfFile: names, encoding: .utf8) == "n2\nn4\n")
        }
    }

    @Test(arguments: [
        (0, ["address-4", "address-2", "address-5"]), (1, ["address-3", "address-2", "address-1"]),
    ])
    func `nodes move to new addresses, or swap theirs`(parameter: Int, expected: [String]) async throws {
        try await ShellCluster.run("echo $2; \(ShellSystem.idle)", hosts: 3) { cluster in
            _ = try await inject(fault(.move, [0, 2], parameter), into: cluster)
            #expect(await cluster.bed.hosts.map(\.address) == expected)
            #expect(await cluster.output(of: 2) == "address-3\nready\n\(expected[2])\nready\n")
        }
    }

    @Test func `a node joins`() async throws {
        try await ShellCluster.run("echo among $3; \(ShellSystem.idle)", hosts: 2) { cluster in
            _ = try await inject(fault(.join, [], milliseconds: 0), into: cluster)
            #expect(cluster.lives.last == "n3 started 1")
            #expect(await cluster.output(of: 2) == "among 3\nready\n")
        }
    }

    @Test func `what is impossible is skipped, and said once`() async throws {
        try await ShellCluster.run { cluster in
            // No host can be added any more.
            await cluster.bed.close()
            var second = fault(.join)
            second.number = 1
            let injector = FaultInjector([fault(.join), second], on: cluster.bed)
            await injector.run(for: .milliseconds(100))
            await cluster.wait { cluster.faults.count > 0 }
            try await injector.end()
            #expect(cluster.faults.count == 1)
            #expect(cluster.faults.first?.text.contains("join is skipped") == true)
        }
    }

    @Test func `everything ends early if the run is cancelled`() async throws {
        try await ShellCluster.run(hosts: 2) { cluster in
            let injector = FaultInjector(
                [fault(.kill, milliseconds: 60_000), fault(.partition, milliseconds: 60_000)], on: cluster.bed)
            let run = Task { await injector.run(for: .seconds(60)) }
            await cluster.wait { cluster.faults.count == 2 }
            run.cancel()
            await run.value
            #expect(cluster.faults.count == 4)
            #expect(cluster.network.disturbedLinks == 0)
        }
    }
}
