import AccessControl
import ClusterSecrets
import Glibc
import Logging
import NIOCore
import NodeControl
import NodeGate
import NodeSecurity
import Ring
import StateMachines
import Storage

/// Prepares the security of a node, before it opens a port.
struct SecurityStart {
    /// The most connections without a login.
    private static var strangerLimit: Int { max(16, min(2048, DescriptorLimit.current / 4)) }

    let configuration: ServerConfiguration
    /// The address that the node listens on.
    let bindHost: String
    let logger: Logger

    /// Returns the guard of a node with a secret, or `nil` for one without.
    func run(in directory: DataDirectory, with contents: DirectoryContents) throws(StartFailure) -> NodeGuard? {
        let paths = try configuration.credentialPaths()
        let file = AccessFile(in: directory.path, on: directory.fileSystem)
        let isMember = contents.isOfMember
        let old = try directory.using { () throws(StorageFailure) in isMember ? try file.read() : nil }
        switch (StoredAccess.start(from: old, isMember: isMember, hasSecret: paths != nil), paths) {
        case (.guarded(var stored), let paths?):
            // With other members, this would cut off those that have no secret yet, and could not be undone.
            if case .member(_, isAlone: true) = contents, !configuration.keepsPlaintext {
                stored.ledger = stored.ledger.merging(AccessLedger(plaintext: .forbidden))
            }
            let nodeGuard: NodeGuard
            do {
                nodeGuard = try NodeGuard(
                    paths, names: names, oldest: configuration.oldestTLSVersion, stored: stored, in: file,
                    keepsPlaintext: configuration.keepsPlaintext, strangerLimit: Self.strangerLimit, logger: logger)
            } catch {
                throw .configuration("\(error)")
            }
            if stored != old { try directory.using { () throws(StorageFailure) in try file.replace(with: stored) } }
            return nodeGuard
        case (.open, _):
            if !isMember { try directory.using(file.remove) }
            return nil
        default:
            throw .configuration(
                "the cluster of \(directory.path) requires TLS, so this node needs --secret-file. If the secret is lost, "
                    + "create one with toystore secret FILE, and restart all nodes with it")
        }
    }

    /// The addresses and host names at which clients may reach the node.
    private var names: [String] {
        var hostName = [UInt8](repeating: 0, count: 256)
        gethostname(&hostName, hostName.count - 1)
        let isEverywhere = bindHost.allSatisfy { "0.:".contains($0) }
        let devices = isEverywhere ? (try? System.enumerateDevices()) ?? [] : []
        let all =
            [configuration.reachableHost] + (isEverywhere ? [] : [configuration.host, bindHost])
            + configuration.certificateNames + devices.compactMap { $0.address?.ipAddress }
            + [String(decoding: hostName.prefix { $0 != 0 }, as: UTF8.self), "localhost", "127.0.0.1", "::1"]
        return all.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }
}

extension DirectoryContents {
    var isOfMember: Bool { if case .member = self { true } else { false } }
}

extension [Member] {
    /// The members among which the ledger is kept. Before there is a ring, a node counts only itself.
    func secured(with own: Member?) -> [SecuredMember] {
        (isEmpty ? [own].compactMap(\.self) : self).map {
            SecuredMember(id: $0.id, name: $0.name, endpoint: $0.endpoint)
        }
    }
}

extension ServerConfiguration {
    /// Returns the policy of the node's gate.
    func policy(guardedBy security: NodeGuard?) -> Gate.Policy? {
        guard let security else { return policy }
        return { [policy] in security.refusal(of: $0, in: $1) ?? policy?($0, $1) }
    }

    /// Returns the files of a node with a secret, or `nil` for one without. Throws if they do not go together.
    fileprivate func credentialPaths() throws(StartFailure) -> CredentialPaths? {
        if let flaw = flawOfCertificateFiles { throw .configuration(flaw) }
        guard let secretFile else { return nil }
        guard let certificateFile, let certificateKeyFile else { return CredentialPaths(secret: secretFile) }
        return CredentialPaths(secret: secretFile, own: (certificateFile, certificateKeyFile, certificateAuthorityFile))
    }

    /// Why the files of the operator's own certificate cannot be used as they are given, if they cannot.
    package var flawOfCertificateFiles: String? {
        guard [certificateFile, certificateKeyFile, certificateAuthorityFile].contains(where: { $0 != nil }) else {
            return nil
        }
        guard secretFile != nil else {
            return "a certificate of your own needs --secret-file too, because members and tokens depend on the secret"
        }
        return certificateFile == nil || certificateKeyFile == nil
            ? "a certificate of your own needs both --tls-cert and --tls-key" : nil
    }
}
