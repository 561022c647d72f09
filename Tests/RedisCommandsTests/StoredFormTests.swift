import Coordinator
import RedisCommands
import StateMachines
import Testing

/// Stores have these bytes, so every later release has to read them.
@Suite struct StoredFormTests {
    private static let fixtures: [(write: String, type: String, json: String, read: String, reply: String)] = [
        (
            "HSET k name Ada age 36", "application/vnd.toystore.redis-hash.v1+json", #"{"name":"Ada","age":"36"}"#,
            "HGETALL k", "*4|$4|name|$3|Ada|$3|age|$2|36"
        ),
        (
            "RPUSH k b \"\" b", "application/vnd.toystore.redis-list.v1+json", #"["b","","b"]"#, "LRANGE k 0 -1",
            "*3|$1|b|$0||$1|b"
        ),
        ("SADD k 10 2", "application/vnd.toystore.redis-set.v1+json", #"["2","10"]"#, "SMEMBERS k", "*2|$1|2|$2|10"),
        ("SADD k 9 b 2", "application/vnd.toystore.redis-set.v1+json", #"["9","b","2"]"#, "SISMEMBER k b", ":1"),
        (
            "ZADD k inf f 1e20 e 0.1 d 0.1 c -1 b -inf a", "application/vnd.toystore.redis-zset.v1+json",
            #"{"a":"-inf","b":-1,"c":0.1,"d":0.1,"e":1e+20,"f":"inf"}"#, "ZMSCORE k a b c e f",
            "*5|$4|-inf|$2|-1|$19|0.10000000000000001|$5|1e+20|$3|inf"
        ),
    ]

    @Test(arguments: fixtures.indices)
    func `each kind has its media type and its bytes`(index: Int) {
        let fixture = Self.fixtures[index]
        var (written, stored) = (TestKey(), TestKey(fixture.json, as: fixture.type))
        written.run(fixture.write)
        #expect(written.value == stored.value)
        #expect(stored.run(fixture.read).text() == fixture.reply)
    }

    @Test(
        arguments: [
            (Array("é/\u{7f}😀".utf8), "[\"é/\u{7f}😀\"]"),
            (Array("\"\\\n\r\t".utf8), #"["\"\\\n\r\t"]"#),
            ([0xff, 0xfe], #"["base64url:__4"]"#),
            ([0x61, 0x00], #"["base64url:YQA"]"#),
            ([0xed, 0xa0, 0x80], #"["base64url:7aCA"]"#),
            (Array("base64url:".utf8), #"["base64url:YmFzZTY0dXJsOg"]"#),
        ] as [([UInt8], String)])
    func `a string is text if it can be, and base64url otherwise`(bytes: [UInt8], json: String) {
        var (written, stored) = (TestKey(), TestKey(json, as: ValueKind.list.contentType))
        written.run(arguments("RPUSH k") + [ByteBuffer(bytes: bytes)])
        #expect(written.value == stored.value)
        #expect(stored.run("LINDEX k 0") == .bulk(ByteBuffer(bytes: bytes)))
    }
}
