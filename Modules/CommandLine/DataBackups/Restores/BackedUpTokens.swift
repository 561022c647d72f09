import AccessControl
import ClusterClient
import CommandSupport
import NodeSecurity
import PosixDisk
import Ring
import Storage

/// The tokens and revocations in the directory of a backup. They only travel over TLS.
package struct BackedUpTokens {
    private let file: AccessFile
    /// The same file, for which permission to read is enough.
    private let readable: AccessFile

    package init(in directory: String) {
        file = AccessFile(in: directory, on: PosixFileSystem())
        readable = AccessFile(in: directory, on: PosixFileSystem(opensReadOnly: true))
    }

    /// Returns what the backup has, or `nil` if it was made without TLS.
    package func read() throws(CommandFailure) -> AccessLedger? {
        do throws(StorageFailure) {
            return try readable.read()?.ledger
        } catch .unsupported {
            throw CommandFailure(
                .no,
                "the tokens of the backup, in its file \(StoredAccess.fileName), are damaged or of a later release. The next "
                    + "backup over TLS replaces them, and toystore restore --no-tokens does without them.")
        } catch {
            throw CommandFailure(
                .no, "cannot read the tokens of the backup: \(error). toystore restore --no-tokens does without them.")
        }
    }

    /// Adds those of the cluster. The earlier ones stay, because the members that answer now may not know all of them.
    package func save(from links: MemberLinks) async throws {
        guard links.contact.configuration.tls != nil else { return }
        let ledger = try await links.contact.send(.report).ledger.withoutPlaintext
        try file.replace(with: StoredAccess(ledger.merging(try earlierLedger() ?? AccessLedger())))
    }

    /// Returns what the file has, or `nil` if it is missing or damaged. Throws if it may be readable another time.
    func earlierLedger() throws(CommandFailure) -> AccessLedger? {
        do {
            return try readable.read()?.ledger
        } catch {
            if case .unsupported = error { return nil }
            throw CommandFailure(
                .notWritten,
                "cannot read the tokens of the earlier backup: \(error). Repair the file \(StoredAccess.fileName), or remove it."
            )
        }
    }

    /// Removes what an unfinished first backup has left. Without a manifest, nothing says which cluster that is from.
    /// Throws if the file is something else that has this name.
    package func discard() throws {
        do throws(StorageFailure) {
            guard try readable.read() != nil else { return }
        } catch .unsupported {
            throw CommandFailure(
                .usage,
                "the directory has a file “\(StoredAccess.fileName)” that is not from a backup. Choose another directory."
            )
        }
        try file.remove()
    }

    /// Brings the tokens and revocations of a backup or an archive into a cluster, and says so.
    static func restore(
        _ ledger: AccessLedger, of noun: String = "backup", through links: MemberLinks, on console: Console
    ) async throws {
        guard ledger != AccessLedger() else { return }
        guard links.contact.configuration.tls != nil else {
            return console.remark("the tokens of the \(noun) were not restored, since that needs a login over TLS\n")
        }
        let answer = try await links.contact.send(.restore(ledger))
        try answer.check(to: "restore the tokens, although the data is restored", doubt: "Run the command again.")
        let lost: [AccessToken] = answer.lostSigners
        if !lost.isEmpty {
            console.remark(
                "these AWS keys cannot sign, because they were sealed with another secret. Revoke them, and create them "
                    + "again: \(lost.map(\.name).joined(separator: ", "))\n")
        }
        let names = ledger.tokens.filter { answer.ledger[$0.id] != nil && !lost.contains($0) }.map(\.name)
        if !names.isEmpty {
            console.remark("these tokens of the \(noun) are valid: \(names.joined(separator: ", "))\n")
        }
    }
}
