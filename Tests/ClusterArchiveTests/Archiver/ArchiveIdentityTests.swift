import GroupSnapshots
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import Testing

@testable import ClusterArchive

@Suite struct ArchiveIdentityTests {
    private let cluster: ArchivedCluster

    init() throws {
        cluster = try ArchivedCluster()
        cluster.settings.limits.roundWeight = .max
        cluster.start()
        try cluster.work(for: 3)
        cluster.run(2)
        cluster.stop()
    }

    /// Starts an archiver, and expects it to report a problem and to change no file.
    private func refusal(in cluster: ArchivedCluster, as role: Archiver.Role = .active) throws -> ArchiveFailure? {
        let files = cluster.files
        let archiver = cluster.start(as: role)
        try cluster.work(for: 2)
        #expect(cluster.files == files)
        let isShared = try cluster.report().problem != nil
        #expect(isShared == (role == .active))
        return archiver.problem
    }

    @Test(arguments: [Archiver.Role.passive, .active]) func `each node notices a wrong key`(role: Archiver.Role) throws
    {
        cluster.settings.cipher = MarkingCipher()
        #expect(try refusal(in: cluster, as: role)?.kind == .wrongKey)
    }

    @Test func `a new key in an empty place is reported with the former place, and can be adopted`() throws {
        cluster.settings.cipher = MarkingCipher()
        cluster.settings.place = "/b"
        cluster.files = [:]
        #expect(try refusal(in: cluster) == .changedKey(former: "/a", wasEncrypted: false, hasKey: true))
        try cluster.adopt()
        try cluster.judge()
    }

    @Test func `another cluster with the same name cannot even adopt the archive`() throws {
        let other = try ArchivedCluster(seed: 2)
        other.files = cluster.files
        try other.adopt()
        #expect(try refusal(in: other) == .otherArchive(of: "shop"))
    }

    @Test(arguments: ["/a", "/b"]) func `an empty place is used only once it is adopted`(place: String) throws {
        cluster.settings.place = place
        cluster.files = [:]
        #expect(try refusal(in: cluster, as: .passive) == .lackingPlace(former: "/a"))
        try cluster.wait { cluster.logbook.orderAdoption(of: "/c", then: $0) }
        #expect(try refusal(in: cluster) == .lackingPlace(former: "/a"))
        try cluster.adopt()
        try cluster.judge()
    }

    @Test func `a moved archive goes on without a new base`() throws {
        let data = cluster.names(in: "data")
        cluster.settings.place = "/b"
        #expect(cluster.start(as: .passive).problem == nil)
        cluster.start()
        #expect(try cluster.report().status?.place == "/b")
        #expect(cluster.names(in: "data") == data)
    }

    @Test(arguments: [false, true])
    func `a logbook that went back or was lost adopts the later points and backups`(isLost: Bool) throws {
        let earlier = cluster.groups.tables.groups[Logbook.group]
        let backups = NamedBackups(in: cluster.logbook)
        let order = BackupOrder(id: 1, name: "b", tableID: try cluster.id(of: "orders"), tableName: "orders", time: 1)
        _ = try cluster.wait { backups.add(order, details: ByteBuffer(), then: $0) }
        cluster.start()
        try cluster.work(for: 2)
        cluster.stop()
        let entries = try cluster.wait(backups.list)
        cluster.groups.tables.groups[Logbook.group] = isLost ? nil : earlier
        let expected: ArchiveFailure = isLost ? .unknownArchive : .laterFiles
        #expect(try refusal(in: cluster) == expected)
        try cluster.adopt()
        try cluster.judge()
        #expect(try cluster.wait(backups.list) == entries)
    }

    @Test func `an adoption clears the logbook only if that is damaged`() throws {
        try cluster.adopt()
        #expect(try cluster.report().status != nil)
        cluster.fail(as: .damaged) { program, _ in ScrubProgram.matches(ByteBuffer(bytes: program)) }
        try cluster.adopt()
        #expect(try cluster.report().status == nil)
        cluster.start()
        try cluster.judge()
    }

    @Test(arguments: ["labels", "points", "notes"], [false, true])
    func `the files that the logbook has are put back`(folder: String, isDamaged: Bool) throws {
        let name = try #require(cluster.names(in: folder).last)
        cluster.files[name] = isDamaged ? ByteBuffer(string: "garbage") : nil
        cluster.start()
        let verdict = try cluster.wait(ArchiveVerification(of: cluster.open()).run)
        #expect(verdict == ArchiveVerdict())
    }

    @Test(arguments: ["points", "data"]) func `a new base needs no lost file`(folder: String) throws {
        let name = try #require(cluster.names(in: folder).first)
        cluster.files[name] = nil
        #expect(archiveFailure { try cluster.restore() }?.kind == .damaged)
        if folder == "data" { try cluster.wait(cluster.logbook.orderBase) }
        cluster.start()
        #expect(try cluster.restore() == cluster.state)
        #expect(try cluster.report().hasOrder == false)
    }
}
