import ArgumentParser
import ClusterSecrets
import CommandSupport

/// Creates or changes a secret file.
struct Secret: Verb {
    static let configuration: CommandConfiguration = CommandConfiguration(
        abstract: "Create the secret of a cluster, or rotate it.",
        usage: "toystore secret <file> [--add | --drop-first]",
        discussion: """
            Copy the file to every node, and start it with --secret-file. Its readers control the cluster.

            A second such file can be the --archive-key-file. Never rotate that one: the archive needs its key.

            A rotation needs no restart, because nodes read the file again when it changes:
              1. toystore secret FILE --add, and copy the file to every node.
              2. Give the output of toystore ca to the clients.
              3. When toystore security says so: toystore secret FILE --drop-first,
                 and copy the file to every node.
            """)

    @Argument(help: "The file. A new one is readable only by its owner.", completion: .file()) var file: String
    @Flag(help: "Append the next secret.") var add: Bool = false
    @Flag(help: "Remove the first secret.") var dropFirst: Bool = false
    @Flag(help: "Print the result as JSON.") var json: Bool = false

    private struct Report: Encodable {
        let file: String
        /// The fingerprints, in the order of the file.
        let secrets: [String]
    }

    func validate() throws {
        guard !add || !dropFirst else { throw ValidationError("--add and --drop-first exclude each other.") }
        guard !file.isEmpty, file != "-" else { throw ValidationError("Give the name of a file.") }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let fingerprints = try CommandFailure.converting { () throws(SecretFailure) in
            let cryptography = try BuiltInCryptography.get()
            return try write().map(cryptography.fingerprint(of:))
        }
        let list = fingerprints.joined(separator: ", ")
        let text =
            if add {
                "\(file) has the secrets \(list): copy it to every node; toystore security then shows the next step\n"
            } else if dropFirst {
                "\(file) now has only \(list): copy it to every node\n"
            } else {
                "created the secret \(list) in \(file): copy it to every node, and start those with --secret-file\n"
                    + "if it is the key of an archive, use --archive-key-file instead, and keep a copy elsewhere\n"
            }
        try console.write(json ? Report(file: file, secrets: fingerprints).json : text, effect: " The file is written.")
    }

    /// Writes the file, and returns its secrets.
    private func write() throws(SecretFailure) -> [ClusterSecret] {
        guard add || dropFirst else {
            let secrets = [ClusterSecret()]
            try SecretFile(path: file).create(with: secrets)
            return secrets
        }
        let old = try ClusterSecret.all(in: SmallFile(reading: file))
        let secrets = add ? old + [ClusterSecret()] : Array(old.dropFirst())
        guard !secrets.isEmpty else {
            throw SecretFailure("\(file) has only one secret, which cannot be dropped: a rotation begins with --add")
        }
        guard secrets.count <= ClusterSecret.limit else {
            throw SecretFailure("\(file) has \(old.count) secrets already: end a rotation with --drop-first")
        }
        try SecretFile(path: file).replace(with: secrets)
        return secrets
    }
}

/// Prints the certificate authorities of a secret file.
struct Authority: Verb {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "ca", abstract: "Print the CA that clients need, as PEM.",
        usage: "toystore ca --secret-file <file>",
        discussion: "It is not secret, and needs no running node. During a rotation, there is one for each secret.")

    @Option(help: ArgumentHelp("The cluster's secret. (default: TOYSTORE_SECRET_FILE)", valueName: "file"))
    var secretFile: String?
    @Flag(help: "Print the result as JSON.") var json: Bool = false

    private struct Report: Encodable {
        let authorities: [String]
    }

    func run(on console: Console) async throws(CommandFailure) {
        guard let path = secretFile ?? console.environment["TOYSTORE_SECRET_FILE"], !path.isEmpty else {
            throw CommandFailure(.usage, "give the cluster's secret with --secret-file.")
        }
        let authorities = try CommandFailure.converting { () throws(SecretFailure) in
            let cryptography = try BuiltInCryptography.get()
            return try ClusterSecret.all(in: SmallFile(reading: path, allowsPipe: true)).map(
                cryptography.authority(of:))
        }
        try console.write(json ? Report(authorities: authorities).json : authorities.map { $0 + "\n" }.joined())
    }
}

extension CommandFailure {
    /// Returns what `body` returns. Its failure counts as wrong usage.
    static func converting<Value>(_ body: () throws(SecretFailure) -> Value) throws(CommandFailure) -> Value {
        do {
            return try body()
        } catch {
            throw CommandFailure(.usage, "\(error).")
        }
    }
}
