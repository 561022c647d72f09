import ArchivePlaces
import ClusterArchive
import FoundationEssentials

/// The settings of a node's part in the archive.
package struct ArchiveConfiguration: Sendable {
    /// A setting that cannot be used.
    package struct Flaw: Error {
        package let key: String
        package let reason: String
    }

    /// What the settings and their files give.
    struct Access: Sendable {
        let place: ArchivePlace
        let cipher: (any Cipher)?
        let makeBucket: @Sendable (JobLoop) -> PlaceBucket
    }

    /// A folder or `s3://BUCKET/PREFIX`; `nil` if the node takes no part.
    package var place: String?
    package var interval: Duration = .seconds(10)
    package var retention: Duration = .seconds(7 * 86_400)
    package var keyFile: String?
    /// Only tests change them.
    package var limits: ArchiverLimits = ArchiverLimits()
    private(set) var access: Access?

    package func parsedPlace() throws(Flaw) -> ArchivePlace? {
        guard let place else { return nil }
        do { return try ArchivePlace(place) } catch { throw Flaw(key: "archive", reason: error.description) }
    }

    /// Reads the keys, only once, because a file may be a pipe. The place itself may be away.
    package mutating func open(
        beside directory: String, environment: [String: String] = ProcessInfo.processInfo.environment
    ) async throws(Flaw) {
        guard access == nil, let place = try parsedPlace() else { return }
        if await place.overlaps(directory: directory) {
            throw Flaw(
                key: "archive",
                reason: "\(place) and the data directory \(directory) must not contain each other: "
                    + "choose a folder on another disk")
        }
        var key = "archive"
        do throws(ArchiveFailure) {
            let makeBucket = try place.prepareBucket(for: .writing, environment: environment)
            key = "archive-key-file"
            access = Access(place: place, cipher: try keyFile.map(ArchiveKey.cipher(fromFile:)), makeBucket: makeBucket)
        } catch {
            throw Flaw(key: key, reason: error.description)
        }
    }
}
