import Causality
import Coordinator
import RedisCommands

/// The commands of a transaction that only read one key. They run at the client's node, on the result of a get.
struct ReadOnlyTransaction: Sendable {
    /// The processor time that they get on an event loop.
    private static let quickTime: Duration = .milliseconds(10)

    let program: Program
    let timeLimit: Duration

    /// Returns the array of the replies, or `nil` if another thread has to find that or the error.
    func quickReply(for state: ProgramState) -> Reply? {
        try? reply(for: state, within: min(Self.quickTime, timeLimit))
    }

    /// Returns the array of the replies, or an error.
    func reply(for state: ProgramState) -> Reply {
        do {
            return try reply(for: state, within: timeLimit)
        } catch {
            return Reply(error)
        }
    }

    private func reply(for state: ProgramState, within limit: Duration) throws(RequestFailure) -> Reply {
        var state: ProgramState = state
        return .array(try program.run(on: &state, within: limit) { _, _ in preconditionFailure("a read has a script") })
    }
}
