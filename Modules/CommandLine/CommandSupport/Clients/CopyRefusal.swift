import ClusterClient
import Coordinator
import RedisCommands
import StateMachines

/// Why a request to an atomic database has not succeeded, and whether a repetition may.
package struct CopyRefusal: Error {
    enum Kind {
        /// The request is at fault, and has had no effect.
        case invalid
        /// The database needs a moment, such as to get another runner.
        case transient
        /// A node has to come back first.
        case outage
        case permanent
    }

    let kind: Kind
    package let reason: String
    /// The refusal as the end of a command.
    package let failure: CommandFailure

    /// An interruption that `isLate` counts as an outage, because the node has waited for the database already.
    init(_ answer: CopyAnswer, of database: String, isLate: Bool) {
        kind =
            switch answer.status {
            case .invalid: .invalid
            case .interrupted: isLate ? .outage : .transient
            case .failed, .lost, .done: .permanent
            }
        reason = String(decoding: answer.bytes.readableBytesView, as: UTF8.self)
        var own = CommandFailure(kind == .invalid ? .usage : .cannotServe, "\(database): \(reason).")
        own.isLoss = answer.status == .lost
        failure = own
    }

    init(_ error: ClientFailure, of database: String) {
        kind =
            switch error {
            case _ where error.isDenied: .permanent
            case .tooLarge, .failed(.tooLarge), .failed(.invalid): .invalid
            case .unreachable: .outage
            default: error.isTransient ? .transient : .permanent
            }
        reason = "\(error)"
        failure = CommandFailure(error.status, "cannot use \(database): \(error). \(error.advice)")
    }
}
