import ConnectionAdmission
import KeyQueries
import NIOCore
import StateMachines

/// The one copy of a published message that its subscribers share. It counts in their budget while it exists.
final class SharedMessage: Sendable {
    let message: ChannelMessage
    /// Whether the budget had room before this message, which is the same for all of its subscribers.
    let hadRoom: Bool
    private let budget: UnreadAnswers

    init(copying message: ChannelMessage, within budget: UnreadAnswers) {
        self.message = ChannelMessage(
            channel: message.channel.detached, payload: message.payload.detached, for: message.audience,
            by: message.publisher)
        (self.budget, hadRoom) = (budget, budget.haveRoom)
        budget.change(by: message.byteCount)
    }

    deinit {
        budget.change(by: -message.byteCount)
    }
}
