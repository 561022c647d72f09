import Coordinator
import RedisCommands
import StateMachines
import Testing

/// Values in the rows of a group.
@Suite struct RowTests {
    let database = TestDatabase()

    /// The rows besides the counter of numbers.
    private var leftovers: [String] { database.rows.filter { !$0.hasPrefix("0100 ") } }

    /// `e` stands for an element, `n` for a small number, and `p` and `b` for a byte and a bit near the end of a row.
    @Test(arguments: [
        "RPUSH e e e, LPUSH e e, LPOP, RPOP 2, LINSERT BEFORE e e, LSET n e, LREM -2 e, LTRIM 1 -2, LRANGE n n, LPOS e",
        "ZADD n e 1 e 1 e, ZADD 1 e, ZREM e, ZPOPMIN, ZPOPMAX, ZRANK e, ZRANGE n n, ZCOUNT n n, ZREMRANGEBYRANK 3 3",
        "ZADD 0 e 0 e, ZREM e, ZRANGEBYLEX [e + LIMIT 1 3, ZLEXCOUNT - (e, ZREVRANGEBYLEX (e - LIMIT 0 2",
        "HSET e e e e, HDEL e, HGET e, HKEYS, HSETNX e e", "SADD e e, SREM e, SISMEMBER e, SMEMBERS",
        "SET e, APPEND e, GET, SETRANGE 65535 e, SETBIT 1200000 1, STRLEN",
        "SET e, SETRANGE p e, APPEND e, SETBIT b 1, GETBIT b, GETRANGE p p, GETRANGE n p, GET, STRLEN",
        "SET e, BITFIELD INCRBY i64 b n GET u16 b, BITFIELD_RO GET i9 b GET u8 0, GET",
        "ZADD n e n e n e n e n e n e 1 e 1 e 1 e 1 e, ZREMRANGEBYRANK n -3, ZRANGE 0 -1, ZMSCORE e e e",
        "ZADD n e n e n e n e n e n e 1 e 1 e 1 e 1 e, ZPOPMIN 17, ZPOPMAX 17, ZRANGE 0 -1, ZMSCORE e e e",
    ])
    func `random commands have the replies that they have for one value, and leave no row behind`(forms: String) throws
    {
        var generator = SeededGenerator(seed: 1)
        let state = ProgramState(nil, wall: TestKey.wall, valueByteLimit: 1 << 20)
        let (value, forms) = (OpenValue(of: state), forms.split(separator: ", ").map { $0.split(separator: " ") })
        func word(_ form: Substring) -> ByteBuffer {
            if form == "p" || form == "b" {
                let end = (1 + generator.below(3)) << (form == "p" ? 16 : 19)
                return ByteBuffer(string: "\(end + generator.below(6) - 3)")
            }
            guard form.last == "e" else {
                return ByteBuffer(string: form == "n" ? "\(Int(generator.below(60)) - 20)" : String(form))
            }
            // Names share their beginnings beyond the limits of a key and of a row.
            let number = Int(generator.below(90))
            var bytes = ByteBuffer(substring: form.dropLast())
            bytes.writeRepeatingByte(
                120, count: number < 2 ? 65_535 + 500 * number : [0, 253, 254, 255, 300][number % 5])
            bytes.writeString("\(number)")
            return bytes
        }
        for step in 0..<300 {
            let form = forms[step < 20 || step == 299 ? 0 : Int(generator.below(UInt64(forms.count)))]
            let command = arguments("\(form[0]) k") + form.dropFirst().map(word)
            let isEqual = database.run(command) == ValueCommand.named(command[0].keyword)?.run(command, on: value)
            try #require(isEqual, "step \(step): \(form)")
        }
        #expect(database.run("COPY k copy, RENAME copy k, EXPIRE k 9, DEL k") == ":1" && leftovers.isEmpty)
    }

