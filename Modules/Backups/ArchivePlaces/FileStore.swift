import ClusterArchive
import StateMachines

/// The calls of a `Bucket`, for valid names. Each ends at once when its task is cancelled.
protocol FileStore: Sendable {
    func put(_ bytes: ByteBuffer, as name: String) async throws
    func get(_ name: String, range: Range<Int>?) async throws -> ByteBuffer?
    func list(_ folder: String, after name: String?) async throws -> [BucketFile]
    func delete(_ name: String) async throws
}

/// What holds for the files of all places.
enum FileRules {
    /// The most bytes that one call writes or reads.
    static let byteLimit: Int = ObjectSize.envelopeLimit

    /// Returns whether a text is not empty, and has only `a-z`, `0-9` and `-`.
    static func isPlain(_ text: some StringProtocol) -> Bool {
        !text.isEmpty
            && text.utf8.allSatisfy {
                switch Unicode.Scalar($0) {
                case "a"..."z", "0"..."9", "-": true
                default: false
                }
            }
    }

    static func isName(_ text: String) -> Bool {
        text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).allSatisfy { isPlain($0) }
    }

    static func tooLarge(_ subject: String) -> ArchiveFailure {
        ArchiveFailure(.damaged, "\(subject) exceeds \(byteLimit >> 20) MiB, the limit for a file of an archive")
    }
}
