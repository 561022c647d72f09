import RedisCommands
import StateMachines
import Testing

@Suite struct FullDatabaseTests {
    let database = TestDatabase()
    let refusal = Reply.error("full")
    /// More than any bookkeeping may add at first.
    let large = String(repeating: "x", count: 40_000)

    init() {
        database.run("RPUSH jobs a b c, SADD pool a b, XADD stream 1 job a, XGROUP CREATE stream group 0")
        database.run("ZADD window 1 a 2 b")
        database.isFull = true
    }

    func transact(_ lines: String) -> Reply {
        let calls = lines.split(separator: ", ").map { Program.Step.command(arguments(String($0))) }
        return database.perform(.transaction(calls, watching: [], stamps: []))
    }

    @Test(arguments: [
        "RPUSH jobs d", "XADD stream 2 job b", "HSET job:4 data d, EXPIRE job:4 60, LPUSH other 4, ZREM delayed 4",
        "LPUSH jobs a-longer-job-than-before, LTRIM jobs 0 2",
    ])
    func `a step that only makes a queue longer is refused`(lines: String) { #expect(transact(lines) == refusal) }

    @Test(arguments: ["LMOVE jobs active LEFT RIGHT", "SPOP pool", "XREADGROUP GROUP group w STREAMS stream >"])
    func `a step that takes a job may store anything`(line: String) {
        #expect(transact("\(line), RPUSH results \(large)") != refusal)
    }

    @Test(arguments: [
        "SET lock token NX PX 1000", "HSET worker beat 1, EXPIRE worker 60", "SADD workers w", "EXPIRE jobs 60",
        "XADD events * progress 50", "LPUSH result r, EXPIRE result 60",
    ])
    func `bookkeeping goes on beside a producer of strings`(lines: String) {
        for _ in 0..<3 { #expect(transact("SET key \(large)") == refusal) }
        #expect(transact("SET key small") == refusal)
        #expect(transact(lines) != refusal)
    }

    @Test func `a step that acknowledges an entry may store its result`() {
        database.run("XREADGROUP GROUP group w STREAMS stream >")
        #expect(transact("XACK stream group 1-0, RPUSH results \(large)") == .array([.integer(1), .integer(1)]))
    }

    @Test func `a client that holds a job may put it into a queue`() {
        database.options = .holdsJob
        #expect(transact("RPUSH jobs d") == .array([.integer(4)]))
        #expect(transact("RPUSH jobs \(large)") == refusal)
    }

    @Test func `watches of missing keys work, and are few`() {
        let before = database.rows.count
        #expect(database.perform(.watch((0..<600).map { ByteBuffer(string: "k\($0)") })) != refusal)
        #expect(database.rows.count == before + 2 * 512)
    }

    @Test(arguments: [
        "LPUSH jobs d, RPOP jobs", "SREM pool a, SADD pool c", "LMOVE jobs jobs LEFT RIGHT",
        "ZREMRANGEBYSCORE window 0 2, ZADD window 3 c", "XADD stream MAXLEN 0 2 job b",
    ])
    func `a step that replaces an element takes no job`(lines: String) {
        #expect(transact("\(lines), SET key \(large)") == refusal)
    }

    @Test func `a job that Celery has got from another runner is written back`() {
        #expect(transact("ZADD index 1 tag, HSET articles tag \(large)") == refusal)
        #expect(transact("ZADD app:unacked_index 1 tag, HSET app:unacked tag \(large)") != refusal)
    }

    @Test(arguments: [("ZREMRANGEBYSCORE window 0 2", true), ("SREM pool a b", true), ("RPOP jobs", false)])
    func `a job earns room for its result, and a removed member does not`(line: String, isRefused: Bool) {
        database.run(line)
        #expect((transact("SETEX result 60 \(large.prefix(34_000))") == refusal) == isRefused)
    }

    @Test(arguments: [(#""4d2a""#, false), ("null", true)])
    func `a message that a job of Celery sends is stored, even beside a producer`(parent: String, isRefused: Bool) {
        let message = #"{"body": "e30=", "headers": {"root_id": "4d2a", "parent_id": \#(parent)}}"#
        let push = arguments("LPUSH jobs") + [ByteBuffer(string: message)]
        for _ in 0..<50 {
            #expect(transact("LPUSH jobs d") == refusal)
            #expect(
                (database.perform(.transaction([.command(push)], watching: [], stamps: [])) == refusal) == isRefused)
        }
    }
}
