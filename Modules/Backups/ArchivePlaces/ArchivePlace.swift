import ClusterArchive

/// Where an archive is: a folder, or `s3://BUCKET/PREFIX`.
package enum ArchivePlace: Equatable, Sendable, CustomStringConvertible {
    case folder(String)
    case s3(S3Location)

    package enum Access: Sendable {
        case reading
        case writing
    }

    /// Parses a place. An error never quotes a URL, which may have a password.
    package init(_ text: String) throws(ArchiveFailure) {
        let scheme = text.prefix { $0.isLetter || $0.isNumber || "+-.".contains($0) }
        let rest = text.dropFirst(scheme.count)
        let isS3 = scheme.lowercased() == "s3"
        if isS3, rest.hasPrefix("://") {
            self = .s3(try S3Location(rest.dropFirst("://".count)))
        } else if rest.hasPrefix(isS3 ? ":" : ":/") {
            throw ArchiveFailure(
                .invalid,
                "an archive is the path of a folder, or s3://BUCKET/PREFIX; other URLs are not supported. "
                    + "For a service like S3, give its URL in AWS_ENDPOINT_URL_S3")
        } else if text.isEmpty || text.utf8.contains(0) {
            throw ArchiveFailure(.invalid, "an archive needs the path of a folder, or s3://BUCKET/PREFIX")
        } else {
            var path = text
            while path.count > 1, path.hasSuffix("/") { path.removeLast() }
            self = .folder(path)
        }
    }

    package var description: String {
        switch self {
        case .folder(let path): path
        case .s3(let location): location.description
        }
    }

    /// Returns the bucket for the jobs of a loop. It reads the settings for S3, but does not touch the place.
    package func bucket(
        for access: Access, environment: [String: String], on loop: JobLoop, timeout: Duration? = nil
    ) throws(ArchiveFailure) -> PlaceBucket {
        try prepareBucket(for: access, environment: environment, timeout: timeout)(loop)
    }

    /// Does the same for a loop that does not exist yet.
    package func prepareBucket(
        for access: Access, environment: [String: String], timeout: Duration? = nil
    ) throws(ArchiveFailure) -> @Sendable (JobLoop) -> PlaceBucket {
        let store: any FileStore
        let usualTimeout: Duration
        switch self {
        case .folder(let path):
            store = FolderStore(Folder(path, mayCreate: access == .writing, isDurable: true))
            usualTimeout = PlaceBucket.timeout
        case .s3(let location):
            #if TLS
            store = S3Store(client: try S3Client(location, environment: environment))
            usualTimeout = S3Client.timeout
            #else
            throw ArchiveFailure(needingTLS: location.description)
            #endif
        }
        return { PlaceBucket(store, at: description, for: access, on: $0, timeout: timeout ?? usualTimeout) }
    }

    /// Returns whether this is a folder inside a directory, or around it. A mount that hangs is neither.
    package func overlaps(directory: String) async -> Bool {
        guard case .folder(let path) = self else { return false }
        let compare: @Sendable () -> Bool = {
            zip(Directory(path: path).realNames, Directory(path: directory).realNames).allSatisfy { $0 == $1 }
        }
        let answer = try? await Timeout(duration: .seconds(5)).limit { try await BlockingThread().perform(compare) }
        return answer ?? false
    }
}

extension ArchiveFailure {
    init(needingTLS subject: String) {
        self.init(.invalid, "\(subject) needs a build with TLS: use a release, or build with --traits TLS")
    }
}
