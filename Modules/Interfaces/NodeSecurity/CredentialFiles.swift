import ClusterSecrets
import FoundationEssentials
import Logging
import Synchronization

/// The paths of a node's secret file, and of the operator's own certificate.
package struct CredentialPaths: Sendable {
    package var secret: String
    package var own: (chain: String, key: String, authorities: String?)?

    package init(secret: String, own: (chain: String, key: String, authorities: String?)? = nil) {
        self.secret = secret
        self.own = own
    }

    fileprivate func readOwn() throws(SecretFailure) -> OwnCertificate? {
        guard let own else { return nil }
        return try OwnCertificate(readingChain: own.chain, key: own.key, authorities: own.authorities)
    }
}

/// Keeps a node's credentials in step with its files. It compares their contents, and so notices every way to change
/// them, even a swap of symbolic links. A file that cannot be used leaves the last good one in use.
final class CredentialFiles: Sendable {
    private struct State {
        var secrets: [ClusterSecret]
        var own: OwnCertificate?
        var credentials: any NodeCredentials
        var problem: String = ""
        var loggedExpiry: String?
    }

    private let paths: CredentialPaths
    private let names: [String]
    private let oldest: OldestTLSVersion
    private let cryptography: any Cryptography
    private let seed: ClusterSecret
    private let logger: Logger
    private let state: Mutex<State>

    /// Reads the files. Derived certificates get these `names`.
    init(
        _ paths: CredentialPaths, names: [String], oldest: OldestTLSVersion, cryptography: any Cryptography,
        logger: Logger
    )
        throws(SecretFailure)
    {
        (self.paths, self.names, self.cryptography, self.logger) = (paths, names, cryptography, logger)
        (self.oldest, seed) = (oldest, ClusterSecret())
        let file = try SmallFile(reading: paths.secret)
        let (secrets, own) = (try ClusterSecret.all(in: file), try paths.readOwn())
        let credentials = try cryptography.credentials(
            from: secrets, seed: seed, names: names, own: own, oldest: oldest)
        state = Mutex(State(secrets: secrets, own: own, credentials: credentials))
        for file in [file, own?.key].compactMap(\.self) where file.isPublic {
            logger.warning("every user of this host can read \(file.path): change its mode to 600 or 640")
        }
        if let doubt = credentials.doubt { logger.warning("\(doubt)") }
        // The node starts with an expired certificate too, since its peers and administrators do not need it.
        _ = lockouts()
    }

    var credentials: any NodeCredentials { state.withLock { $0.credentials } }

    /// Why a file is not in use; empty if all are.
    var problem: String { state.withLock { $0.problem } }

    /// Returns what locks clients out, or will soon, in a sentence each. It logs an expiry when its sentence changes.
    func lockouts() -> [String] {
        let (validity, problem) = state.withLock { ($0.credentials.validity, $0.problem) }
        let expiry: String? = validity.flatMap {
            CertificateExpiry(start: $0.start, end: $0.end, now: Int64(Date().timeIntervalSince1970))
        }.map { "the certificate in \(paths.own?.chain ?? "") \($0): replace it; the node reads it without a restart" }
        if state.withLock({ exchange(&$0.loggedExpiry, with: expiry) }) != expiry, let expiry {
            logger.warning("\(expiry)")
        }
        let unusable: [String] =
            problem.isEmpty ? [] : ["a changed file cannot be used, and may fail the next start: \(problem)"]
        return (expiry.map { [$0] } ?? []) + unusable
    }

    /// Reads the files again, and returns whether the secrets have changed. It blocks, and must not run twice at once.
    func reload() -> Bool {
        let old = state.withLock { $0 }
        var (new, problems) = (old, [String]())
        for step in [reloadSecrets, reloadOwn] {
            do {
                try step(&new)
            } catch {
                problems.append("\(error)")
            }
        }
        new.problem = problems.joined(separator: "; ")
        state.withLock { [new] state in
            let logged: String? = state.loggedExpiry
            state = new
            state.loggedExpiry = logged
        }
        if !problems.isEmpty, new.problem != old.problem {
            logger.error("a changed file cannot be used, and the last good one stays in use: \(new.problem)")
        }
        if new.own != old.own {
            logger.notice("the certificate was reloaded")
            if let doubt = new.credentials.doubt { logger.warning("\(doubt)") }
        }
        guard new.secrets != old.secrets else { return false }
        logger.notice(
            "the secrets were reloaded", metadata: ["secrets": "\(new.credentials.secrets.joined(separator: ","))"])
        if !new.secrets.contains(where: old.secrets.contains) {
            logger.warning("no earlier secret is left, so members that have only those are cut off from this one")
        }
        return true
    }

    private func reloadSecrets(in state: inout State) throws {
        let secrets = try ClusterSecret.all(in: SmallFile(reading: paths.secret))
        guard secrets != state.secrets else { return }
        state.credentials = try cryptography.credentials(
            from: secrets, seed: seed, names: names, own: state.own, oldest: oldest)
        state.secrets = secrets
    }

    private func reloadOwn(in state: inout State) throws {
        let own = try paths.readOwn()
        guard own != state.own else { return }
        let credentials = try cryptography.credentials(
            from: state.secrets, seed: seed, names: names, own: own, oldest: oldest)
        guard credentials.isValidNow || !state.credentials.isValidNow else {
            throw SecretFailure("the certificate in \(own?.chain.path ?? "") has expired or is not valid yet")
        }
        (state.credentials, state.own) = (credentials, own)
    }
}

extension NodeCredentials {
    /// Whether clients with this host's time accept the dates of the certificate.
    fileprivate var isValidNow: Bool {
        let now = Int64(Date().timeIntervalSince1970)
        return validity.map { $0.start <= now && now <= $0.end } ?? true
    }
}
