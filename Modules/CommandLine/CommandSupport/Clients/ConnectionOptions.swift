import ArgumentParser
import Causality
import ClusterClient
import Coordinator
import NIOConcurrencyHelpers
import RPC
import StateMachines

/// Which nodes to contact, and how to print the result.
package struct ConnectionOptions: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp("A node of the cluster; may be repeated.", valueName: "host[:port]"))
    package var node: [String] = []

    @Option(
        help: ArgumentHelp(
            "How long to wait for each answer: 500ms, 1m. (default: 5s; 30s for a backup or a restore)",
            valueName: "duration"),
        transform: Parse.timeout)
    package var timeout: Duration?

    @Flag(help: "Print the result as JSON.")
    package var json = false

    @Option(help: ArgumentHelp("Act as the administrator, with the cluster's secret.", valueName: "file"))
    var secretFile: String?
    @Option(help: ArgumentHelp("Log in with the token in this file.", valueName: "file"))
    var tokenFile: String?
    @Option(name: .customLong("tls-ca"), help: ArgumentHelp("With a token: the CA of the nodes.", valueName: "file"))
    var authorityFile: String?

    package init() {}

    /// Runs `body` with a client of the cluster. `purpose` completes the error message “cannot …”. If `writes` is set
    /// and certainly nothing was written, the message says so. `unanswered` is what to do if a request was sent and not
    /// answered, if that is not about a key. `verdict` returns the exit status and the advice of a failure.
    ///
    /// A node's `--read local` and `--write local` apply only with `acceptsLocalDefaults`. Otherwise an export or a
    /// restore would see one site, and look complete.
    package func withClient<Result>(
        on console: Console, to purpose: String, writes: Bool = false, unanswered: String? = nil,
        acceptsLocalDefaults: Bool = false,
        verdict: (ClientFailure) -> ClientFailure.Verdict = { $0.verdict },
        _ body: (ToystoreClient) async throws(ClientFailure) -> Result
    ) async throws(CommandFailure) -> Result {
        let nodes = try endpoints(on: console)
        let login = try login(on: console)
        do throws(ClientFailure) {
            var configuration = ClientConfiguration()
            (configuration.tls, configuration.credential) = (login.tls, login.token)
            configuration.timeout = timeout ?? configuration.timeout
            configuration.overridesLocalDefaults = !acceptsLocalDefaults
            let client = try ToystoreClient(nodes: nodes, configuration: configuration)
            let result: Swift.Result<Result, ClientFailure>
            do throws(ClientFailure) {
                result = .success(try await body(client))
            } catch {
                result = .failure(error)
            }
            await client.close()
            return try result.get()
        } catch {
            let effect = writes && error.outcome == .notApplied ? " Nothing was written." : ""
            var (status, advice) = verdict(error)
            if case .noAnswer = error, let unanswered { advice = unanswered }
            throw CommandFailure(status, "cannot \(purpose): \(error).\(effect) \(advice)")
        }
    }

    /// Returns how to log in. The files are read only once for a command, since they may be pipes.
    package func login(on console: Console) throws(CommandFailure) -> ClientLogin {
        if let known = console.login.withLockedValue(\.self) { return known }
        do throws(ClientFailure) {
            let login = try ClientLogin(
                secretFile: secretFile, tokenFile: tokenFile, authorityFile: authorityFile,
                environment: console.environment)
            console.login.withLockedValue { $0 = login }
            return login
        } catch {
            throw CommandFailure(.usage, "\(error).")
        }
    }

    /// Returns whether the options stand for more than one node, as a list does, or a name of several machines.
    package func namesSeveralNodes(on console: Console) async throws(CommandFailure) -> Bool {
        let hosts: [Endpoint] = try endpoints(on: console)
        guard hosts.count == 1 else { return true }
        let limit: Duration = timeout ?? ClientConfiguration().timeout
        return await NameLookups.shared.endpoints(ofEach: hosts, within: limit)[0].oneForEachMachine.count > 1
    }

    /// Returns the nodes to contact, in the order in which they are tried.
    package func endpoints(on console: Console) throws(CommandFailure) -> [Endpoint] {
        let named = node.isEmpty ? console.environment["TOYSTORE_NODE"].map(Self.list) ?? [] : node.flatMap(Self.list)
        var endpoints: [Endpoint] = []
        // An empty --node is an error, so that an unset variable in a script does not stand for this host.
        for text in !named.isEmpty ? named : node.isEmpty ? [Endpoint.standardHost] : node {
            guard !text.contains("://") else {
                throw CommandFailure(
                    .usage,
                    "“\(text)” is a URL. Give HOST or HOST:PORT with the node's base port (\(Endpoint.standardPort) unless it was configured), not the HTTP port."
                )
            }
            guard let endpoint = Endpoint(text) else {
                throw CommandFailure(
                    .usage,
                    "“\(text)” is not the address of a node. Give HOST, HOST:PORT or [IPv6]:PORT with --node or in TOYSTORE_NODE."
                )
            }
            endpoints.append(endpoint)
        }
        return endpoints
    }

    /// Splits a list of nodes at commas and blanks.
    private static func list(_ text: String) -> [String] {
        text.split { $0 == "," || $0.isWhitespace }.map(String.init)
    }
}
