import Causality
import RedisCommands
import StateMachines
import Testing

/// What a comparison with Redis on one connection cannot show: waiting, time, writes and limits.
@Suite struct DatabaseTests {
    let database = TestDatabase()

    private func execute(_ lines: String..., watching key: String? = nil, stamp: Reply = .null) -> String {
        let stamps: [Int] = if case .array(let all) = stamp, case .integer(let one) = all.first { [one] } else { [] }
        return database.perform(
            .transaction(lines.map { .command(arguments($0)) }, watching: arguments(key ?? ""), stamps: stamps)
        ).text()
    }

    @Test func `blocked commands are served in the order of their arrival, after the whole transaction`() {
        let waiting = ["BLPOP other k 0", "BLMOVE k next LEFT LEFT 0", "BRPOP next 0", "BLPOP k 0"].map(database.block)
        database.run("SET k string, DEL k")
        #expect(execute("RPUSH k gone", "DEL k", "RPUSH k a b", "LLEN k", "BLPOP none 0") == "*5|:1|:1|:2|:2|*-1")
        #expect(waiting.map { database.reply(to: $0)?.text() } == ["*2|$1|k|$1|a", "$1|b", "*2|$4|next|$1|b", nil])
    }

    @Test(arguments: ["SETBIT k 0 1", "SETRANGE k 9 y", "APPEND k y"])
    func `a watch notices a change of a part of a long string`(line: String) {
        database.run("SETRANGE k 5000 x")
        let stamp = database.perform(.watch(arguments("k")))
        #expect(execute("EXISTS k", watching: "k", stamp: stamp) == "*1|:1")
        database.run(line)
        #expect(execute("EXISTS k", watching: "k", stamp: stamp) == "*-1")
    }

