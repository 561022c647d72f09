import Causality
import GroupSnapshots
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import TableItems
import Testing

@testable import ClusterArchive

@Suite struct ArchiverTests {
    private let cluster: ArchivedCluster

    init() throws { cluster = try ArchivedCluster() }

    @Test(arguments: 1...6) func `each point is right under faults, with one archiver or two`(seed: Int) throws {
        let cluster = try ArchivedCluster(seed: UInt64(seed))
        var random = SeededGenerator(seed: UInt64(seed))
        cluster.settings.retention = .seconds(10)
        cluster.settings.cipher = MarkingCipher()
        cluster.bucket.pageSize = 7
        try cluster.write("1", to: 0..<24)
        for _ in 0...seed % 2 { cluster.start() }
        cluster.bucket.fate = { _ in
            guard random.chance(1, in: 12) else { return .succeeds(after: .milliseconds(random.below(8))) }
            let effect: Duration? = random.chance(1, in: 2) ? .milliseconds(random.below(2000)) : nil
            return .fails(after: .milliseconds(20), effectAfter: effect)
        }
        cluster.groups.intercept = { [groups = cluster.groups] request, group in
            guard random.chance(1, in: 40) else { return nil }
            if random.chance(1, in: 2) { _ = groups.run(request, on: group) }
            return .unknown(GroupFailure(.unavailable, "a lost reply"))
        }
        let pinned = [ArchivedCluster.database, TableGroup.shard(1).name]
        for step in 1...240 {
            let parts = cluster.state.keys.sorted()
            let part = parts[Int(random.below(UInt64(parts.count)))]
            switch random.below(50) {
            case 0: cluster.keys.reap()
            case 1: try cluster.dropPins(of: pinned[step % 2])
            case 2: if part.hasPrefix("table") { try cluster.drop(part) } else { try cluster.create("table\(step)") }
            case let draw: try cluster.set("\(random.below(24))", to: draw < 18 ? nil : "\(step)", in: part)
            }
            cluster.scheduler.run(for: .milliseconds(random.below(300)))
            if step % 60 == 0 { try cluster.judgePoints() }
        }
        cluster.heal()
        cluster.stop()
        cluster.start()
        cluster.run(5)
        try cluster.judge()
    }

    @Test func `an idle cluster uploads only notes, which extend the window`() throws {
        cluster.start()
        var puts: [String] = []
        var writes = 0
        cluster.bucket.fate = { call in
            if case .put(let name) = call { puts.append(name) }
            return .succeeds(after: .zero)
        }
        cluster.groups.intercept = { request, group in
            #expect(request.isRead || group == Logbook.group)
            if !request.isRead { writes += 1 }
            return nil
        }
        cluster.run(30)
        cluster.stop()
        #expect(puts.filter { !$0.hasPrefix("notes") } == [])
        #expect((4...7).contains(puts.count) && writes <= 60)
        #expect(cluster.names(in: "notes").count == 1)
        let window = try #require(try cluster.open().index.window)
        #expect(window.upperBound - window.lowerBound > 25_000)
        #expect(try cluster.report().status?.window == window)
    }

    @Test func `the first confirmation gets a note, also if its point came with one`() throws {
        cluster.settings.limits.noteInterval = .seconds(60)
        cluster.settings.limits.baseInterval = .seconds(1)
        cluster.start()
        cluster.run(3)
        let note = try #require(try cluster.open().index.note)
        #expect(note.newest.number == 1 && note.serial == 2)
        #expect(note.heldUntil > note.newest.time)
    }

    @Test func `a survey does not turn a quiet time into an outage`() throws {
        cluster.settings.limits.noteInterval = .seconds(60)
        cluster.settings.limits.surveyInterval = .milliseconds(700)
        cluster.start()
        cluster.run(20)
        let time = cluster.scheduler.time.wall - 1000
        try cluster.work(for: 2)
        let archive = try cluster.open()
        let chosen = try cluster.wait { ChosenPoint.choose(for: .everything, at: time, in: archive, then: $0) }
        #expect(chosen.shortfall == nil)
    }

    @Test func `two active archivers depose each other ever more rarely`() throws {
        cluster.start()
        cluster.settings.nodeName = "n2"
        cluster.start()
        var holders: [String?] = []
        for _ in 0..<40 {
            try cluster.work(for: 1)
            holders.append(try cluster.report().status?.archiver)
        }
        let changes = zip(holders, holders.dropFirst()).count { $0 != $1 }
        #expect((2...10).contains(changes))
        #expect(cluster.breaks == 0)
        try cluster.judgePoints()
    }

