import Causality
import RedisCommands
import StateMachines
import Testing

@testable import RDBFormat

@Suite struct MovingTests {
    private let database = TestDatabase()

    private func restore(_ time: String, _ items: String, _ options: String = "") -> [ByteBuffer] {
        arguments("RESTORE k \(time)") + [DumpPayload.of(.list, arguments(items).map(RDBItem.element))]
            + arguments(options)
    }

    private func follow() {
        for action in [CopyRequest.Action.draft, .follow, .replace] {
            _ = database.answer(CopyRequest(action, in: 3, copy: 7))
        }
    }

    /// Returns whether the database follows the importer; `nil` if it refuses the commands.
    private func replay(from number: UInt64, _ commands: String..., as importer: UInt64 = 7) -> Bool? {
        var request = CopyRequest(.replay, in: 3, copy: importer)
        request.number = number
        for command in commands { request.bytes.writeStrings(arguments(command)) }
        return database.answer(request).map { $0.installed == importer }
    }

    @Test func `RESTORE replaces the value and the expiry at both ports, or changes nothing`() {
        var key = TestKey()
        let steps = [
            (arguments("HSET k a b"), ":1"), (restore("5000", "a b", "REPLACE IDLETIME 9"), "+OK"),
            (restore("0", "", "REPLACE"), "-ERR Bad data format"), (arguments("PTTL k"), ":5000"),
            (restore("0", "c", "REPLACE"), "+OK"), (arguments("PTTL k"), ":-1"),
            (arguments("LRANGE k 0 -1"), "*1|$1|c"),
            (restore("5000", "d", "REPLACE ABSTTL"), "+OK"), (arguments("EXISTS k"), ":0"),
        ]
        for (command, reply) in steps {
            #expect([key.run(command).text(), database.run(command).text()] == [reply, reply])
        }
        #expect(database.rows.allSatisfy { $0.hasPrefix("01") })
        key.valueByteLimit = 8
        #expect(key.run(restore("0", "a b")).text().hasPrefix("-REFUSED list exceeds"))
    }

    @Test func `RESTORE is announced, and wakes who waits for the key`() {
        database.perform(.events(KeyEvents(letters: "Eg")))
        let waiting = database.block("BLPOP k 0")
        database.run(restore("0", "a b"))
        #expect(
            database.reply(to: waiting)?.text() == "*2|$1|k|$1|a" && database.messages == ["__keyevent@3__:restore k"])
    }

    @Test func `RESTORE rejects a repeated member, and an entry that is owned twice`() {
        let (a, id) = (ByteBuffer(), RDBStreamID(1, 1))
        let set = arguments("RESTORE k 0") + [DumpPayload.of(.sortedSet, [.scored(a, score: 1), .scored(a, score: 2)])]
        let stream: [RDBItem] = [
            .state(last: id, added: 0, lastDeleted: id), .group(a, last: id, read: 0),
            .delivery(id, group: a, time: 1, count: 1), .delivery(.init(1, 2), group: a, time: 1, count: 1),
            .consumer(a, group: a, seen: 1), .owner(id, group: a, consumer: a), .owner(id, group: a, consumer: a),
        ]
        var key = TestKey()
        let replies = [
            key.run(set), database.run(set), database.run(set.dropLast() + [DumpPayload.of(.stream, stream)]),
        ]
        #expect(replies == Array(repeating: .error("ERR Bad data format"), count: 3))
    }

    @Test func `deleted entries count towards the time limit of RESTORE`() {
        let entries: [UInt8] =
            [0, 1, 0, 1, 0, 1, 0, 1] + repeatElement([3, 1, 0, 1, 0, 1, 3, 1], count: 5000).joined()
        var node = ByteBuffer(integer: UInt32(entries.count + 7), endianness: .little)
        node.writeBytes([255, 255] + entries + [255])
        var payload = ByteBuffer(bytes: [15, 1, 16] + repeatElement(0, count: 16))
        payload.write(counted: node)
        payload.writeBytes([0, 0, 0, 0, 9, 0])
        payload.writeInteger(CRC64.of(payload), endianness: .little)
        #expect(database.run(arguments("RESTORE k 0") + [payload]) == .ok)
        database.limits = DatabaseLimits(valueBytes: 100, time: .zero)
        #expect(database.run(arguments("RESTORE j 0") + [payload]) == .error("invalid"))
    }

    @Test func `a database that follows takes no write of a client, until that flushes it`() {
        follow()
        #expect(replay(from: 0, "RPUSH k a") == true)
        #expect(database.run("LPOP k").hasPrefix("-READONLY") && database.run("LLEN k") == ":1")
        #expect(database.run("FLUSHDB, SET k 1") == "+OK" && replay(from: 1) == false)
    }

    @Test func `a replayed command runs once, however the requests overlap`() {
        follow()
        #expect(replay(from: 0, "FLUSHDB", "APPEND k a", "APPEND k b") == true)
        #expect(replay(from: 1, "APPEND k a") == true)
        #expect(replay(from: 2, "APPEND k b", "APPEND k c") == true)
        #expect(replay(from: 4, "APPEND k d", "LPOP k") == nil)
        #expect(replay(from: 4, "APPEND k e", as: 8) == false)
        #expect(database.run("GET k") == "$3|abc")
        #expect(database.rows.contains("0182 00000000000000070000000000000004000001a31860e3e0"))
    }

    @Test(arguments: [false, true])
    func `keys expire only once the following has ended, or has run out`(runsOut: Bool) {
        follow()
        #expect(replay(from: 0, "SADD k a", "PEXPIREAT k 5", "SET j 1 PXAT 5") == true)
        #expect(database.perform(.expire) == .integer(1000))
        #expect(replay(from: 3, "PERSIST k") == true && database.run("EXISTS k j") == ":2")
        if runsOut {
            database.time = CommonTime(TestKey.wall + 300_000)
        } else {
            _ = database.answer(CopyRequest(.unfollow, in: 3, copy: 7))
        }
        #expect(database.run("KEYS *") == "*1|$1|k" && replay(from: 4) == false)
    }

    @Test func `the restored copy of a following database takes writes, and names its source`() throws {
        follow()
        #expect(replay(from: 0, "SET k 1") == true)
        _ = database.answer(CopyRequest(.pin, in: 3, copy: 8))
        var rows = CopyRequest(.writeRows, in: 3, copy: 9)
        rows.bytes = try #require(database.answer(CopyRequest(.readRows, in: 3, copy: 8))).bytes
        var last = CopyRequest(.replace, in: 3, copy: 9)
        last.number = 0xFEDC_BA98_7654_3210
        let sources = [CopyRequest(.draft, in: 3, copy: 9), rows, last].map { database.answer($0)?.source }
        #expect(sources == [nil, nil, last.number])
        #expect(database.rows.contains("0183 fedcba9876543210"))
        #expect(replay(from: 1, "SET k 5") == false && database.run(arguments("INCR k")) == .integer(2))
    }
}
