#if TLS
import AccessControl
import ClusterClient
import ClusterSecrets
import Foundation
import NIOCore
import NodeRuntime
import RPC
import StateMachines
import Testing

@testable import Toystore

/// A served node with a secret, and a client of its administrator.
struct SecureNode {
    /// Sends requests in plaintext.
    let served: ServedNode
    let administrator: ToystoreClient
    /// What a client with a token trusts.
    let authority: ClientTLS

    static func run(
        members: Int = 1, configure: (inout ServerConfiguration) -> Void = { _ in },
        _ body: (SecureNode) async throws -> Void
    ) async throws {
        let (secret, file) = (ClusterSecret(), FileManager.default.temporaryDirectory.appending(path: "\(UUID())"))
        try secret.line.write(to: file, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(at: file) }
        func secure(_ configuration: inout ServerConfiguration) {
            configure(&configuration)
            configuration.secretFile = file.path
        }
        try await ServedNode.run(members: members, configure: secure) { served in
            var configuration = ClientConfiguration()
            configuration.tls = try .administrator(secretFile: file.path)
            let client = try ToystoreClient(nodes: [served.embedded.server.endpoint], configuration: configuration)
            let authority = try ClientTLS.trusting(pem: BuiltInCryptography.get().authority(of: secret))
            do {
                try await body(SecureNode(served: served, administrator: client, authority: authority))
            } catch {
                Issue.record(error)
            }
            await client.close()
        }
    }

    /// Returns the node for requests over TLS, with this token.
    func using(_ token: String?) -> ServedNode {
        var node = served
        (node.tls, node.token) = (authority, token)
        return node
    }

    /// Creates a token, and returns the node for requests with it.
    func token(
        _ name: String, read: [String] = [], write: [String] = [], admin: Bool = false, expires: UInt64 = .max
    ) async throws -> ServedNode {
        let grants = Grants(
            read: read.map(ByteBuffer.init(string:)), write: write.map(ByteBuffer.init(string:)), isAdministrator: admin
        )
        return try await token(name, with: grants, expires: expires)
    }

    func token(_ name: String, with grants: Grants, expires: UInt64 = .max) async throws -> ServedNode {
        let text = TokenText.random()
        let id = try BuiltInCryptography.get().identity(ofToken: ByteBuffer(string: text))
        let answer = try await administrator.send(
            .create(AccessToken(id: id, name: name, grants: grants, expires: expires)))
        try #require(answer.outcome == .done, "\(answer.reason)")
        return using(text)
    }
}
#endif