    @Test(arguments: [
        "RPUSH k * * *, LPOP k, RPOP k 2", "RPUSH k * *, LSET k 0 a, LREM k 0 a, LTRIM k 1 0", "HSET k * *, HDEL k *",
        "ZADD k 1 *, ZADD k 2 *, ZPOPMIN k", "SADD k a *, SPOP k 2", "SADD k *, SET k *, SET k a, GETDEL k",
        "SET k * PXAT 1, EXISTS k",
        "SADD k *, SUNIONSTORE k k, SINTERSTORE k none", "RPUSH k *, SETEX j 9 *, FLUSHDB",
    ])
    func `a value that ends leaves no row behind`(lines: String) {
        for line in lines.split(separator: ", ") {
            #expect(
                !database.run(
                    arguments(String(line)).map { $0.keyword == "*" ? ByteBuffer(repeating: 7, count: 140_000) : $0 }
                ).isError)
        }
        #expect(leftovers.isEmpty)
    }

    @Test(arguments: [["x"], ["x", "y", "z"]])
    func `a list takes any number of insertions at one place`(end: [String]) {
        database.run("RPUSH k a b c " + end.joined(separator: " "))
        for number in 0..<120 { database.run("LINSERT k BEFORE x \(number)") }
        database.run("LPUSH k <, RPUSH k >")
        let expected: [String] = [["<", "a", "b", "c"], (0..<120).map { "\($0)" }, end, [">"]].flatMap(\.self)
        #expect(database.run(arguments("LRANGE k 0 -1")) == .array(expected.map(Reply.string)))
    }

    @Test func `insertions between close neighbours near an end keep their order too`() throws {
        var list = ["a", "b", "y", "z"]
        database.run("RPUSH k a b y z")
        for number in 0..<80 {
            database.run("LINSERT k AFTER \(list[1]) \(number)")
            list.insert("\(number)", at: 2)
            try #require(database.run(arguments("LRANGE k 0 -1")) == .array(list.map(Reply.string)))
            if number % 2 == 0 { database.run("LREM k 1 \(list.removeFirst())") }
        }
    }

    @Test func `a search in a list compares the whole of a large element`() {
        let jobs = ["a", "b"].map { ByteBuffer(string: String(repeating: "x", count: 70_000) + $0) }
        database.run(arguments("RPUSH k") + jobs)
        #expect(database.run(arguments("LPOS k") + [jobs[1]]) == .integer(1))
        #expect(database.run(arguments("LREM k 0") + [jobs[0]]) == .integer(1))
    }

    @Test func `members that begin each other are in order around the length of a key`() {
        func name(_ length: Int) -> String { String(repeating: "x", count: length) }
        for length in [256, 258, 255, 257] { #expect(database.run("ZADD k 1 \(name(length))") == ":1") }
        #expect((255...258).map { database.run("ZRANK k \(name($0))") } == [":0", ":1", ":2", ":3"])
    }

    @Test func `ranks, renaming and deletion read few of a large collection's pages`() {
        let database = TestDatabase(cacheBytes: 0)
        database.run("RPUSH k " + (0..<6000).map(String.init).joined(separator: " "))
        #expect(database.pages.count > 200)
        for (line, reply) in [("LINDEX k 3210", "$4|3210"), ("RENAME k j", "+OK"), ("DEL j", ":1")] {
            let before = database.pagesRead
            #expect(database.run(line) == reply && database.pagesRead - before < 60, "\(line)")
        }
    }

    @Test func `a command for a part of a long string reads few of its pages`() {
        let database = TestDatabase(cacheBytes: 0)
        database.run("SETRANGE k 1000000 x")
        func pagesRead(by line: String) -> Int {
            let before = database.pagesRead
            #expect(!database.run(arguments(line)).isError)
            return database.pagesRead - before
        }
        let whole = pagesRead(by: "GET k")
        for line in ["GETBIT k 4000000", "STRLEN k", "GETRANGE k -9 -1", "SETBIT k 4000000 1"] {
            #expect(pagesRead(by: line) < whole * 2 / 3, "\(line)")
        }
    }

    @Test(arguments: [("SCAN", "DEL", "INCR"), ("SSCAN k", "SREM k", "SADD k")])
    func `a scan returns each name that stays once, while others come and go`(scan: String, remove: String, add: String)
        throws
    {
        for number in 0..<200 { database.run("\(add) \(number)") }
        var (cursor, seen, pages) = ("0", [Int](), 0)
        repeat {
            guard case .array(let page) = database.run(arguments("\(scan) \(cursor) COUNT 20")),
                case (.bulk(let next), .array(let names)) = (page[0], page[1])
            else { break }
            for case .bulk(let name) in names {
                seen += [name.decimal].compactMap(\.self)
                database.run("\(remove) \(String(buffer: name))")
            }
            (cursor, pages) = (String(buffer: next), pages + 1)
            database.run("\(add) new\(pages)")
        } while cursor != "0"
        #expect(seen.sorted() == Array(0..<200) && pages >= 10)
    }

    @Test func `each kind of value has these rows`() {
        database.run("SET s v PX 5, RPUSH l e, HSET h f v, SADD t m, ZADD z 1 m, XADD x 1-2 f v")
        database.run("XGROUP CREATE x g 0, XREADGROUP GROUP g c STREAMS x >")
        // Without the random stamps of the records.
        let rows = database.rows.map { $0.hasPrefix("02") ? "\($0.prefix(15))…\($0.dropFirst(31))" : $0 }
        let expected: [String] = [
            "0100 0000000000000005",
            "0261cb452368 02…00020101",
            "02630a4ce674 03…00030101",
            "027bdf9f626c 01…000101800000000000000000000000800000000000000100000000",
            "02b7111c4373 00…85a0f1c2b1340076",
            "02ba1afee778 05…00050000000000000001000000000000000100000000000000010000000000000002000000"
                + "0000000001000000000000000200000000000000000000000000000000",
            "02da2262937a 04…00040101bff0000000000000",
            "03000001a3185c5005b7111c4373 ",
            "060101800000000000000100000000 65",
            "060102004e66a3af0066 0176",
            "0601030017009771006d 01",
            "0601040017009771006d 013ff0000000000000",
            "0601040101bff00000000000006d ",
            "0601050000000000000000010000000000000002 0201660176",
            "060105010167 000000000000000100000000000000020000000000000001",
            "060105010201670063 000001a3185c5000",
            "06010501020167010100000000000000010000000000000002 000001a3185c5000000000000000000163",
            "060105010201670102016300000000000000010000000000000002 ",
        ]
        #expect(rows == expected)
    }
}
