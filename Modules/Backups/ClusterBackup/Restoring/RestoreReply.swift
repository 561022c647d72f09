import Causality
import StateMachines

/// What a member's ``BackupResponse`` means to a restore.
enum RestoreReply: Equatable, Sendable {
    /// It has stored the entries, except for those at these indices, which exceed its limits.
    case stored(except: [Int])
    case contexts([CausalContext])
    /// It may have reaped tombstones for the entries since they were read.
    case tooOld
    /// It has another ring than the sender.
    case notOwner
    /// It is busy or has failed. The reason is a sentence in which the member is "it".
    case failed(String)

    /// Returns `nil` if the response does not belong to a restore.
    init?(_ response: BackupResponse) {
        switch response {
        case .done: self = .stored(except: [])
        case .overLimit(let indices): self = .stored(except: indices)
        case .contexts(let contexts): self = .contexts(contexts)
        case .tooOld: self = .tooOld
        case .notOwner: self = .notOwner
        case .failed, .busy: self = .failed(response.problem)
        case .cluster, .snapshot, .bytes: return nil
        }
    }

    /// Why the member has not served the request, or `nil` if it has.
    var problem: String? {
        switch self {
        case .notOwner: BackupResponse.notOwner.problem
        case .failed(let reason): reason
        case .stored, .contexts, .tooOld: nil
        }
    }
}

/// The replies to one round of requests, by member. Members that were not asked have none.
typealias RestoreReplies = [NodeID: RestoreReply]

extension RestoreReplies {
    /// Pairs members with their responses, which have the same order.
    init(of members: [NodeID], _ responses: [BackupResponse]) {
        self = [:]
        for (member, response) in zip(members, responses) { self[member] = RestoreReply(response) }
    }
}
