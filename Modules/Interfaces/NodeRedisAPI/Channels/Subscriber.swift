import NIOCore
import RedisCommands
import StateMachines

/// The subscriptions of one connection. It is only used on that connection's event loop.
final class Subscriber {
    /// The maximum number of channels and patterns of one connection.
    static let topicLimit: Int = 65_536

    let mailbox: Mailbox
    /// Whether its next message waits for a timer, because too many answers are unread.
    var awaitsRoom: Bool = false
    let table: SubscriptionTable
    private var channels: [ByteBuffer: Topic] = [:]
    private var patterns: [ByteBuffer: Topic] = [:]

    init(with mailbox: Mailbox, in table: SubscriptionTable) {
        self.mailbox = mailbox
        self.table = table
    }

    var channelCount: Int { channels.count }
    var patternCount: Int { patterns.count }
    var count: Int { channels.count + patterns.count }

    /// Returns the names of all channels, or of all patterns, in the order of their bytes.
    func names(ofPatterns: Bool) -> [ByteBuffer] {
        (ofPatterns ? patterns : channels).keys.sorted { $0.precedes($1) }
    }

    /// Subscribes, unless it has done so before.
    func add(_ topic: Topic) throws(CommandError) {
        let isPattern: Bool = if case .pattern = topic { true } else { false }
        guard (isPattern ? patterns[topic.name] : channels[topic.name]) == nil else { return }
        guard count < Self.topicLimit else {
            throw CommandError(.refused, "a connection subscribes to at most \(Self.topicLimit) channels and patterns")
        }
        try table.add(mailbox, to: topic)
        if isPattern { patterns[topic.name] = topic } else { channels[topic.name] = topic }
    }

    func remove(_ name: ByteBuffer, isPattern: Bool) {
        let topic: Topic? = isPattern ? patterns.removeValue(forKey: name) : channels.removeValue(forKey: name)
        if let topic { table.remove(mailbox, from: topic) }
    }

    /// Ends all subscriptions, and discards the messages that wait.
    func end() {
        mailbox.close()
        for topic in [channels.values, patterns.values].joined() { table.remove(mailbox, from: topic) }
        (channels, patterns) = ([:], [:])
    }
}
