import AccessControl
import ClusterMessages
import Coordinator
import FoundationEssentials
import NIOCore
import NodeGate
import NodeRuntime
import RPCFraming
import StateMachines
import Testing

@testable import Toystore

/// Every kind of grant against every key space, in every way to reach a key. `!` stands for the byte 0xFF.
@Suite(.timeLimit(.minutes(5))) struct KeySpaceMatrixTests {
    /// A key of the cluster.
    struct Place: Hashable {
        let database: Int
        let name: String

        var stored: String { (database == 0 ? "" : "!db\(database)/") + name }
        var key: ByteBuffer { bytes(stored) }
        /// What only this key's name has, and its value.
        var mark: String { String(name.suffix(4)) }
    }

    /// The options of `toystore token create`, for reading and writing, and the marks of the keys that they allow.
    struct Grant: Sendable, CustomTestStringConvertible {
        let database: Int?
        let prefix: String
        let allowed: String

        var testDescription: String { "'\(prefix)' in \(database as Any)" }

        func allows(_ place: Place) -> Bool { allowed.contains(place.mark) }
    }

    private static let places: [Place] = [
        Place(database: 0, name: "aQ00a"), Place(database: 0, name: "bQ00b"), Place(database: 0, name: "!db1Q00x"),
        Place(database: 1, name: "aQ01a"), Place(database: 1, name: "bQ01b"),
        Place(database: 10, name: "aQ10a"), Place(database: 10, name: "bQ10b"),
    ]

    static let grants: [Grant] = [
        Grant(database: nil, prefix: "", allowed: "Q00a Q00b Q00x Q01a Q01b Q10a Q10b"),
        Grant(database: nil, prefix: "a", allowed: "Q00a"),
        Grant(database: nil, prefix: "!", allowed: "Q00x Q01a Q01b Q10a Q10b"),
        Grant(database: 0, prefix: "", allowed: "Q00a Q00b Q00x"),
        Grant(database: 0, prefix: "a", allowed: "Q00a"),
        Grant(database: 0, prefix: "!", allowed: "Q00x"),
        Grant(database: 1, prefix: "", allowed: "Q01a Q01b"),
        Grant(database: 1, prefix: "a", allowed: "Q01a"),
        Grant(database: 10, prefix: "", allowed: "Q10a Q10b"),
    ]

    private static func bytes(_ text: String) -> ByteBuffer {
        ByteBuffer(bytes: text.utf8.map { $0 == UInt8(ascii: "!") ? 0xFF : $0 })
    }

    private func url(_ text: String) -> String { text.replacing("!", with: "%FF") }

    private func quoted(_ text: String) -> String { "\"\(text.replacing("!", with: "\\xff"))\"" }

    private func isDenied(_ answer: String) -> Bool { answer.contains("may not") || answer.contains("administrator's") }

    /// Runs a test with a node that has all keys, and judges its clients by a grant.
    private func run(_ grant: Grant, mayWrite: Bool = true, _ body: (ServedNode) async throws -> Void) async throws {
        let names = Self.bytes(grant.prefix)
        let stored = try grant.database.map { try #require(KeyScope(names: names, inDatabase: $0)).stored } ?? names
        let grants = Grants(read: [stored], write: mayWrite ? [stored] : [])
        try await ServedNode.run { configuration in
            configuration.policy = { $1.principal == .program ? nil : $0.lack(in: grants).map(GateRefusal.denied) }
        } _: { node in
            try await fill(node)
            try await body(node)
        }
    }

    private func fill(_ node: ServedNode) async throws {
        for place in Self.places { try await node.embedded.put(ByteBuffer(string: place.mark), for: place.key) }
    }

    private func intactPlaces(at node: ServedNode) async throws -> [Place] {
        var intact: [Place] = []
        for place in Self.places where try await node.embedded.get(place.key).values.map(\.text) == [place.mark] {
            intact.append(place)
        }
        return intact
    }

    private func rpc(_ kind: FrameKind, at node: ServedNode, _ encode: (inout ByteBuffer) -> Void) async throws
        -> String
    {
        String(buffer: try await node.rpc(kind, encode).payload)
    }

    @Test(arguments: grants) func `a key is read exactly if it is granted`(grant: Grant) async throws {
        try await run(grant) { node in
            for place in Self.places {
                let (path, name) = (url(place.stored), quoted(place.name))
                var answers: [String] = [
                    try await rpc(.request, at: node, KeyRequest.get(GetRequest(key: place.key)).encode),
                    try await node.redis("SUBSCRIBE \(quoted(place.stored))"),
                    try await node.redis("PUBSUB NUMSUB \(quoted(place.stored))"),
                ]
                for target in ["kv/\(path)", "kv/\(path)?wait=1ms", "explain/\(path)", "locate/\(path)"] {
                    answers.append(try await node.http("GET /v1/\(target)"))
                }
                for command in [
                    "GET \(name)", "MULTI\r\nGET \(name)\r\nEXEC",
                    #"EVAL "return redis.call('GET', KEYS[1])" 1 \#(name)"#,
                ] {
                    answers.append(try await node.redis("SELECT \(place.database)\r\n\(command)"))
                }
                for answer in answers {
                    #expect(isDenied(answer) == !grant.allows(place), "\(place): \(answer)")
                    #expect(answer.contains(place.mark) == grant.allows(place), "\(place): \(answer)")
                }
            }
        }
    }

    @Test(arguments: grants) func `a key is written exactly if it is granted`(grant: Grant) async throws {
        try await run(grant) { node in
            for place in Self.places {
                let (name, select) = (quoted(place.name), "SELECT \(place.database)\r\n")
                let put = PutRequest(key: place.key, content: .value(ByteBuffer(string: "new"), contentType: ""))
                let ways: [() async throws -> String] = [
                    { try await rpc(.request, at: node, KeyRequest.put(put).encode) },
                    { try await node.http("PUT /v1/kv/\(url(place.stored))", body: "1") },
                    { try await node.redis(select + "SET \(name) new") },
                    { try await node.redis(select + "DEL \(name)") },
                    { try await node.redis(select + #"EVAL "redis.call('SET', KEYS[1], 1)" 1 \#(name)"#) },
                ]
                for way in ways {
                    let answer = try await way()
                    #expect(isDenied(answer) == !grant.allows(place), "\(place): \(answer)")
                    let values = try await node.embedded.get(place.key).values.map(\.text)
                    #expect((values == [place.mark]) == !grant.allows(place), "\(place): \(answer)")
                    try await node.embedded.put(ByteBuffer(string: place.mark), for: place.key)
                }
                #expect(isDenied(try await node.redis("PUBLISH \(quoted(place.stored)) 1")) == !grant.allows(place))
            }
        }
    }

    /// Checks an answer about several keys: it is refused unless all of them are granted, and shows no others.
    private func check(_ answer: String, about places: [Place], _ grant: Grant, showsAll: Bool, _ request: String) {
        let isAllowed = places.allSatisfy(grant.allows)
        let shown = Self.places.filter {
            answer.contains($0.mark) || answer.contains(Data($0.key.readableBytesView).base64EncodedString())
        }
        #expect(isDenied(answer) == !isAllowed, "\(request): \(answer)")
        #expect(isAllowed && showsAll ? shown == places : shown.allSatisfy(grant.allows), "\(request): \(answer)")
    }

    @Test(arguments: grants) func `a listing or a feed needs all keys with its prefix`(grant: Grant) async throws {
        try await run(grant) { node in
            for prefix in ["", "a", "!", "!db1", "!db1/", "!db1/a", "!db10/"] {
                let places = Self.places.filter { $0.stored.hasPrefix(prefix) }
                for target in ["keys?", "keys?order=key&", "keys?order=key&start=%00&end=%FF%FF&", "changes?wait=0s&"] {
                    let request = "GET /v1/\(target)prefix=\(url(prefix))"
                    let answer = try await node.http(request)
                    check(answer, about: places, grant, showsAll: target.hasPrefix("keys"), request)
                }
                let listing = ClusterRequest.list(ListRequest(prefix: Self.bytes(prefix)))
                check(try await rpc(.query, at: node, listing.encode), about: places, grant, showsAll: true, prefix)
            }
            let explanation = try await rpc(.query, at: node, ClusterRequest.explainToken(1).encode)
            check(explanation, about: Self.places, grant, showsAll: false, "explain")
            #expect(isDenied(try await node.http("GET /v1/quarantine")))
        }
    }

    @Test(arguments: grants) func `a scan or a count needs all keys of its pattern in its database`(grant: Grant)
        async throws
    {
        try await run(grant) { node in
            for database in [0, 1, 10] {
                let commands = [
                    ("KEYS *", ""), ("SCAN 0", ""), ("SCAN 0 TYPE string", ""), ("KEYS a*", "a"),
                    ("SCAN 0 MATCH a*", "a"),
                    ("DBSIZE", ""), ("RANDOMKEY", ""),
                ]
                for (command, prefix) in commands {
                    let places = Self.places.filter { $0.database == database && $0.name.hasPrefix(prefix) }
                    let request = "SELECT \(database)\r\n\(command)"
                    let answer = try await node.redis(request)
                    check(answer, about: places, grant, showsAll: command.contains(" "), request)
                    if command == "DBSIZE", !isDenied(answer) { #expect(answer.contains(":\(places.count)\r\n")) }
                }
            }
            // Channels are in database 0.
            for command in ["PSUBSCRIBE *", "PUBSUB CHANNELS"] {
                let places = Self.places.filter { $0.database == 0 }
                check(try await node.redis(command), about: places, grant, showsAll: false, command)
            }
        }
    }

    @Test(arguments: grants) func `a flush deletes all of its keys, or none`(grant: Grant) async throws {
        try await run(grant) { node in
            for database in [0, 1, 10, nil] {
                let answer = try await node.redis(database.map { "SELECT \($0)\r\nFLUSHDB" } ?? "FLUSHALL")
                let doomed = Self.places.filter { $0.database == database ?? $0.database }
                let isAllowed = doomed.allSatisfy(grant.allows)
                #expect(isDenied(answer) == !isAllowed, "\(database as Any): \(answer)")
                #expect(try await intactPlaces(at: node) == Self.places.filter { !isAllowed || !doomed.contains($0) })
                try await fill(node)
            }
        }
    }

    @Test func `a flush needs a grant to write, even if there is nothing to delete`() async throws {
        try await run(Self.grants[0], mayWrite: false) { node in
            let answer = try await node.redis("SELECT 2\r\nFLUSHDB")
            #expect(isDenied(answer))
        }
    }
}