    @Test func `an archiver that is deposed during an upload publishes nothing`() throws {
        cluster.start()
        cluster.bucket.fate = { if case .put = $0 { .succeeds(after: .seconds(6)) } else { .succeeds(after: .zero) } }
        try cluster.set("late", to: "1", in: "db")
        cluster.scheduler.run(for: .milliseconds(1500))
        cluster.stop()
        cluster.heal()
        try cluster.write("2")
        cluster.start()
        cluster.run(5)
        try cluster.judge()
    }

    @Test func `a point ends although keys are written faster than the feed gives them`() throws {
        cluster.start()
        try cluster.write("1", to: 0..<20)
        let count = cluster.names(in: "points").count
        cluster.keys.willAnswer = { [cluster] in
            guard cluster.names(in: "points").count == count else { return }
            for _ in 0..<5 { cluster.keys.set("0", to: "1") }
        }
        cluster.run(2)
        try cluster.judge()
    }

    @Test func `a backlog of the feed leaves out only the plain keys, and the next archiver goes on with it`() throws {
        cluster.settings.limits.roundWeight = .max
        cluster.start()
        cluster.queryTime = .milliseconds(200)
        for key in 0..<160 { try cluster.set("\(key)", to: "1", in: "keys") }
        try cluster.write("2")
        cluster.run(5)
        cluster.stop()
        let others = cluster.state.filter { $0.key != "keys" }
        #expect(try cluster.restore() == others)
        cluster.start()
        cluster.run(4)
        #expect(cluster.breaks == 0)
        try cluster.judge()
    }

    @Test func `points are whole under a load that takes most of the feed's time`() throws {
        cluster.settings.interval = .seconds(4)
        cluster.start()
        let count = cluster.names(in: "points").count
        cluster.queryTime = .milliseconds(100)
        for step in 0..<600 {
            cluster.keys.set("0", to: "\(step)")
            cluster.scheduler.run(for: .milliseconds(33))
        }
        let points = try cluster.open().index.points.dropFirst(count)
        #expect(points.count >= 4 && points.allSatisfy { $0.isWhole }, "\(points)")
    }

    @Test func `a resync and lost pins begin new bases, which lack the deleted rows`() throws {
        cluster.start()
        cluster.stop()
        try cluster.write(nil, to: 0..<2)
        cluster.keys.reap()
        for group in [ArchivedCluster.database, TableGroup.shard(0).name, TableGroup.shard(1).name] {
            try cluster.dropPins(of: group)
        }
        cluster.start()
        #expect(cluster.breaks == 3)
        try cluster.judge()
    }

    @Test(arguments: [false, true])
    func `parts that cannot be read give one partial point, and go on without a new base`(arePinned: Bool) throws {
        cluster.start()
        cluster.stop()
        let count = cluster.names(in: "points").count
        // The steps from 3 on read rows.
        cluster.fail(as: .unavailable) { program, group in group != Logbook.group && (!arePinned || program[1] >= 3) }
        cluster.keys.silentMembers = 2
        try cluster.write("1")
        let archiver = cluster.start()
        cluster.run(10)
        #expect(cluster.names(in: "points").count == count + 1)
        #expect(archiver.problem != nil)
        #expect(try cluster.restore().keys.sorted() == ["tokens"])
        cluster.heal()
        cluster.run(3)
        #expect(cluster.breaks == 0)
        try cluster.judge()
    }

    @Test func `a feed that fails after its first page keeps that page`() throws {
        cluster.start()
        cluster.stop()
        try cluster.write("1", to: 0..<12)
        var count = 0
        cluster.keys.willAnswer = { [unowned keys = cluster.keys] in
            count += 1
            if count == 2 { keys.silentMembers = 2 }
        }
        cluster.start()
        let archive = try cluster.open()
        let manifest = try cluster.wait { archive.manifest(of: archive.index.points.count, then: $0) }
        #expect(manifest[.keys]?.base?.changeCount == 4)
        cluster.heal()
        cluster.run(5)
        try cluster.judge()
    }

    @Test func `the next archiver has the pins of a confirmation`() throws {
        cluster.settings.limits.noteInterval = .seconds(60)
        cluster.start()
        for value in ["1", nil] { try cluster.set("job", to: value, in: "db") }
        cluster.run(2)
        cluster.stop()
        cluster.start()
        #expect(cluster.breaks == 0)
    }

