import Coordinator
import FoundationEssentials
import Glibc
import ProcessOutput
import StateMachines
import Testing

@testable import CommandSupport
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct WrongCallTests {
    /// Wrong calls, each with a part of its message.
    static let calls: [([String], String)] = [
        (["gte", "k"], "there is no command “gte”. Did you mean get?"),
        (["frobnicate"], "There are get, put, delete,"),
        (["set", "k", "v"], "Use toystore put KEY VALUE."),
        (["DEL", "k"], "Use toystore delete KEY."),
        (["ls"], "Use toystore keys."),
        (["GET", "k"], "Did you mean get?"),
        (["statuss"], "Did you mean status?"),
        (["rep"], "Did you mean replace or repair or reap?"),
        (["serve"], "toystore-node"),
        (["get", "k", "--table", "users"], "get takes no --table. For items, use aws dynamodb"),
        (["put", "k", "v", "--atomic-db=1"], "Use redis-cli at the atomic port"),
        (["keys", "--atomic-db", "16"], "give 0 to 15"),
        (["export", "/"], "is a directory"),
        (["export", "/dev/full", "--resume"], "--resume needs a file"),
        (["export", "-", "--table", "one", "--table=two"], "--table takes one value, but has “one” and “two”"),
        (["import", "f", "--atomic-db", "1", "--atomic-db", "2"], "--atomic-db takes one value"),
        (["keys", "--prefix", "\u{E9}", "--prefix", "e\u{301}"], "--prefix takes one value"),
        (["backup", "", "--member", "a", "--member", "b"], "--member takes one value"),
        (["token", "create", "t", "--read", "", "--redis-db", "1", "--redis-db", "2"], "--redis-db takes one value"),
        (["ca", "--secret-file", "a", "--secret-file", "b"], "--secret-file takes one value"),
        (["wait", "--members", "0"], "at least 1"),
        (["help", "gte"], "there is no command “gte”"),
        (["put", "k", "-5"], "toystore put … -- -5"),
        (["incr", "k"], "Use toystore increment KEY AMOUNT."),
        (["increment", "k", "1.5"], "“1.5” is not an amount"),
        (["increment", "k", "1", "2"], "“1 2” is not an amount"),
        (["increment", "k", "9223372036854775808"], "is not an amount"),
        (["increment", "k", "--tll", "5s"], "has no option “--tll”"),
        (["delete", "--prefix", "k", "--yes", "--atomic"], "needs a key"),
        (["get", "-x"], "toystore get … -- -x"),
        (["put", "k", "v", "--context", "garbage"], "“garbage” is not a context"),
        (["put", "k", "v", "--context", ""], "“” is not a context"),
        (["delete", "k", "--context", "AAAA"], "“AAAA” is not a context"),
        (["--context", "garbage"], "Unknown option '--context'"),
        (["get", "k", "--context", "garbage"], "Unknown option '--context'"),
        (["get", "k", "--timeout", "5"], "“5” has no unit: give 5s for seconds, or 5ms"),
        (["put", "k", "v", "--ttl", "5"], "“5” has no unit: give 5s for seconds, or 5ms"),
        (["wait", "--at-most", "soon"], "“soon” is not a time to wait"),
        (["get", "k", "--timeout", "2m"], "give 1ms to 1m"),
        (["get", "k", "--node", "http://127.0.0.1:7401"], "is a URL"),
        (["get", "k", "--node", "127.0.0.1,h:x"], "“h:x” is not the address"),
        (["get", "k", "--node", ""], "“” is not the address"),
        (["restore", "/dev/null"], "use toystore import"),
        (["import", "/"], "use toystore restore"),
    ]

    @Test(arguments: calls)
    func `the message about a wrong call says what to do`(_ arguments: [String], _ words: String) async {
        let output = await toystoreProgram(arguments, environment: ["TOYSTORE_NODE": "127.0.0.1:1"])
        #expect(output.status == .usage && output.text.isEmpty)
        #expect(output.complaint.contains(words), "\(output.complaint)")
    }

    @Test(arguments: [
        "keys --prefix a --prefix=a --timeout 1s --timeout 2s --r 1 --r 2 --json --strict --json",
        "plan --leave a --leave b", "put -- --file=a --file=b",
    ])
    func `an option may repeat its value, override a setting, or collect values`(call: String) async throws {
        let arguments = call.split(separator: " ").map(String.init)
        try await StoringNode.run { node in
            let output = await toystoreProgram(arguments, environment: ["TOYSTORE_NODE": node.address])
            #expect(output.status != .usage, "\(output.complaint)")
        }
    }

    @Test func `a value that begins with a dash is accepted after two dashes`() async throws {
        try await StoringNode.run { node in
            #expect(await node.toystore("put", "k", "--", "-5").status == .success)
            #expect(await node.toystore("get", "k").text == "-5")
            #expect(await node.toystore("put", "k", "--", "--table").status == .success)
        }
    }

    @Test func `with --json a failure is printed as JSON`() async throws {
        struct Report: Decodable {
            let failure: String
            let exitStatus: Int32
        }
        for (arguments, status) in [
            (["status", "--node", "127.0.0.1:1", "--json"], ExitStatus.cannotServe), (["get", "--json"], .usage),
        ] {
            let output = await toystoreProgram(arguments)
            #expect(output.status == status && output.text.isEmpty)
            let report = try JSONDecoder().decode(Report.self, from: Data(output.complaint.utf8))
            #expect(report.exitStatus == status.rawValue && !report.failure.isEmpty)
        }
    }

    @Test func `missing members are reported by name and id`() async throws {
        let ann = MissingMember(id: NodeID(high: 1, low: 1), name: "ann")
        try await StoringNode.run { node in
            node.refuse(with: .unavailable(required: 2, available: 1, missing: [ann], outcome: .notApplied))
            let complaint = await node.toystore("get", "k").complaint
            #expect(complaint.contains("ann (\(ann.id))"), "\(complaint)")
        }
    }

    @Test(arguments: [EBADF, ENOSPC, EPIPE])
    func `lost output is a failure, and a reader that stops early is not reported`(_ code: Int32)
        async throws
    {
        try await StoringNode.run(json: "{}") { node in
            for arguments in [
                ["put", "k", "v", "--json"], ["get", "k"], ["get", "k", "--all"], ["delete", "k", "--json"],
                ["status", "--json"], ["ring", "--json"], ["locate", "k", "--json"], ["--help"], ["--version"],
            ] {
                let output = await toystoreProgram(
                    arguments, environment: ["TOYSTORE_NODE": node.address], outputFailure: OutputFailure(code: code))
                #expect(output.status == (code == EPIPE ? .readerEnded : .notWritten), "\(arguments)")
                #expect(output.complaint.isEmpty == (code == EPIPE), "\(arguments)")
            }
        }
    }
}
