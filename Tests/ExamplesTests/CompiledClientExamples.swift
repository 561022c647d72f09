import ClusterClient

/// The examples of the client that are only compiled, because they name files and hosts, or just print.
private enum CompiledClientExamples {
    static func secure(token: String) throws -> ToystoreClient {
        // example: secure-client
        var configuration = ClientConfiguration()
        configuration.tls = try .trusting(file: "ca.pem")
        configuration.credential = ByteBuffer(string: token)
        let client = try ToystoreClient(addresses: ["10.0.0.1"], configuration: configuration)
        // end
        return client
    }

    static func keys(of client: ToystoreClient) async throws {
        // example: keys
        for try await key in client.keys(prefix: "cart/") {
            print(String(buffer: key))
        }
        // end
    }

    static func changes(of client: ToystoreClient, after savedCursor: inout ChangeCursor?) async throws {
        // example: changes
        for try await change in client.changes(prefix: "cart/", after: savedCursor) {
            print(String(buffer: change.key), change.read.latest?.text ?? "deleted")
            savedCursor = change.cursor
        }
        // end
    }
}
