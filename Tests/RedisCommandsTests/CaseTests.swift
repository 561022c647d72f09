import FoundationEssentials
import RedisCommands
import StateMachines
import Testing

/// The tables in `Cases`, whose replies are those of Redis 7.0.15.
///
/// A case begins with `##` and a key without a value. Each line has a command, its reply in RESP2, and that in RESP3 if
/// it differs. `|` stands for a line break.
@Suite struct CaseTests {
    private static let files = ["strings", "bits", "hashes", "lists", "sets", "sorted-sets"]

    private static func lines(in file: String) throws -> [[String]] {
        let path = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Cases/\(file).txt")
        return String(decoding: try Data(contentsOf: path), as: UTF8.self).split(separator: "\n").map {
            $0.split(separator: " => ").map(String.init)
        }
    }

    @Test(arguments: files)
    func `each command gets the reply of Redis`(file: String) throws {
        var (key, database, title) = (TestKey(), TestDatabase(), "")
        for line in try Self.lines(in: file) {
            if line.count == 1 {
                (key, database, title) = (TestKey(), TestDatabase(), line[0])
            } else {
                let reply = key.run(line[0])
                #expect(database.run(arguments(line[0])) == reply, "in rows, \(title): \(line)")
                #expect(reply.text() == line[1] && reply.text(in: .resp3) == line.last, "\(title): \(line): \(reply)")
            }
        }
    }

    @Test(arguments: ["bits", "hashes", "lists", "sets", "sorted-sets"])
    func `a command that changes a part of a value keeps its expiry`(file: String) throws {
        var key = TestKey()
        for line in try Self.lines(in: file) {
            guard line.count > 1 else {
                key = TestKey()
                continue
            }
            guard !["set", "del"].contains(arguments(line[0])[0].keyword), key.run("EXPIRE k 100") == .integer(1) else {
                key.run(line[0])
                continue
            }
            key.run(line[0])
            #expect(key.value == nil || key.run("TTL k") == .integer(100), "\(line[0])")
        }
    }

    @Test func `every command of Redis in the table has a case`() throws {
        let tested = try Self.files.flatMap(Self.lines).map { arguments($0[0])[0].keyword }
        #expect(Set(ValueCommand.all.map(\.name)).subtracting(tested) == ["delifeq"])
    }

    @Test func `the conditions of Valkey compare strings`() {
        var key = TestKey("a")
        let commands = ["SET k b IFEQ x", "SET k b IFEQ a", "DELIFEQ k a", "DELIFEQ k b", "SADD k b"]
        #expect(commands.map { key.run($0) } == [.null, .ok, .integer(0), .integer(1), .integer(1)])
        #expect(key.run("DELIFEQ k b") == .error(CommandError.wrongType.text))
    }
}
