package typealias ArchiveCompletion<Value> = (Result<Value, ArchiveFailure>) -> Void

/// Why work on an archive has failed.
package struct ArchiveFailure: Error, Equatable, Sendable, CustomStringConvertible {
    package enum Kind: UInt8, Sendable {
        /// The bucket or the cluster cannot serve it now, and a repetition may succeed.
        case unavailable = 0
        /// The place is there, but refuses the call: for its credentials, or because the file is locked.
        case inaccessible = 1
        /// The key is wrong, missing, or given for an archive without one.
        case wrongKey = 2
        /// The place has another archive than the cluster's.
        case foreign = 3
        /// A file is missing, or is not as it was written.
        case damaged = 4
        /// The archive has no point for the time, or the point lacks what is wanted.
        case outsideWindow = 5
        case invalid = 6
        /// The place does not exist, or does not have the archive.
        case absent = 7
    }

    package let kind: Kind
    /// What has happened, and what to do.
    package let description: String

    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }
}
