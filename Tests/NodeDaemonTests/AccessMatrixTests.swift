#if TLS
import AccessControl
import ClusterClient
import ClusterMessages
import ClusterSecrets
import DynamoProtocol
import FoundationEssentials
import NIOCore
import NodeControl
import NodeGate
import NodeRuntime
import RPC
import RPCFraming
import StateMachines
import Testing

@testable import Toystore

/// Every visit at every port, in every role.
@Suite(.timeLimit(.minutes(5))) struct AccessMatrixTests {
    enum Role: String, CaseIterable {
        case plaintext, withoutToken, unknownToken, revokedToken, expiredToken
        /// A token without a prefix.
        case monitor
        case reader, writer
        /// A token that reads and writes what begins with “k”.
        case owner
        /// A token that reads and writes what begins with “kk” or “z”.
        case neighbour
        /// Tokens for the tables whose names begin with “k”.
        case tableReader, tableWriter, tableOwner
        /// Tokens for database 0 of the atomic Redis port.
        case databaseReader, databaseOwner
        case administrator

        var isLoggedIn: Bool {
            ![.plaintext, .withoutToken, .unknownToken, .revokedToken, .expiredToken].contains(self)
        }

        /// The rules, apart from the node's. A new kind of operation does not compile without one.
        func allows(_ operation: ClientOperation) -> Bool {
            if case .tables(let accesses) = operation.keys, self != .administrator {
                return accesses.allSatisfy { (access: DynamoCall.Access) -> Bool in
                    guard access.table == "kept" else { return false }
                    if self == .tableReader { return !access.writes }
                    return self == .tableWriter ? !access.reads : self == .tableOwner
                }
            }
            if case .atomicChannels = operation.keys, self != .administrator {
                return self == .databaseOwner || self == .databaseReader && operation.kind == .subscribe
            }
            if case .atomicDatabase(let number) = operation.keys, self != .administrator {
                guard number != 1, ![.backup, .restore].contains(operation.kind) else { return false }
                return self == .databaseOwner || self == .databaseReader && [.get, .subscribe].contains(operation.kind)
            }
            let isOwn =
                self == .owner
                && [.key(ByteBuffer(string: "k")), .prefix(ByteBuffer(string: "k"))].contains(operation.keys)
            return switch operation.kind {
            case .readiness: true
            case _ where self == .administrator: true
            case .status, .ring, .metrics: isLoggedIn
            case .get, .list, .watch, .subscribe, .locate, .explain: isOwn || self == .reader
            case .put, .delete, .publish: isOwn || self == .writer && !operation.alsoReads
            case .events, .plan, .commit, .stop, .repairStatus, .repairAction, .quarantineListing, .quarantineAction,
                .backup, .restore, .connections, .security:
                false
            }
        }

        func logIn(at node: SecureNode) async throws -> ServedNode {
            switch self {
            case .plaintext: return node.served
            case .withoutToken: return node.using(nil)
            case .unknownToken: return node.using(TokenText.random())
            case .revokedToken:
                let client = try await node.token(rawValue, admin: true)
                #expect(try await client.redis("GET k").hasPrefix("+OK"))
                #expect(try await node.administrator.send(.revoke(name: rawValue)).outcome == .done)
                return client
            case .expiredToken: return try await node.token(rawValue, admin: true, expires: 1)
            case .monitor: return try await node.token(rawValue)
            case .reader: return try await node.token(rawValue, read: [""])
            case .writer: return try await node.token(rawValue, write: [""])
            case .owner: return try await node.token(rawValue, read: ["z", "k"], write: ["z", "k"])
            case .neighbour: return try await node.token(rawValue, read: ["kk", "z"], write: ["kk", "z"])
            case .tableReader, .tableWriter, .tableOwner:
                var grants = Grants()
                if self != .tableWriter { grants.readTables = ["k"] }
                if self != .tableReader { grants.writeTables = ["k"] }
                return try await node.token(rawValue, with: grants)
            case .databaseReader, .databaseOwner:
                let scope = [try #require(KeyScope(atomicDatabase: 0)).stored]
                return try await node.token(
                    rawValue, with: Grants(read: scope, write: self == .databaseOwner ? scope : []))
            case .administrator: return try await node.token(rawValue, admin: true)
            }
        }
    }

    private static let value = "confidential"

    private static func isRefusal(_ answer: String) -> Bool {
        let marks = [
            "HTTP/1.1 401 ", "HTTP/1.1 403 ", #""status":403"#, "-NOAUTH ", "-NOPERM ", "denied: ", "requires TLS",
            "#AccessDenied", "#UnrecognizedClient", "#MissingAuthenticationToken", "#ExpiredToken",
        ]
        // The description of the API quotes refusals.
        return marks.contains { answer.contains($0) } && !answer.contains(#""openapi":"#)
    }

    @Test(arguments: Role.allCases)
    func `a role is served exactly what its grants allow`(role: Role) async throws {
        try await SecureNode.run { node in
            let client = try await role.logIn(at: node)
            for visit in Visit.all where visit.interface != .embedded {
                try await client.embedded.put(Self.value, for: "k")
                let answer: String
                do {
                    answer = try await visit.run(client)
                } catch {
                    answer = "\(error)"
                }
                let isOpen =
                    ["GET /healthz", "GET /readyz"].contains(visit.name) || visit.name == "GET /" && role != .plaintext
                let isAllowed =
                    isOpen
                    || role.isLoggedIn && !visit.name.contains("peer") && visit.operations.allSatisfy(role.allows)
                let comment: Comment = "\(visit.interface) \(visit.name): \(answer.prefix(400))"
                #expect(Self.isRefusal(answer) == !isAllowed, comment)
                if !role.allows(Visit.operation(.get)) { #expect(!answer.contains(Self.value), comment) }
                if !role.allows(Visit.operation(.put)) {
                    #expect(try await client.embedded.get("k").values.map(\.text) == [Self.value], comment)
                }
            }
        }
    }

    /// The commands come from the node, and each is tried with the key in every place.
    @Test(arguments: [Role.neighbour, .reader, .writer])
    func `no command of Redis reads or changes a key beyond the grants`(role: Role) async throws {
        let shapes = [
            "", "k", "*", "k 1", "k 1 1", "k 0 -1", "k 1 GET", "z k", "k z", "z 1 k 1", "USAGE k", "0", "0 MATCH k*",
            #""return redis.call('GET', KEYS[1])" 1 k"#, #""return redis.call('GET', 'k')" 1 z"#,
            #""return redis.call('SET', 'k', 1)" 1 z"#, #""return redis.call('GET', 'k')" 0"#,
        ]
        try await SecureNode.run { node in
            let client = try await role.logIn(at: node)
            let names = try await client.redis("COMMAND LIST").split(separator: "\r\n").filter {
                $0.first?.isLetter == true
            }
            #expect(names.count > 100)
            for name in names where !["quit", "reset", "auth", "hello", "select", "multi"].contains(name) {
                try await client.embedded.put(Self.value, for: "k")
                let commands = shapes.flatMap { ["\(name) \($0)", "MULTI", "\(name) \($0)", "EXEC"] }
                let answer = try await client.redis(commands.joined(separator: "\r\n"))
                if role != .reader { #expect(!answer.contains(Self.value), "\(name)") }
                if role != .writer {
                    #expect(try await client.embedded.get("k").values.map(\.text) == [Self.value], "\(name)")
                }
                if role != .reader, ["keys", "scan", "randomkey"].contains(name) {
                    #expect(!answer.contains("$1\r\nk\r\n"), "\(name)")
                }
            }
        }
    }

    @Test func `a command with several keys is not carried out in part`() async throws {
        try await SecureNode.run { node in
            let client = try await Role.neighbour.logIn(at: node)
            #expect(
                try await client.redis("SET z 1\r\nDEL z k\r\nEXISTS z").hasSuffix(
                    "may not write this key\r\n:1\r\n+OK\r\n"))
        }
    }

    @Test func `a grant is for the stored key, so it does not cover another database`() async throws {
        try await SecureNode.run { node in
            let answer = try await Role.owner.logIn(at: node).redis("SELECT 1\r\nSET k 1\r\nGET k")
            #expect(answer.ranges(of: "-NOPERM").count == 2, "\(answer)")
        }
    }

    @Test func `a token of database 0 does not see the channels of another database's token`() async throws {
        try await SecureNode.run { node in
            let scope = try #require(KeyScope(names: ByteBuffer(), inDatabase: 0))
            let zero = try await node.token("zero", read: [String(buffer: scope.stored)])
            let admin = try await Role.administrator.logIn(at: node)
            let commands = [
                "HELLO 3", #"SUBSCRIBE "\xffdb1/theirs" ours"#, "AUTH \(zero.token ?? "")", "PUBSUB CHANNELS",
                "PSUBSCRIBE *",
            ]
            let answer = try await admin.redis(commands.joined(separator: "\r\n"))
            #expect(answer.contains("+OK\r\n*1\r\n$4\r\nours\r\n") && answer.contains("psubscribe"), "\(answer)")
        }
    }

    @Test(arguments: [("", "\n"), ("", "\r\n"), ("\u{FEFF}", " \n")])
    func `a token is accepted as it is in its file, at every interface`(before: String, after: String) async throws {
        try await SecureNode.run { node in
            let token = before + (try await Role.owner.logIn(at: node).token ?? "") + after
            let stranger = node.using(nil)
            let login = "*2\r\n$4\r\nAUTH\r\n$\(token.utf8.count)\r\n\(token)"
            #expect(try await stranger.redis(login) == "+OK\r\n+OK\r\n")
            let basic = "Authorization: Basic \(Data(":\(token)".utf8).base64EncodedString())\r\n"
            #expect(try await stranger.http("GET /v1/cluster", fields: basic).hasPrefix("HTTP/1.1 200 "))
            let frame = try await node.using(token).rpc(.query, ClusterRequest.cluster.encode)
            #expect(!frame.flags.contains(.failure))

            var withoutTLS = ClientConfiguration()
            withoutTLS.credential = ByteBuffer(string: token)
            #expect(throws: ClientFailure.self) {
                try ToystoreClient(nodes: [node.served.embedded.server.endpoint], configuration: withoutTLS)
            }
        }
    }

    @Test func `each command of a pipeline has the login of its place`() async throws {
        try await SecureNode.run { node in
            let (owner, monitor) = (try await Role.owner.logIn(at: node), try await Role.monitor.logIn(at: node))
            let commands = [
                "SET k 1", "SET k 2", "AUTH \(owner.token ?? "")", "GET k", "SET k 3", "AUTH wrong", "GET k",
                "AUTH monitor \(owner.token ?? "")", "HELLO 2 AUTH owner \(owner.token ?? "") X", "RESET", "GET k",
            ]
            let replies = try await monitor.redis(commands.joined(separator: "\r\n")).split(separator: "\r\n")
            #expect(
                replies.map { $0.prefix { $0 != " " } } == [
                    "+OK", "-NOPERM", "-NOPERM", "+OK", "$-1", "+OK", "-WRONGPASS", "-NOAUTH", "-WRONGPASS", "-ERR",
                    "+RESET",
                    "-NOAUTH", "+OK",
                ])
        }
    }

    @Test func `a series of reads ends where the login changes`() async throws {
        try await SecureNode.run { node in
            let owner = try await Role.owner.logIn(at: node)
            let monitor = try await Role.monitor.logIn(at: node)
            // A connection forms series only after some dozens of small values.
            var commands = (0..<64).map { "GET k\($0)" }
            var expected = ["+OK"] + Array(repeating: "$-1", count: 64)
            for number in 0..<40 {
                commands += ["AUTH \(monitor.token ?? "")", "GET km\(number)"]
                commands += ["AUTH \(owner.token ?? "")", "GET ko\(number)"]
                expected += ["+OK", "-NOPERM", "+OK", "$-1"]
            }
            expected.append("+OK")
            let replies = try await owner.redis(commands.joined(separator: "\r\n")).split(separator: "\r\n")
            let codes = replies.map { String($0.prefix { $0 != " " }) }
            #expect(codes == expected)
        }
    }

    @Test func `a connection of HTTP does not keep the token of an earlier request`() async throws {
        try await SecureNode.run { node in
            let token = try #require(try await Role.administrator.logIn(at: node).token)
            let start = "GET /v1/cluster HTTP/1.1\r\nHost: localhost\r\n"
            let answer = try await node.using(nil).exchange(
                "\(start)Authorization: Bearer \(token)\r\n\r\n\(start)Connection: close\r\n\r\n",
                at: node.served.httpPort)
            #expect(answer.hasPrefix("HTTP/1.1 200 ") && answer.contains("HTTP/1.1 401 "))
        }
    }

    @Test func `neither the secret's client nor a token may send what only members send`() async throws {
        try await SecureNode.run { node in
            var withSecret = node.served
            withSecret.tls = node.administrator.configuration.tls
            for client in [withSecret, try await Role.administrator.logIn(at: node)] {
                let refusal = await #expect(throws: RPCFailure.self) {
                    try await client.rpc(.query, asPeer: true) { _ in }
                }
                #expect("\(refusal as Any)".contains("only a node with the secret can be a member"))
                let known = [FrameKind.request, .query, .statistics, .backup, .security, .apply]
                for kind in (16...40).map(FrameKind.init(rawValue:)) where !known.contains(kind) {
                    let frame = try? await client.rpc(kind) { AccessLedger().encode(into: &$0) }
                    #expect(frame?.flags.contains(.failure) != false, "\(kind)")
                }
            }
        }
    }

    @Test func `while plaintext is served, a peer without TLS cannot send tokens`() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "\(UUID())")
        defer { try? FileManager.default.removeItem(at: folder) }
        func onDisk(_ configuration: inout ServerConfiguration) {
            (configuration.engine, configuration.dataDirectory) = (.log, folder.path())
        }
        func keepingPlaintext(_ configuration: inout ServerConfiguration) {
            onDisk(&configuration)
            configuration.keepsPlaintext = true
        }
        try await ServedNode.run(configure: onDisk) { _ in }
        try await SecureNode.run(configure: keepingPlaintext) { node in
            let served = try await node.served.rpc(.statistics, asPeer: true) { StatisticsRequest().encode(into: &$0) }
            #expect(!served.flags.contains(.failure))
            let token = AccessToken(id: AccessTokenID(number: 1), name: "mine", grants: Grants(isAdministrator: true))
            _ = try? await node.served.rpc(.ledger, asPeer: true) { AccessLedger(tokens: [token]).encode(into: &$0) }
            let answer = try await node.administrator.send(.report)
            #expect(answer.ledger == AccessLedger(plaintext: .allowed))
        }
    }

    @Test func `a client with a token routes to the owners, and reports a denial`() async throws {
        try await SecureNode.run(members: 2) { node in
            var configuration = ClientConfiguration()
            configuration.credential = ByteBuffer(string: try await Role.owner.logIn(at: node).token ?? "")
            let nodes = [node.served.embedded.server.endpoint]
            #expect(throws: ClientFailure.self) { try ToystoreClient(nodes: nodes, configuration: configuration) }
            configuration.tls = node.authority
            let client = try ToystoreClient(nodes: nodes, configuration: configuration)
            for number in 0..<20 {
                try await client.put("\(number)", for: "k\(number)")
                #expect(try await client.get("k\(number)").values.map(\.text) == ["\(number)"])
            }
            let outside = await #expect(throws: ClientFailure.self) { try await client.get("a") }
            #expect(outside?.isDenied == true && outside?.outcome == .notApplied)
            #expect(try await node.administrator.send(.revoke(name: "owner")).lagging.isEmpty)
            await #expect(throws: ClientFailure.self) { try await client.get("k1") }
            await client.close()
        }
    }
}
#endif
