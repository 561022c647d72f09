import IdealComponents
import StateMachines
import Testing

@testable import ClusterArchive

/// A place that loses files, or locks them.
@Suite struct PlaceTroubleTests {
    private let cluster: ArchivedCluster

    init() throws {
        cluster = try ArchivedCluster()
        cluster.settings.limits.roundWeight = .max
    }

    private func firstFile(of point: Int, in folder: String = ArchiveNames.data) throws -> String {
        try #require(cluster.names(in: ArchiveNames.stem(point, in: folder)).first)
    }

    /// Returns the problems that were reported in some seconds.
    private func watch(for seconds: Int) throws -> Set<String> {
        var problems: Set<String> = []
        for _ in 0..<4 * seconds {
            cluster.scheduler.run(for: .milliseconds(250))
            if let problem = try cluster.report().problem { problems.insert(problem) }
        }
        return problems
    }

    @Test(arguments: ["data", "points", "cut"], [false, true])
    func `a lost file is reported with its times, and an idle cluster makes new bases`(kind: String, restarts: Bool)
        throws
    {
        cluster.start()
        try cluster.work(for: 6)
        cluster.run(2)
        if restarts { cluster.stop() }
        let before = try cluster.open().index
        cluster.files[try firstFile(of: 4, in: kind == "cut" ? "data" : kind)] =
            kind == "cut" ? ByteBuffer(string: "T") : nil
        if restarts { cluster.start(as: .passive).role = .active }
        #expect(try watch(for: 10).contains { $0.contains("has lost files") })
        let losses = try #require(try cluster.open().index.note?.losses)
        #expect(
            before.points.filter { point in losses.contains { $0.contains(point.time) } }
                == before.points.filter { $0.number >= 4 })
        #expect(try cluster.restore() == cluster.state && cluster.breaks == 1)
        let report = try cluster.report()
        #expect(report.problem == nil && report.status?.isWhole == true && report.status?.lostTime ?? 0 > 0)
    }

    @Test func `a lost file that only old points need breaks nothing, and counts until it is back`() throws {
        cluster.start()
        try cluster.work(for: 4)
        try cluster.wait(cluster.logbook.orderBase)
        cluster.run(4)
        let name = try firstFile(of: 3)
        let bytes = cluster.files.removeValue(forKey: name)
        #expect(try watch(for: 8).count == 1)
        cluster.stop()
        cluster.start(as: .passive).role = .active
        #expect(try watch(for: 8).isEmpty && cluster.open().index.note?.losses.count == 1)
        cluster.files[name] = bytes
        cluster.run(4)
        #expect(try cluster.open().index.note?.losses == [] && cluster.breaks == 0)
    }

    @Test func `a named backup that lacks a file is a problem until it is deleted`() throws {
        cluster.start()
        let backups = NamedBackups(in: cluster.logbook)
        let order = BackupOrder(
            id: 1, name: "kept", tableID: try cluster.id(of: "orders"), tableName: "orders", time: 0)
        _ = try cluster.wait { backups.add(order, details: ByteBuffer(), then: $0) }
        cluster.run(2)
        for name in cluster.names(in: ArchiveNames.data) { cluster.files[name] = nil }
        cluster.run(12)
        #expect(try cluster.report().problem?.contains("a named backup") == true)
        try cluster.wait { backups.delete(1, then: $0) }
        cluster.run(3)
        #expect(try cluster.report().problem == nil)
    }

    @Test func `a sound place is only listed, and its manifests are read once`() throws {
        cluster.start()
        var readCount = 0
        cluster.failBucket { call in
            if case .get(let name) = call, name.hasPrefix(ArchiveNames.points) { readCount += 1 }
            return false
        }
        try cluster.work(for: 10)
        #expect(readCount == 0)
    }

    @Test(arguments: [ArchiveNames.notes, ArchiveNames.points, ArchiveNames.data])
    func `points go on in a locked bucket after answers were lost`(folder: String) throws {
        cluster.bucket.store.isLocked = { _ in true }
        cluster.start()
        var isOut = true
        cluster.bucket.fate = { call in
            guard isOut, case .put(let name) = call, name.hasPrefix(folder) else { return .succeeds(after: .zero) }
            return .fails(after: .milliseconds(5), effectAfter: .zero)
        }
        try cluster.work(for: 8)
        isOut = false
        try cluster.work(for: 4)
        cluster.run(2)
        try cluster.judge()
    }

    @Test func `a locked file holds up no other, and is a problem unless it is a note`() throws {
        cluster.settings.retention = .seconds(4)
        cluster.settings.limits.roundWeight = 1
        cluster.start()
        let held = try firstFile(of: 1, in: ArchiveNames.points)
        cluster.bucket.store.isLocked = { $0 == held || $0.hasPrefix(ArchiveNames.notes) }
        try cluster.work(for: 25)
        let first = try cluster.open().index.firstKeptPoint
        let old = cluster.files.keys.filter {
            !$0.hasPrefix(ArchiveNames.notes) && ArchiveNames.number(in: $0) ?? .max < first - 4
        }
        #expect(first > 8 && old == [held])
        #expect(try cluster.report().problem?.contains("cannot be removed") == true)
        cluster.bucket.store.isLocked = { $0.hasPrefix(ArchiveNames.notes) }
        try cluster.work(for: 5)
        #expect(try cluster.report().problem == nil)
    }

    @Test func `a failed search for old points is repeated soon`() throws {
        cluster.settings.retention = .seconds(60)
        cluster.settings.limits.retirementInterval = .seconds(600)
        cluster.settings.limits.surveyInterval = .seconds(600)
        cluster.start()
        try cluster.work(for: 3)
        cluster.run(50)
        cluster.failBucket { if case .get(let name) = $0 { name.hasPrefix(ArchiveNames.points) } else { false } }
        while try cluster.report().problem == nil, cluster.scheduler.now < Instant.zero.advanced(by: .seconds(120)) {
            cluster.run(1)
        }
        #expect(try cluster.open().index.oldestPoint == 1)
        cluster.heal()
        cluster.run(5)
        #expect(try cluster.open().index.oldestPoint > 1)
    }

    @Test func `the note names the tables that were deleted`() throws {
        cluster.start()
        let last = try cluster.open().index.points.last
        try cluster.drop("orders")
        cluster.run(3)
        #expect(try cluster.open().index.note?.deletedTables.map(\.name) == ["orders"])
        #expect(try cluster.open().index.note?.deletedTables.first?.time == last?.time)
    }

    @Test func `a lost label is reported by the next audit`() throws {
        cluster.settings.limits.surveyInterval = .seconds(3600)
        cluster.start()
        cluster.run(10)
        for name in cluster.names(in: ArchiveNames.labels) { cluster.files[name] = nil }
        #expect(try watch(for: 8).contains { $0.contains(ArchiveNames.labels) })
    }

    @Test func `the loss of the only point's data begins new bases`() throws {
        cluster.settings.limits.files.blockBytes = 1 << 20
        cluster.settings.limits.baseInterval = .seconds(1)
        cluster.start()
        let chain = try cluster.open().index.points
        try #require(chain.count == 1)
        cluster.files[try firstFile(of: 1)] = nil
        cluster.run(10)
        #expect(try cluster.breaks == 1 && cluster.restore() == cluster.state)
    }

    @Test(arguments: ["same", "other"])
    func `a locked file counts as written only if it has the same bytes`(text: String) {
        cluster.files["data/a"] = ByteBuffer(string: text)
        cluster.bucket.store.isLocked = { _ in true }
        let bucket = RetryingBucket(cluster.bucket, scheduler: cluster.scheduler, limits: .tiny)
        let result = cluster.scheduler.result { bucket.put(ByteBuffer(string: "same"), as: "data/a", then: $0) }
        #expect(((try? result.get()) != nil) == (text == "same"))
    }

    @Test func `a loss stays a problem until a whole point follows it`() throws {
        cluster.start()
        try cluster.work(for: 4)
        cluster.run(2)
        // The new base of these keys takes long.
        for key in 0..<200 { try cluster.set("k\(key)", to: "v", in: "keys") }
        cluster.run(2)
        cluster.queryTime = .milliseconds(500)
        cluster.files[try firstFile(of: 4)] = nil
        cluster.run(15)
        #expect(try cluster.report().status?.isWhole == false)
        #expect(try cluster.report().problem?.contains("has lost files") == true)
        cluster.queryTime = .milliseconds(3)
        cluster.run(15)
        #expect(try cluster.report().problem == nil)
    }

    @Test func `a place can be adopted although its note names a point that it lacks`() throws {
        cluster.start()
        try cluster.work(for: 3)
        let earlier = cluster.files
        try cluster.work(for: 8)
        cluster.stop()
        cluster.files = earlier.merging(cluster.files.filter { $0.key.hasPrefix(ArchiveNames.notes) }) { $1 }
        cluster.start()
        try cluster.adopt()
        #expect(try cluster.restore() == cluster.state && cluster.report().problem == nil)
    }
}
