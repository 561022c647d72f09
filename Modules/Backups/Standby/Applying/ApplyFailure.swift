import RowGroups
import TableEngine
import TableItems

/// Why an ``ApplyRequest`` has failed. A part of it may have been applied.
package struct ApplyFailure: Error, Equatable, Sendable, CustomStringConvertible {
    /// The numbers travel to the command line.
    package enum Kind: Int, Packable, Sendable {
        /// A repetition may succeed.
        case unavailable = 0
        case refused = 1
        /// The record is not applying the request's point. Another follower has finished it, or has given it up.
        case overtaken = 2
        /// The part has to be loaded from its beginning: its draft is gone, or it cannot be changed in place.
        case needsLoad = 3
        /// Another table has the name than the one that may be replaced.
        case occupied = 4
        case full = 5
        case damaged = 6
    }

    package static let malformed: Self = Self(.unavailable, "an owner's answer does not fit its question")
    package static let notStandby: Self = Self(
        .refused, "the cluster is not a standby: toystore restore --follow makes one of a new cluster")
    package static let promoted: Self = Self(
        .refused, "the cluster was promoted, and cannot follow an archive again: use a new cluster")

    package let kind: Kind
    package let description: String

    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }

    init(_ failure: GroupFailure) {
        switch failure.kind {
        case .unavailable, .busy, .expired, .withdrawn: self.init(.unavailable, failure.reason)
        case .tooLarge, .invalid: self.init(.refused, failure.reason)
        case .full: self.init(.full, failure.reason)
        case .damaged: self.init(.damaged, failure.reason)
        }
    }

    init(_ failure: TableFailure) {
        switch failure {
        case .notApplied(let cause), .unknown(let cause): self.init(cause)
        case .refused(let error) where error.kind == .notFound: self.init(.needsLoad, error.message)
        case .refused(let error): self.init(error.kind == .inUse ? .occupied : .refused, error.message)
        default: self.init(.refused, "\(failure)")
        }
    }
}
