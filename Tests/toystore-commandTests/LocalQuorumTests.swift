import Coordinator
import RPCFraming
import Testing

@testable import CommandSupport
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct LocalQuorumTests {
    /// Returns R of each read and W of each write that a node with `--read local --write local` gets from a command.
    private func quorums(of arguments: [String]) async throws -> [String] {
        var quorums: [String] = []
        // Without a prefix, an export would also ask for the tables, which this node cannot name.
        let prefix = arguments.first == "export" ? ["--prefix", ""] : []
        try await StoringNode.run(answering: { _ in "{}" }, features: [.localQuorums, .readsLocally, .writesLocally]) {
            node in
            node.write("x", at: "a", seconds: 1)
            node.list { _ in ["a"] }
            let output = await toystoreProgram(arguments + prefix, environment: ["TOYSTORE_NODE": node.address])
            #expect(output.status == .success, "\(output.complaint)")
            quorums = node.requests.map {
                switch $0 {
                case .get(let get): "R \(get.options.read?.description ?? "default")"
                case .put(let put): "W \(put.options.write?.description ?? "default")"
                case .atomic: "atomic"
                }
            }
        }
        return quorums
    }

    @Test(arguments: [
        ("get a", ["R default"]), ("get a --r local", ["R local"]), ("put a b", ["W default"]),
        ("put a b --w local", ["W local"]), ("export -", ["R quorum"]), ("export - --r local", ["R local"]),
        ("delete --prefix a --yes", ["R quorum", "W quorum"]),
        ("delete --prefix a --yes --w local", ["R local", "W local"]),
    ])
    func `a command for many keys is local only if it says so`(command: String, expected: [String]) async throws {
        #expect(try await quorums(of: command.split(separator: " ").map(String.init)) == expected)
    }

    @Test func `only R and W can be local`() async throws {
        try await StoringNode.run { node in
            let output = await node.toystore("get", "a", "--pr", "local")
            #expect(output.status == .usage && output.complaint.contains("only --r and --w can be local"))
        }
    }
}
