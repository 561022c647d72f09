import ArgumentParser
import ClusterArchive
import FoundationEssentials
import Ring
import Standby
import StateMachines
import Testing

@testable import CommandSupport
@testable import DataBackups
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct ArchiveVerbTests {
    private let folder: ArchiveFolder

    init() throws {
        folder = try ArchiveFolder()
        try folder.addPoint(["cart/1": "milk", "cart/2": "tea", "user/1": "ann"])
        try folder.addPoint(["cart/1": "oops", "cart/2": nil])
    }

    private func search(
        at now: UInt64 = 1_000_000, _ body: (PointSearch) async throws -> PointSearch.Found
    ) async throws -> PointSearch.Found {
        try await ArchiveOptions.parse([]).withArchive(at: folder.path, on: .system) {
            try await body(PointSearch(archive: $0, now: now))
        }
    }

    @Test func `a time is an age, or RFC 3339 with any zone`() throws {
        #expect(try PastTime.parse("10m").milliseconds(at: 700_000) == 100_000)
        #expect(try PastTime.parse("99999999999d").milliseconds(at: 700_000) == 0)
        for text in ["2000-02-29T00:00:00.5Z", "2000-02-29 01:30:00.500999+01:30", "2000-02-28t23:00:00.50-01:00"] {
            #expect(try PastTime.parse(text) == .since1970(951_782_400_500), "\(text)")
        }
        for text in ["", "10", "2000-02-29T00:00:00", "2001-02-29T00:00:00Z", "2000-02-29T00:00:00+25:00"] {
            #expect(throws: ValidationError.self) { try PastTime.parse(text) }
        }
    }

    @Test(arguments: ["archive", "restore"])
    func `a verification shows the window, and what a missing file costs`(verb: String) async throws {
        let sound = await toystoreProgram([verb, folder.path, "--verify"])
        #expect(sound.status == .success, "\(sound.complaint)")
        #expect(sound.text.contains("window: 1970-01-01T00:01:00.000Z to 1970-01-01T00:02:00.000Z"))
        #expect(sound.text.contains("table orders"))
        try folder.removeData(of: 2)
        let damaged = await toystoreProgram([verb, folder.path, "--verify"])
        #expect(damaged.status == .no)
        #expect(damaged.text.contains("lost from 1970-01-01T00:02:00.000Z to 1970-01-01T00:02:00.000Z: the plain keys"))
    }

    @Test func `without a verification, a part is not called restorable if the listing lacks its file`() async throws {
        try folder.addPoint(["cart/3": "jam"])
        try folder.removeData(of: 2)
        let shown = await toystoreProgram(["archive", folder.path])
        #expect(shown.status == .no)
        #expect(
            shown.text.contains(#/plain keys +lost/#) && shown.text.contains(#/table orders +restorable/#), "\(shown)")
        #expect(shown.text.contains("the last whole point before that: --at 1970-01-01T00:01:00.000Z"))
    }

    @Test func `a misspelt table gets the names of those that exist`() async throws {
        let failure = await #expect(throws: CommandFailure.self) {
            try await search { try await $0.point(for: [.table(named: "order")], at: .since1970(60_000)) }
        }
        #expect(failure?.message.contains("there were orders, users") == true)
    }

    @Test func `a prefix comes back as it was, beside the present values or over them`() async throws {
        try await StoringNode.run { node in
            node.write("oops", at: "cart/1", seconds: 1)
            let kept = await node.toystore("restore", folder.path, "--as-writes", "cart/", "--at", "15m")
            #expect(kept.text.hasPrefix("restored the archive of cluster shop at 1970-01-01T00:01:00"), "\(kept)")
            #expect(kept.text.contains("1 key written again, 1 key left alone"))
            _ = await node.toystore("restore", folder.path, "--as-writes", "cart/", "--at", "15m", "--as", "old:")
            #expect(await node.toystore("get", "old:1").text == "milk")
            #expect(await node.toystore("get", "cart/1").text == "oops")
            let over = await node.toystore("restore", folder.path, "--as-writes", "cart/", "--at", "15m", "--replace")
            #expect(over.complaint.contains("if any keys were created later"))
            #expect(await node.toystore("get", "cart/1").text == "milk")
            #expect(await node.toystore("get", "user/1").status == .no)
        }
    }

    @Test func `the latest point has no deleted key, and its report counts the expired ones`() async throws {
        try folder.addPoint(["cart/3": "fish"], expiry: 500_000)
        try await StoringNode.run { node in
            let output = await node.toystore("restore", folder.path, "--as-writes", "cart/", "--json")
            for field in [#""written" : 1"#, #""expiredKeys" : 1"#, #""olderBecause" : "outage""#] {
                #expect(output.text.contains(field), "\(output)")
            }
        }
    }

    @Test(
        arguments: [
            ([], .usage, "the archive's own cluster"), (["--revive"], .usage, "the archive's own cluster"),
            (["--as-writes", "", "--at", "1h"], .no, "outside the archive's window"),
            (["--as-writes", ""], .no, "is missing"), (["--table", "never"], .no, "never did not exist at"),
            (["--table", "orders", "--named-backup", "b"], .no, "0 backups"),
            (["--named-backup", "b"], .usage, "exactly one --table"), (["--follow", "--at", "1m"], .usage, "takes no"),
            (["--verify", "--table", "orders"], .usage, "takes no"), (["--accept-damage"], .usage, "is for a backup"),
        ] as [([String], CommandSupport.ExitStatus, String)])
    func `a restore that cannot succeed writes nothing`(
        options: [String], status: CommandSupport.ExitStatus, text: String
    )
        async throws
    {
        try folder.removeData(of: 1)
        try await StoringNode.run { node in
            let output = await toystoreProgram(["restore", folder.path, "--node", node.address] + options)
            #expect(output.status == status && output.complaint.contains(text), "\(output.complaint)")
            #expect(node.requests.isEmpty && node.backupOperations.count <= 1)
        }
    }

    @Test func `the adoption of a place that no node has names the setting`() throws {
        let repair = try ArchiveRepair(adopting: "/mnt/c/")
        try repair.check(against: [])
        try repair.check(against: ["/mnt/c", "c"])
        let failure = #expect(throws: CommandFailure.self) { try repair.check(against: ["my c"]) }
        #expect(failure?.message.hasPrefix("the nodes run with --archive 'my c'.") == true)
    }

    @Test func `a time long after the last whole point is refused, with the time of that point`() async throws {
        for _ in 3...7 { try folder.addPoint(edit: { $0.markUnreadable(.keys) }) }
        let failure = await #expect(throws: CommandFailure.self) {
            try await search { try await $0.point(for: [.everything], at: .since1970(400_000)) }
        }
        #expect(failure?.message.contains("before it, choose 1970-01-01T00:02:00.000Z") == true)
    }

    @Test func `a database with an empty base is listed with its changes`() async throws {
        try folder.addPoint(edit: { draft in
            for number in 0..<3 {
                draft.define(.database(number))
                draft.advanceBase(of: .database(number), to: nil)
            }
        })
        try folder.addPoint(["a": "1", "b": "2"], of: .database(1))
        let text = await toystoreProgram(["archive", folder.path]).text
        #expect(text.contains(#/atomic database 1 .* [1-9][0-9]* B +0 +2\n/#), "\(text)")
        #expect(text.contains("2 empty databases"), "\(text)")
    }

    @Test func `a verification calls no lost part restorable, and names the repair`() async throws {
        try folder.removeData(of: 2)
        let lost = await toystoreProgram(["archive", folder.path, "--verify"])
        #expect(lost.text.contains(#/plain keys +lost /#) && lost.text.contains(#/orders +restorable /#))
        #expect(lost.complaint.contains("Run toystore repair --archive"))
        try folder.addPoint(edit: { draft in
            draft.markBroken(.keys)
            draft.advanceBase(of: .keys, to: nil)
        })
        let repaired = await toystoreProgram(["archive", folder.path, "--verify"])
        #expect(repaired.text.contains(#/plain keys +damaged /#) && repaired.complaint.contains("not its last point"))
    }

    #if TLS
    @Test func `with the variable's key, an archive without encryption is refused`() async {
        let path = folder.path + "/key"
        let environment = ["TOYSTORE_ARCHIVE_KEY_FILE": path]
        let absent = await toystoreProgram(["archive", folder.path], environment: environment)
        #expect(absent.status == .usage && absent.complaint.contains("TOYSTORE_ARCHIVE_KEY_FILE: "))
        #expect(await toystoreProgram(["secret", path]).status == .success)
        let plain = await toystoreProgram(["archive", folder.path], environment: environment)
        #expect(plain.status == .usage && plain.complaint.contains("unset TOYSTORE_ARCHIVE_KEY_FILE"))
    }

    @Test func `with the variable's key, a backup in place of the archive is refused`() async throws {
        let place = folder.path + "/replaced"
        try FileManager.default.createDirectory(atPath: place, withIntermediateDirectories: true)
        try Data().write(to: URL(fileURLWithPath: place + "/manifest"))
        let outcome = await toystoreProgram(
            ["restore", place, "--verify"], environment: ["TOYSTORE_ARCHIVE_KEY_FILE": folder.path + "/key"])
        #expect(outcome.status == .usage && outcome.complaint.contains("unset TOYSTORE_ARCHIVE_KEY_FILE"))
    }
    #endif

    @Test func `the backup of a standby is refused before it creates a directory`() async throws {
        try await StoringNode.run { node in
            let member = Member(
                id: NodeID(high: 7, low: 7), name: "n1", host: "127.0.0.1", port: UInt16(node.endpoints[0].port),
                state: .up, holdings: .none(of: 1024), softwareVersion: Member.ownSoftwareVersion, bootID: 1)
            var membership = Membership([member])
            membership.advance(to: .standby)
            node.answerBackups { [membership] _ in StoringNode.cluster(membership: membership) }
            let output = await node.toystore("backup", folder.path + "/backup")
            #expect(output.complaint.hasPrefix("toystore: the cluster is a standby."), "\(output.complaint)")
            #expect(!FileManager.default.fileExists(atPath: folder.path + "/backup"))
        }
    }

    @Test func `a backup has no other time`() async throws {
        try folder.put(ByteBuffer(), as: "backup/manifest")
        let output = await toystoreProgram(["restore", folder.path + "/backup", "--at", "1m", "--node", "127.0.0.1:1"])
        #expect(output.status == .usage && output.complaint.contains("is a backup"))
    }

    @Test(arguments: [1, 12, 30])
    func `the error for a deleted table has the last time at which it existed`(laterPoints: Int) async throws {
        for _ in 0..<laterPoints { try folder.addPoint(edit: { $0.remove(.table(1)) }) }
        let failure = await #expect(throws: CommandFailure.self) {
            try await search { try await $0.point(for: [.table(named: "orders")], at: nil) }
        }
        #expect(failure?.message.hasSuffix("--at 1970-01-01T00:02:00.000Z") == true)
    }

    @Test func `the last point serves the time since, unless that is in the future or a note is overdue`() async throws
    {
        for time in [nil, .age(30_000)] as [PastTime?] {
            let found = try await search(at: 400_000) { try await $0.point(for: [.everything], at: time) }
            #expect(found.report.number == 2 && found.report.olderBecause == nil)
            #expect(found.keepsExpiry == (time == nil))
        }
        for (now, time) in [(400_000, 400_001), (500_000, 420_001)] as [(UInt64, UInt64)] {
            let failure = await #expect(throws: CommandFailure.self) {
                try await search(at: now) { try await $0.point(for: [.everything], at: .since1970(time)) }
            }
            #expect(failure?.message.contains("outside the archive's window") == true)
        }
    }

    @Test func `several tables come from one point, even if one of them has a later`() async throws {
        try folder.addPoint(edit: { $0.markUnreadable(.table(2)) })
        let found = try await search {
            try await $0.point(for: [.table(named: "orders"), .table(named: "users")], at: nil)
        }
        #expect(found.report.number == 2 && found.report.olderBecause == .partialPoints && found.parts.count == 2)
    }

    @Test func `a repeated restore keeps its first point and its time to live, and refuses another point`() async throws
    {
        let claim = RestoreClaim(time: 60_000, keepsExpiry: false)
        let found = try await search { try await $0.point(of: claim, at: nil) }
        #expect(found.report.number == 1 && !found.keepsExpiry)
        let failure = await #expect(throws: CommandFailure.self) {
            try await search { try await $0.point(of: claim, at: .since1970(120_000)) }
        }
        #expect(failure?.message.contains("must not be mixed") == true)
    }
}
