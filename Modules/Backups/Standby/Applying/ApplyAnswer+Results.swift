import Coordinator
import KeyQueries
import Ring

package typealias ApplyResult<Value> = Result<Value, ApplyFailure>

/// An answer as the result that its request expects.
extension ApplyAnswer {
    var inFirstFormat: ApplyAnswer {
        if case .record(let record?) = self { .record(record.inFirstFormat ?? record) } else { self }
    }

    package var asDone: ApplyResult<Void> { self == .done ? .success(()) : unexpected() }

    package var asRole: ApplyResult<ClusterRole> {
        if case .role(let role) = self { .success(role) } else { unexpected() }
    }

    package var asNames: ApplyResult<[String]> {
        if case .names(let names) = self { .success(names) } else { unexpected() }
    }

    package var asSource: ApplyResult<UInt64?> { if case .source(let id) = self { .success(id) } else { unexpected() } }

    package var asLimit: ApplyResult<Int> { if case .limit(let count) = self { .success(count) } else { unexpected() } }

    package var asRecord: ApplyResult<StandbyRecord?> {
        if case .record(let record) = self { .success(record) } else { unexpected() }
    }

    /// The new draft of a database, or `nil` if it needs none.
    package var asDraft: ApplyResult<UInt64?> {
        if case .begun(let draft) = self { return .success(draft) }
        return self == .done ? .success(nil) : unexpected()
    }

    package var asPage: ApplyResult<ListedRange> {
        switch self {
        case .keys(.range(let page)): .success(page)
        case .keys(.failed(let failure)): .failure(ApplyFailure(.unavailable, "the keys cannot be listed: \(failure)"))
        default: unexpected()
        }
    }

    package var asPageOfAllMembers: ApplyResult<ListedRange> {
        guard case .keys(.range(let page)) = self, let member = page.missing.first else { return asPage }
        return .failure(ApplyFailure(.unavailable, "it does not list all of its keys").needing(member.name))
    }

    /// Fails as `unavailable` until the node has a role.
    package func confirming(_ role: ClusterRole) -> ApplyResult<Void> {
        let early = ApplyFailure(.unavailable, "the node does not have the cluster's new role yet")
        return asRole.flatMap { $0 >= role ? .success(()) : .failure(early) }
    }

    private func unexpected<Value>() -> ApplyResult<Value> {
        if case .failed(let failure) = self { .failure(failure) } else { .failure(.malformed) }
    }
}

extension ApplyFailure {
    /// Returns the failure of one member as that of work which needs all of them.
    package func needing(_ member: String) -> ApplyFailure {
        ApplyFailure(kind, "all members are needed, but \(member) has failed (\(description)): repair or remove it")
    }
}
