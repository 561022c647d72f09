import ConnectionAdmission
import KeyQueries
import NIOCore
import NodeGate
import RedisCommands
import StateMachines
import Synchronization

/// A channel or a pattern, to which a client can subscribe.
enum Topic: Sendable {
    case channel(ByteBuffer)
    case pattern(ChannelPattern)

    /// The bytes by which clients know it.
    var name: ByteBuffer {
        switch self {
        case .channel(let name): name
        case .pattern(let pattern): pattern.text
        }
    }

    /// The bytes with which each of its channels begins.
    var prefix: ByteBuffer { if case .pattern(let pattern) = self { pattern.prefix } else { name } }

    /// Whether it is meant for the keyspace notifications of Redis, so that its subscriber would wait in vain.
    var isOfNotifications: Bool {
        var beginnings = ["__keyspace@", "__keyevent@"]
        if case .pattern = self { beginnings += ["__key*", "__keyspace*", "__keyevent*"] }
        return beginnings.contains { name.readableBytesView.starts(with: $0.utf8) }
    }

    /// What the gate has to admit for a subscriber.
    var operation: ClientOperation {
        switch self {
        case .channel(let name): ClientOperation(.subscribe, of: .key(name))
        case .pattern(let pattern): ClientOperation(.subscribe, of: .prefix(pattern.prefix))
        }
    }

    /// About the memory that a subscription takes, in bytes.
    fileprivate var byteCount: Int {
        switch self {
        case .channel(let name): 384 + 2 * name.readableBytes
        case .pattern(let pattern): 512 + 4 * pattern.text.readableBytes + 32 * pattern.cost
        }
    }
}

/// The subscriptions of all clients of this node. Thread-safe.
///
/// The node keeps it as a receiver, so it refers to nothing but the mailboxes of open connections.
final class SubscriptionTable: Sendable {
    private struct State {
        var channels: [ByteBuffer: Set<Mailbox>] = [:]
        var patterns: PatternIndex = PatternIndex()
        var byteCount: Int = 0
    }

    private let state: Mutex<State> = Mutex(State())
    private let byteLimit: Int
    private let budget: UnreadAnswers

    init(byteLimit: Int, within budget: UnreadAnswers) {
        (self.byteLimit, self.budget) = (byteLimit, budget)
    }

    var channelCount: Int { state.withLock { $0.channels.count } }
    var patternCount: Int { state.withLock { $0.patterns.count } }

    /// Returns the channels or the patterns that a question is about, in no order.
    func entries(for question: RedisQuestion) -> [RedisAnswer.Entry] {
        state.withLock { state in
            let channels: [ByteBuffer]
            switch question {
            case .channels(let prefix): channels = state.channels.keys.filter { $0.begins(with: prefix) }
            case .subscribers(let names): channels = names
            case .patterns: return state.patterns.entries
            case .host, .script, .flushScripts, .clients, .candidate, .atomic: return []
            }
            return channels.compactMap { name in
                state.channels[name].map { RedisAnswer.Entry(name: name, count: $0.count) }
            }
        }
    }

    /// Adds a subscription that does not exist yet.
    func add(_ mailbox: Mailbox, to topic: Topic) throws(CommandError) {
        try state.withLock { (state) throws(CommandError) in
            guard state.byteCount + topic.byteCount <= byteLimit else {
                throw CommandError(
                    .refused,
                    "the subscriptions of this node's clients take \(byteLimit) bytes, which is the limit: "
                        + "end some, or use another node")
            }
            switch topic {
            case .channel(let name): state.channels[name, default: []].insert(mailbox)
            case .pattern(let pattern): try state.patterns.add(mailbox, to: pattern)
            }
            state.byteCount += topic.byteCount
        }
    }

    /// Removes a subscription that exists. After this call, it adds no message to the mailbox.
    func remove(_ mailbox: Mailbox, from topic: Topic) {
        state.withLock { state in
            state.byteCount -= topic.byteCount
            switch topic {
            case .channel(let name):
                state.channels[name]?.remove(mailbox)
                if state.channels[name]?.isEmpty == true { state.channels[name] = nil }
            case .pattern(let pattern):
                state.patterns.remove(mailbox, from: pattern)
            }
        }
    }

    /// Adds a message to the mailbox of each subscription that matches, and returns their number.
    func deliver(_ message: ChannelMessage) -> Int {
        var kept: SharedMessage?
        var count: Int = 0
        func add(matching pattern: ByteBuffer?, to mailboxes: Set<Mailbox>) {
            let shared: SharedMessage = kept ?? SharedMessage(copying: message, within: budget)
            kept = shared
            let delivery: Mailbox.Delivery = Mailbox.Delivery(shared: shared, pattern: pattern)
            for mailbox in mailboxes where mailbox.add(delivery) { count += 1 }
        }
        state.withLock { state in
            if let mailboxes = state.channels[message.channel] { add(matching: nil, to: mailboxes) }
            state.patterns.forEachMatch(of: message.channel) { add(matching: $0, to: $1) }
        }
        return count
    }
}
