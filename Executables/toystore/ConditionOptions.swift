import ArgumentParser
import Causality
import CommandSupport

/// The condition under which a write or a delete takes effect.
struct ConditionOptions: ParsableArguments {
    /// What the key must be like.
    enum Condition: EnumerableFlag {
        case ifAbsent, ifPresent, ifUnchanged

        static func help(for condition: Condition) -> ArgumentHelp? {
            switch condition {
            case .ifAbsent: "Only if the key has no value."
            case .ifPresent: "Only if the key has a value."
            case .ifUnchanged: "Only if the key has not changed since the read that returned --context."
            }
        }
    }

    /// What the help says about conditions.
    static let discussion = """
        If a condition does not hold, nothing changes, and the exit status is 1. The write is atomic: of concurrent \
        ones with --if-absent, one passes. It fails if no majority of the key's owners answers. With --atomic, a write \
        without a condition is atomic too.
        """

    @Flag var condition: Condition?
    @Flag(help: "Write atomically, or not at all.") var atomic = false

    /// Returns the condition for a writer that has seen this.
    func precondition(seeing seen: WriteContext) throws(CommandFailure) -> Precondition {
        switch condition {
        case nil: return .none
        case .ifAbsent: return .absent
        case .ifPresent: return .present
        case .ifUnchanged:
            guard case .seen(let context) = seen else {
                throw CommandFailure(.usage, "--if-unchanged needs the --context that toystore get --json has printed.")
            }
            return .unchanged(since: context)
        }
    }

    /// Returns the failure of a write, in the terms of the condition if that is its cause.
    func explaining(_ failure: CommandFailure, of key: Key) -> CommandFailure {
        guard failure.status == .no, let condition else { return failure }
        let reason =
            switch condition {
            case .ifAbsent: "has a value already"
            case .ifPresent: "has no value"
            case .ifUnchanged: "has changed since it was read: read it again"
            }
        return CommandFailure(.no, "\(key.quoted) \(reason). Nothing was written.")
    }
}
