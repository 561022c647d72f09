import Causality
import Coordinator
import NIOCore
import RedisCommands

/// A key that a connection watches.
struct Watch {
    struct Version {
        /// The writes that the key has had. It is never empty.
        let context: CausalContext
        /// When the value expires, in milliseconds since 1970; 0 for never.
        let expiry: UInt64
    }

    let key: ByteBuffer
    /// What `WATCH` has found, or `nil` if it has failed.
    var version: Version?

    /// Returns the condition that the key is unchanged, or `nil` if that is already ruled out at a time.
    func condition(at now: UInt64) -> AtomicOperation.Condition? {
        guard let version, version.expiry == 0 || now < version.expiry else { return nil }
        return .unchanged(since: version.context)
    }
}

/// The requests of `WATCH`, which find the version of each key in turn.
///
/// The key's proposer answers them. It replaces a value that has expired by a tombstone first, so only a later expiry
/// is a change.
///
/// A key that has no record gets a tombstone. Otherwise it could be written, deleted and reaped before `EXEC`, and look
/// unchanged. Reaping now takes the tombstone's dot away, which no key gets twice, so the condition fails.
enum Watching {
    private static let read = AtomicOperation(.none)
    private static let mark = AtomicOperation(
        .set(ByteBuffer(), contentType: "", .at(milliseconds: 1)), if: .unchanged(since: CausalContext()),
        returning: .object)

    static func command(for keys: [ByteBuffer]) -> Command {
        apply(read, toFirstOf: keys[...], mayMark: true)
    }

    private static func apply(
        _ operation: AtomicOperation, toFirstOf keys: ArraySlice<ByteBuffer>, mayMark: Bool
    ) -> Command {
        guard let key = keys.first else { return .reply(.ok) }
        let query = Command.Query.serve(.atomic(AtomicCommand(operation, on: key))) { response, transaction in
            switch response {
            case .found(let object) where !object.siblings.isEmpty, .written(_, let object?):
                transaction.note(
                    Watch.Version(context: object.context, expiry: object.latest(at: 0)?.expiry ?? 0), of: key)
            case .failed(.preconditionFailed):
                return apply(read, toFirstOf: keys, mayMark: false)
            case .failed(let failure):
                return .reply(Reply(ofAtomicOperation: failure))
            case .found, .absent, .written, .returned:
                if mayMark { return apply(mark, toFirstOf: keys, mayMark: false) }
            }
            return apply(read, toFirstOf: keys.dropFirst(), mayMark: true)
        }
        return .query(query)
    }
}
