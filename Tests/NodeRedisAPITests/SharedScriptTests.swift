import Testing

@testable import NodeRedisAPI

@Suite struct SharedScriptTests {
    private let first: TestConnection
    private let second: TestConnection
    private let digest: String

    init() throws {
        first = try TestConnection()
        second = try TestConnection(to: first.node)
        digest = String(first.send(#"SCRIPT LOAD "return redis.call('incr', KEYS[1])""#).dropLast().suffix(40))
    }

    @Test func `a node asks for, and keeps, a script that was loaded at another, and later commands wait`() {
        #expect(second.send("EVALSHA \(digest.uppercased()) 1 a", "GET a", "EVALSHA \(digest) 1 a") == ":1|$1|1|:2|")
        #expect(second.api.scripts.count == 1)
    }

    @Test func `a transaction finds such a script`() {
        #expect(second.send("MULTI", "EVALSHA \(digest) 1 a", "GET a", "EXEC") == "+OK|+QUEUED|+QUEUED|*2|:1|$1|1|")
    }

    @Test func `SCRIPT EXISTS and SCRIPT FLUSH are about all nodes`() {
        #expect(second.send("SCRIPT EXISTS \(String(repeating: "0", count: 40)) frob \(digest)") == "*3|:0|:0|:1|")
        #expect(first.send("SCRIPT FLUSH") == "+OK|")
        #expect(second.send("EVALSHA \(digest) 1 a").hasPrefix("-NOSCRIPT"))
    }
}