    @Test func `a blocked read of a stream gets what follows its arrival, or the end of its group`() {
        database.run("XADD k 1 f old, XGROUP CREATE k g $")
        let waiting = [
            "XREAD BLOCK 0 STREAMS k $", "XREADGROUP GROUP g a BLOCK 0 STREAMS k >",
            "XREADGROUP GROUP g b BLOCK 0 STREAMS k >",
        ].map(database.block)

        database.run("XADD k 2 f new, DEL k")
        let entry = "*1|*2|$1|k|*1|*2|$3|2-0|*2|$1|f|$3|new"
        #expect(
            waiting.map { database.reply(to: $0)?.text() } == [
                entry, entry, "-UNBLOCKED the stream key no longer exists",
            ])
    }

    @Test(arguments: [
        "LPOP none", "BLPOP none 0", "LMOVE none l LEFT LEFT", "ZPOPMIN none", "ZREMRANGEBYSCORE z 0 1", "DEL none",
        "SET z 1 NX", "ZADD z 5 m",
        "XREADGROUP GROUP g c STREAMS x >", "XREADGROUP GROUP g c BLOCK 0 STREAMS x >",
        "XREADGROUP GROUP g c STREAMS x 0",
        "XAUTOCLAIM x g c 0 0", "XREAD BLOCK 0 STREAMS x $", "XTRIM x MAXLEN 5", "DBSIZE",
    ])
    func `a poll that finds nothing writes nothing`(poll: String) {
        database.run("ZADD z 5 m, XGROUP CREATE x g $ MKSTREAM, XGROUP CREATECONSUMER x g c")
        let head = database.head
        #expect(database.reply(to: database.block(poll))?.isError != true && database.head == head)
    }

    @Test(arguments: [
        ("PING", "SET k 1, DEL k", false), ("PING", "SET k 1 PX 5", false),
        ("PING", "SET other 1, DEL other, DEL k, FLUSHDB", true),
        ("SET k 1", "SET k 1", false),
        ("SET k 1", "RENAME k j, RENAME j k", false), ("SET k 1", "FLUSHDB", false), ("SET k 1 PX 5", "PING", false),
        ("SADD k a", "SADD k a, SREM k b", true), ("HSET k f 1", "HSET k f 2", false),
    ])
    func `a transaction runs unless its watched key was changed`(before: String, meanwhile: String, runs: Bool) {
        database.run(before)
        let stamp = database.perform(.watch(arguments("k")))
        database.run(meanwhile)
        database.time = CommonTime(TestKey.wall + 3_500_000)
        database.perform(.expire)
        // Another client's watch changes nothing.
        database.perform(.watch(arguments("k")))
        #expect(execute("INCR done", watching: "k", stamp: stamp) == (runs ? "*1|:1" : "*-1"))
    }

    @Test func `a group that is made again has no pending entries`() {
        database.run("XADD k 1 f v, XGROUP CREATE k g 0, XREADGROUP GROUP g c STREAMS k >, XGROUP DESTROY k g")
        #expect(database.run("XGROUP CREATE k g $, XPENDING k g") == "*4|:0|$-1|$-1|*-1")
    }

    @Test func `an approximate trim ends at a hundredth entry`() {
        for _ in 0..<250 { database.run("XADD k * f v") }
        #expect(["230", "~ 160", "~ 120"].map { database.run("XTRIM k MAXLEN \($0)") } == [":20", ":0", ":80"])
    }

    @Test func `what has expired goes without a read, and is announced`() {
        database.run("RPUSH k a b, PEXPIRE k 50")
        database.perform(.watch(arguments("absent")))
        database.perform(.events(KeyEvents(letters: "Ex")))
        #expect(database.perform(.expire) == .integer(51))
        database.time = CommonTime(TestKey.wall + 8_000_000)
        #expect(database.perform(.expire) == .null && database.messages == ["__keyevent@3__:expired k"])
        #expect(database.rows.allSatisfy { $0.hasPrefix("01") })
    }

    @Test(arguments: ["GET k", "DBSIZE", "KEYS *", "SCAN 0", "RANDOMKEY", "BLPOP k 0"])
    func `a slower clock does not bring back a key that was seen to have expired`(read: String) {
        database.run("SET k v PX 50")
        database.time = CommonTime(TestKey.wall + 51)
        _ = database.block(read)
        database.time = CommonTime(TestKey.wall)
        #expect(database.run("EXISTS k") == ":0")
    }

    @Test func `only what depends on a disputed time is refused`() {
        database.run("SET soon v PX 50, SET late v PX 500")
        database.time = CommonTime(TestKey.wall, .disputed(by: 100))
        let replies = ["GET soon", "SET new v PX 5", "GET late", "SET plain v", "EXISTS new"].map { database.run($0) }
        #expect(replies == ["-unavailable", "-unavailable", "$1|v", "+OK", ":0"])
    }

    @Test(arguments: [
        "SET k 123456789", "RPUSH k a 123456789", "HSET k a b c 123456789", "ZADD k 1 123456789",
        "XADD k * f 123456789", "SELECT 4",
    ])
    func `a transaction with something that Redis would not refuse has no effect`(command: String) {
        database.limits = DatabaseLimits(valueBytes: 8, time: .seconds(600))
        #expect(["-invalid", "-tooLarge"].contains(execute("SET first 1", command)) && database.rows.isEmpty)
    }

    @Test func `a command that runs out of time has no effect`() {
        database.limits = DatabaseLimits(valueBytes: 8, time: .zero)
        #expect(database.run("RPUSH k" + String(repeating: " a", count: 2000)) == "-invalid" && database.rows.isEmpty)
    }

    @Test(arguments: [
        "SDIFF s" + String(repeating: " none", count: 300), "KEYS *" + String(repeating: "a", count: 200), "LCS t t",
    ])
    func `work that reads few rows counts towards the time too`(command: String) {
        let long = String(repeating: "a", count: 400)
        database.run("SADD s a b c, SET t \(long), SET \(long) 1")
        database.limits = DatabaseLimits(valueBytes: 1000, time: .zero)
        #expect(execute(command, command) == "-invalid" && execute("GET t", "GET t") != "-invalid")
    }

    @Test func `steps are read as they were written, and damaged ones never trap`() throws {
        let call = Program.Step.command(arguments("get k"))
        let works: [DatabaseStep.Work] = [
            .call(call), .transaction([call], watching: arguments("k"), stamps: [-1]), .watch(arguments("a b")), .sizes,
            .events(nil), .events(KeyEvents(letters: "KA")), .expire, .clear,
        ]
        for step in works.map({ DatabaseStep($0, in: 15, options: .readOnly) }) {
            var bytes = ByteBuffer()
            step.encode(into: &bytes)
            for var other in bytes.damaged(with: [0x7E, 0xFE]) {
                #expect((try? DatabaseStep(decoding: &other)) != step)
            }
            #expect(try DatabaseStep(decoding: &bytes) == step && bytes.readableBytes == 0)
        }
    }

    @Test(arguments: [1, 257]) func `a flush leaves no page, and keeps the settings and a few watches`(watches: Int) {
        let database = TestDatabase()
        let events = database.perform(.events(KeyEvents(rawValue: 0xff)))
        for index in 0..<100 { database.run("RPUSH list\(index) element") }
        let keys = (0..<watches).map { ByteBuffer(string: "absent\($0)") }
        let stamps = database.perform(.watch(keys))
        database.run("FLUSHDB")
        #expect(database.pages.isEmpty && database.perform(.events(nil)) == events)
        #expect((database.perform(.watch(keys)) == stamps) == (watches == 1))
    }
}
