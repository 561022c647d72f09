import ClusterArchive

package typealias FollowCompletion<Value> = (Result<Value, FollowFailure>) -> Void

/// Why following or promoting has failed.
package enum FollowFailure: Error, Equatable, Sendable, CustomStringConvertible {
    case archive(ArchiveFailure)
    case cluster(ApplyFailure)

    static let overtaken: FollowFailure = .cluster(ApplyFailure(.overtaken, "the standby's record has changed"))
    static let otherArchive: FollowFailure = .archive(
        ArchiveFailure(.foreign, "the cluster is the standby of another archive than the one at this place"))

    static let valueTooLarge: FollowFailure = .refusal(
        "a key is too large for the standby: upgrade its nodes, or give them the primary's --max-value-size")
    static let archiveIsBehind: FollowFailure = .archive(
        ArchiveFailure(
            .absent,
            "the archive has neither the standby's point nor a later one, so its place has gone back: "
                + "see the primary's status"))

    static func refusal(_ reason: String) -> FollowFailure { .cluster(ApplyFailure(.refused, reason)) }

    package var description: String {
        switch self {
        case .archive(let failure): failure.description
        case .cluster(let failure): failure.description
        }
    }

    var archiveKind: ArchiveFailure.Kind? { if case .archive(let failure) = self { failure.kind } else { nil } }
    var clusterKind: ApplyFailure.Kind? { if case .cluster(let failure) = self { failure.kind } else { nil } }

    /// Whether files are damaged, missing or retired.
    var isLossOfFiles: Bool { archiveKind == .damaged || archiveKind == .outsideWindow }
    /// Whether the archive is gone or silent. A place that answers with a refusal still has it.
    var isOutageOfArchive: Bool { archiveKind == .unavailable || archiveKind == .absent }
}

extension Result where Failure == ArchiveFailure {
    var followed: Result<Success, FollowFailure> { mapError(FollowFailure.archive) }
}

/// Returns a completion that runs `body` after a success, and passes a failure to `next`.
func onSuccess<Final>(
    else next: @escaping FollowCompletion<Final>, _ body: @escaping () -> Void
) -> FollowCompletion<Void> {
    { result in
        if case .failure(let failure) = result { next(.failure(failure)) } else { body() }
    }
}
