import Coordinator
import FoundationEssentials
import RedisCommands
import StateMachines
import Testing

/// Values that other clients read, or have written.
@Suite struct ForeignValueTests {
    @Test func `any bytes survive another program that reads the JSON and writes it again`() throws {
        var generator = SeededGenerator(seed: 1)
        let pieces = ["\"", "\\", "/", "\n", "\0", "u", "é", "😀", "base64url:", ","].map { Array($0.utf8) } + [[0xc3]]
        let elements = (0..<300).map { count in
            ByteBuffer(bytes: (0..<count % 4).flatMap { _ in pieces.randomElement(using: &generator) ?? [] })
        }
        var key = TestKey()
        key.run(arguments("RPUSH k") + elements)
        let encoder = JSONEncoder()
        encoder.outputFormatting = .prettyPrinted
        let json = try encoder.encode(JSONDecoder().decode([String].self, from: Data(#require(key.text).utf8)))
        key.value?.bytes = ByteBuffer(bytes: json)
        #expect(key.run("LRANGE k 0 -1") == .array(elements.map(Reply.bulk)))
    }

    @Test(arguments: [
        (ValueKind.list, #" [ "\u00e9\uD83D\ude00\/\b\f" ] "#, "LINDEX k 0", "$9|é😀/\u{8}\u{c}"),
        (.hash, #"{"a": "1", "b": "2", "\u0061": "3"}"#, "HGET k a", "$1|3"),
        (.hash, #"{"a": "1", "b": "2", "a": "3"}"#, "HVALS k", "*2|$1|3|$1|2"),
        (.set, #"["10", "9", "10"]"#, "SMEMBERS k", "*2|$1|9|$2|10"),
        (.sortedSet, #"{"c": 2E0, "b": 2.0, "a": 30e-1}"#, "ZRANGE k 0 -1", "*3|$1|b|$1|c|$1|a"),
        (.list, "[]", "LINDEX k 0", "$-1"),
        (.set, "[]", "SRANDMEMBER k -2", "*0"),
    ])
    func `any spelling and order of the JSON is read`(kind: ValueKind, json: String, command: String, reply: String) {
        var key = TestKey(json, as: kind.contentType + "; charset=utf-8")
        #expect(key.run(command).text() == reply)
    }

    @Test(arguments: [
        ("", 0), ("{}", 0), ("[1]", 1), (#"["a",]"#, 5), (#"["a"]]"#, 5), (#"["a\"#, 4), (#"["\x"]"#, 2),
        (#"["\ud800"]"#, 2), (#"["\u12"]"#, 2), (#"["base64url:Q"]"#, 2),
    ])
    func `other bytes give an error that names the place, and stay`(json: String, offset: Int) {
        var key = TestKey(json, as: ValueKind.list.contentType)
        #expect(key.run("RPUSH k a").text().contains("is not the JSON of one, at byte \(offset):"))
        #expect(key.run("DEL k") == .integer(1))
    }

    @Test(arguments: [#"{"a":"nan"}"#, #"{"a":1e}"#, #"{"a":}"#, #"{"a":"1\u0000x"}"#])
    func `a score has to be a number`(json: String) {
        var key = TestKey(json, as: ValueKind.sortedSet.contentType)
        #expect(key.run("ZCARD k").isError)
    }

    @Test func `a damaged collection gives an error, or is one that can be stored again`() {
        let json = ByteBuffer(string: #"{"a\n\ud83d\ude00":-1.5,"base64url:__4":"inf"}"#)
        for bytes in json.damaged(with: Array("\"\\,:}u0 ".utf8) + [0, 0xff]) {
            var key = TestKey("", as: ValueKind.sortedSet.contentType)
            key.value?.bytes = bytes
            guard case .integer(let count) = key.run("ZCARD k") else { continue }
            key.run("ZADD k 1 new")
            #expect(key.run("ZCARD k") == .integer(count + 1), "\(bytes)")
        }
    }

    @Test func `a kind of a later release is neither a string nor a collection`() {
        var key = TestKey("{}", as: "application/vnd.toystore.redis-hash.v2+json")
        let wrongType = Reply.error(CommandError.wrongType.text)
        #expect(["TYPE k", "GET k", "HSET k a b"].map { key.run($0) } == [.status("unknown"), wrongType, wrongType])
    }

    @Test func `a change of a string keeps its media type, and a new value does not`() {
        var key = TestKey("1", as: "text/plain")
        for command in ["INCR k", "APPEND k 0", "SETBIT k 7 1", "EXPIRE k 5"] { key.run(command) }
        #expect(key.value == .init(ByteBuffer(string: "30"), contentType: "text/plain", expiry: TestKey.wall + 5000))
        key.run("SET k 1 KEEPTTL")
        #expect(key.value?.contentType == "")
    }
}
