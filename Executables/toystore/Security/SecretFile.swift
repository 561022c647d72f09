import ClusterSecrets
import FoundationEssentials
import Glibc

/// Writes a secret file so that no node ever reads a part of it, and no other user any of it.
struct SecretFile {
    let path: String

    /// Creates the file, unless something has its name.
    func create(with secrets: [ClusterSecret]) throws(SecretFailure) {
        try write(secrets, beside: path) { draft, _ in link(draft, path) == 0 }
    }

    /// Replaces the file that the path leads to, and keeps its owner and its mode.
    func replace(with secrets: [ClusterSecret]) throws(SecretFailure) {
        guard let resolved = realpath(path, nil) else { throw failure() }
        let target = String(cString: resolved)
        free(resolved)
        try write(secrets, beside: target) { draft, file in
            guard let old = try? FileManager.default.attributesOfItem(atPath: target),
                let owner = old[.ownerAccountID] as? UInt, let group = old[.groupOwnerAccountID] as? UInt,
                let mode = old[.posixPermissions] as? UInt
            else { return false }
            return fchown(file, uid_t(owner), gid_t(group)) == 0 && fchmod(file, mode_t(mode) & 0o777) == 0
                && rename(draft, target) == 0
        }
    }

    /// Writes a draft, and has `publish` give it the name of the target.
    private func write(
        _ secrets: [ClusterSecret], beside target: String, publish: (_ draft: String, _ file: Int32) -> Bool
    ) throws(SecretFailure) {
        let draft = "\(target).\(String(UInt32.random(in: .min ... .max), radix: 16)).new"
        let file = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw failure() }
        defer {
            close(file)
            unlink(draft)
        }
        let text = secrets.map { $0.line + "\n" }.joined()
        // A short write sets no error.
        errno = ENOSPC
        guard Glibc.write(file, text, text.utf8.count) == text.utf8.count, fsync(file) == 0, publish(draft, file) else {
            throw failure()
        }
        let folder = open(target.lastIndex(of: "/").map { String(target[...$0]) } ?? ".", O_RDONLY | O_CLOEXEC)
        guard folder >= 0 else { return }
        fsync(folder)
        close(folder)
    }

    private func failure() -> SecretFailure {
        SecretFailure(
            errno == EEXIST
                ? "\(path) exists, and is unchanged: to rotate a secret, use --add"
                : "cannot write \(path): \(String(cString: strerror(errno)))")
    }
}