    @Test func `new settings of a table get a point`() throws {
        cluster.start()
        let count = cluster.names(in: "points").count
        let edit = TableRequest.edit("orders") { old throws(TableError) in
            guard var table = old else { throw TableError(.notFound, "no table") }
            table.settings = ByteBuffer(string: "tags")
            return table
        }
        _ = try cluster.groups.tables.perform(edit).get()
        cluster.run(2)
        #expect(cluster.names(in: "points").count == count + 1)
    }

    @Test func `a table that stays damaged costs no other table, and no uploads`() throws {
        try cluster.create("users")
        cluster.start()
        let id = Array(try cluster.id(of: "orders").packed.readableBytesView)
        cluster.fail(as: .damaged) { program, group in
            group != Logbook.group && program.indices.contains { program[$0...].starts(with: id) }
        }
        try cluster.work(for: 2)
        cluster.run(2)
        let data = cluster.names(in: "data")
        cluster.run(20)
        #expect(cluster.names(in: "data") == data)
        let others = cluster.state.filter { $0.key != "orders" }
        #expect(try cluster.restore() == others)
        cluster.heal()
        cluster.run(5)
        try cluster.judge()
    }

    @Test func `a bucket that takes no files is reported, and no writes are held for it`() throws {
        cluster.start()
        cluster.run(1)
        let newest = try cluster.report().status?.newest
        cluster.failBucket { if case .put = $0 { true } else { false } }
        try cluster.work(for: 3)
        cluster.groups.intercept = { _, group in
            #expect(group == Logbook.group)
            return nil
        }
        try cluster.work(for: 15)
        let report = try cluster.report()
        let status = try #require(report.status)
        #expect(report.problem != nil && status.newest == newest)
        #expect(status.overdueAt < cluster.scheduler.time.wall)
        cluster.heal()
        cluster.run(5)
        try cluster.judge()
    }

    @Test func `the files of failed attempts do not pile up`() throws {
        cluster.start()
        let count = cluster.names(in: "data").count
        cluster.bucket.fate = { call in
            guard case .put(let name) = call, name.hasPrefix("data") else { return .succeeds(after: .zero) }
            return .fails(after: .milliseconds(5), effectAfter: .zero)
        }
        try cluster.set("a", to: "1", in: "db")
        cluster.run(30)
        #expect(cluster.names(in: "data").count <= count + 1)
    }

    @Test func `no point is made at a time for which the node cannot vouch`() throws {
        let archiver = cluster.start()
        cluster.scheduler.agreement = .unchecked
        let points = cluster.names(in: "points")
        try cluster.work(for: 4)
        #expect(archiver.problem == .unvouchedTime && cluster.names(in: "points") == points)
    }

    @Test func `neither a base nor the feed waits for a long interval`() throws {
        cluster.settings.interval = .seconds(3600)
        cluster.settings.feedHistory = .seconds(15)
        try cluster.write("1", to: 0..<40)
        cluster.start()
        let points = cluster.names(in: "points")
        #expect(points.count > 1)
        try cluster.judge()
        try cluster.set("a", to: "1", in: "db")
        cluster.run(30)
        #expect(cluster.names(in: "points") == points)
        try cluster.set("a", to: "1", in: "keys")
        cluster.run(6)
        try cluster.judge()
    }

    @Test func `a stream is noted in the next point, and does not change the table's definition`() throws {
        let cluster = try ArchivedCluster()
        func newestPart() throws -> ArchivedPart? {
            let archive = try cluster.open()
            return try cluster.wait { archive.manifest(of: archive.index.points.last?.number ?? 0, then: $0) }.parts
                .last
        }
        cluster.start()
        let before = try #require(try newestPart())
        let edit = TableRequest.edit("orders") { old in
            var table =
                old ?? Table(TableSchema(name: "", key: KeySchema(partition: KeyAttribute("p", .string)), indexes: []))
            table.schema.stream = StreamSchema(.keysOnly)
            return table
        }
        _ = try cluster.groups.tables.perform(edit).get()
        cluster.run(5)
        let after = try #require(try newestPart())
        #expect(!before.hasStream && after.hasStream && before.definition == after.definition)
    }

    @Test func `the groups of an idle cluster are not read again`() throws {
        let cluster = try ArchivedCluster()
        cluster.start()
        cluster.run(5)
        var kinds: Set<UInt8> = []
        cluster.groups.intercept = { request, _ in
            if SnapshotProgram.matches(request.program) { kinds.insert(Array(request.program.readableBytesView)[1]) }
            return nil
        }
        cluster.run(5)
        // Pins are checked, taken and released with the first three kinds of steps.
        #expect(!kinds.isEmpty && kinds.isSubset(of: [0, 1, 2]))
    }
}
