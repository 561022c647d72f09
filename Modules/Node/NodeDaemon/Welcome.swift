import NodeRuntime
import NodeSettings
import StateMachines

/// What a person at a terminal can do next with a node that serves.
struct Welcome {
    let configuration: DaemonConfiguration
    /// Where clients and other nodes reach this one.
    let endpoint: Endpoint
    let members: Int

    var text: String {
        let server = configuration.server
        let httpPort = server.httpPort(withPort: endpoint.port)
        let isSecure = server.secretFile != nil
        var rows: [(label: String, text: String)] = []
        if httpPort != 0 {
            let base = "\(isSecure ? "https" : "http")://\(Endpoint(host: endpoint.host, port: httpPort))"
            rows.append(("The dashboard", "\(base)/"))
            if !isSecure {
                rows.append(("Store a value", "curl -X PUT --data hello '\(base)/v1/kv/greeting'"))
            }
        }
        if members == 1, endpoint.port + 15 <= Endpoint.portLimit {
            var words = ["toystore-node", "--port", "\(endpoint.port + 10)", "--seed", "\(endpoint)"]
            let usual = DaemonConfiguration().server
            if endpoint.host != usual.host { words += ["--host", endpoint.host] }
            if server.cluster != usual.cluster { words += ["--cluster", server.cluster] }
            if let file = server.secretFile { words += ["--secret-file", file] }
            if server.isInsecure { words.append("--insecure") }
            rows.append(("Add a node", words.map(Self.quoted).joined(separator: " ")))
        }
        if configuration.atomicRedisEndpoint == nil, endpoint.port + 3 <= Endpoint.portLimit {
            rows.append(("For job queues", "start the nodes with --redis-atomic-port, here \(endpoint.port + 3)"))
        }
        rows.append(("Stop", "Ctrl-C"))
        let lines = rows.map { "  \($0.label):\(String(repeating: " ", count: 16 - $0.label.count))\($0.text)\n" }
        return "\n\(lines.joined())\n"
    }

    /// Returns a word that a shell leaves as it is.
    private static func quoted(_ word: String) -> String {
        let isPlain = word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./:".contains($0)) }
        return isPlain ? word : "'\(word.map { $0 == "'" ? "'\\''" : String($0) }.joined())'"
    }
}
