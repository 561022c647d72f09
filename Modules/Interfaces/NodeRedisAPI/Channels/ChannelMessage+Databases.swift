import KeyQueries
import NIOCore
import NodeGate
import RedisCommands

// At the atomic port, a message leaves its publisher's database only if both ends have a grant for its channel.
extension ChannelMessage {
    /// Creates the message of a client of the atomic port that has selected a database.
    init(channel: ByteBuffer, payload: ByteBuffer, in selected: Int, by caller: Requester?) {
        // The channel of a keyspace notification names its database.
        guard let caller, KeyEvents.database(ofChannel: channel) == nil else {
            self.init(channel: channel, payload: payload, for: .atomic)
            return
        }
        // Many clients select no database on a connection that only publishes.
        let database: Int? =
            caller.may(write: true, atomicDatabase: selected)
            ? selected : DatabaseStep.databases.first { caller.may(write: true, atomicDatabase: $0) }
        let publisher: Publisher = Publisher(
            database: UInt8(clamping: database ?? selected), sharesChannel: caller.sharesChannels)
        self.init(channel: channel, payload: payload, for: .atomic, by: publisher)
    }

    /// Returns whether a subscriber that may use the channel gets this message.
    func reaches(_ subscriber: Requester?) -> Bool {
        guard let publisher, let subscriber else { return true }
        return subscriber.may(write: false, atomicDatabase: Int(publisher.database))
            || publisher.sharesChannel && subscriber.sharesChannels
    }
}
