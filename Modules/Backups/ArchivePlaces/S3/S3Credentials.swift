import ClusterArchive
import ClusterSecrets
import Synchronization

/// The keys that sign requests. They print as nothing but their type.
struct S3Keys: Equatable, Sendable, CustomReflectable {
    let id: String
    let secret: String
    let sessionToken: String?

    /// Takes the keys from variables, or from the settings of a profile in upper case.
    init?(_ settings: [String: String]) {
        guard let id = settings.setting("AWS_ACCESS_KEY_ID"), let secret = settings.setting("AWS_SECRET_ACCESS_KEY")
        else { return nil }
        self.id = id
        self.secret = secret
        sessionToken = settings.setting("AWS_SESSION_TOKEN")
        // These two go into headers.
        guard "\(id)\(sessionToken ?? "")".utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else { return nil }
    }

    var customMirror: Mirror { Mirror(self, children: []) }
}

/// The source of keys: the variables, or else the shared credentials file.
final class S3Credentials: Sendable {
    private let profile: Profile?
    private let last: Mutex<S3Keys>
    private let thread: BlockingThread = BlockingThread()

    init(environment: [String: String]) throws(ArchiveFailure) {
        let profile = try Profile(environment: environment)
        let filed = try profile?.keys()
        guard let keys = filed ?? S3Keys(environment) else {
            throw ArchiveFailure(withoutKeys: "a variable is missing, or has a character that no key has")
        }
        self.profile = profile
        last = Mutex(keys)
    }

    /// Returns the keys for a request. While the file has none, as during its rewriting, the last ones hold.
    func keys() async throws -> S3Keys {
        if let profile, let keys = try await thread.perform({ try? profile.keys() }) { last.withLock { $0 = keys } }
        return last.withLock { $0 }
    }
}

/// A section of the shared credentials file.
private struct Profile: Sendable {
    let path: String
    let name: String

    /// Returns `nil` if a variable has a key.
    init?(environment: [String: String]) throws(ArchiveFailure) {
        guard environment.setting("AWS_ACCESS_KEY_ID") == nil, environment.setting("AWS_SECRET_ACCESS_KEY") == nil
        else { return nil }
        let file = environment.setting("AWS_SHARED_CREDENTIALS_FILE") ?? "~/.aws/credentials"
        if file.hasPrefix("~/") {
            guard let home = environment.setting("HOME") else {
                throw ArchiveFailure(withoutKeys: "\(file) cannot be found without HOME")
            }
            path = "\(home)\(file.dropFirst())"
        } else {
            path = file
        }
        name = environment.setting("AWS_PROFILE") ?? "default"
    }

    func keys() throws(ArchiveFailure) -> S3Keys {
        let file: SmallFile
        do throws(SecretFailure) {
            file = try SmallFile(reading: path)
        } catch {
            throw ArchiveFailure(withoutKeys: error.description)
        }
        var settings: [String: String] = [:]
        var isInside = false
        for line in file.lines.map({ String(decoding: $0.text, as: UTF8.self) }) {
            if line.hasPrefix("[") {
                isInside = line.dropFirst().prefix { $0 != "]" }.withoutBlanks == name
            } else if isInside, let sign = line.firstIndex(of: "=") {
                settings[line[..<sign].withoutBlanks.uppercased()] = String(line[sign...].dropFirst())
            }
        }
        guard let keys = S3Keys(settings) else {
            let process = settings["CREDENTIAL_PROCESS"] == nil ? "" : ", and its credential_process is not run"
            throw ArchiveFailure(
                withoutKeys: "\(path) lacks a valid aws_access_key_id and aws_secret_access_key in [\(name)]\(process)")
        }
        return keys
    }
}

extension ArchiveFailure {
    fileprivate init(withoutKeys reason: String) {
        self.init(
            .inaccessible,
            "there are no keys for S3: \(reason). Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
                + "AWS_SHARED_CREDENTIALS_FILE")
    }
}
