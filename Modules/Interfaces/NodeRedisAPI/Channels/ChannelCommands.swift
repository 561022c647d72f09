import ConnectionAdmission
import Coordinator
import KeyQueries
import NIOCore
import NodeCore
import NodeGate
import RedisCommands
import StateMachines

/// A command that changes the subscriptions of its connection.
enum SubscriptionChange {
    case add([Topic])
    /// Without names, it removes all channels, or all patterns.
    case remove([ByteBuffer], arePatterns: Bool)
}

/// Checks the arguments of the commands for channels, and the grants that they need.
struct ChannelCommands {
    /// The most steps of matching for one `PUBSUB CHANNELS`, which runs on the event loop.
    private static let stepLimit: Int = 16 << 20

    let api: RedisAPI
    let caller: Requester?

    /// `PUBLISH channel message`
    func message(_ arguments: [ByteBuffer]) throws(CommandError) -> ChannelMessage {
        let (size, limit): (Int, Int) = (arguments[2].readableBytes, api.gate.valueByteLimit)
        guard size <= limit else {
            throw CommandError("the message has \(size) bytes, and the limit is \(limit) (--max-value-size)")
        }
        return ChannelMessage(channel: try Self.channel(arguments[1]), payload: arguments[2])
    }

    /// `SUBSCRIBE channel …`, `PSUBSCRIBE pattern …`. If one of them is invalid or denied, it subscribes to none.
    func subscription(_ arguments: [ByteBuffer], toPatterns: Bool) throws(CommandError) -> SubscriptionChange {
        guard arguments.count - 1 <= PatternIndex.countLimit || !toPatterns else {
            throw CommandError("PSUBSCRIBE takes at most \(PatternIndex.countLimit) patterns")
        }
        var topics: [Topic] = []
        for name in arguments.dropFirst().lazy.map(\.detached) {
            let topic: Topic = try toPatterns ? .pattern(ChannelPattern(name)) : .channel(Self.channel(name))
            try admit(topic.operation)
            topics.append(topic)
        }
        return .add(topics)
    }

    /// `PUBSUB CHANNELS [pattern]`, `PUBSUB NUMSUB [channel …]`, `PUBSUB NUMPAT`
    func inspect(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        switch (arguments[1].keyword, arguments.count) {
        case ("channels", 2...3):
            return try channels(matching: ChannelPattern(arguments.dropFirst(2).first ?? ByteBuffer(string: "*")))
        case ("numsub", _):
            var counts: [Reply] = []
            for name in arguments.dropFirst(2) {
                try admit(Topic.channel(name).operation)
                counts += [.bulk(name), .integer(api.subscriptions.subscriberCount(of: name))]
            }
            return .array(counts)
        case ("numpat", 2):
            try admit(ClientOperation(.status))
            return .integer(api.subscriptions.patternCount)
        default:
            return try CommandName.pubsub.help(arguments)
        }
    }

    /// Throws for every refusal, because a gate that is closed does not look at the grants.
    func admit(_ operation: ClientOperation) throws(CommandError) {
        do {
            try api.gate.admit(operation, in: RequestContext(via: .redis, by: caller))
        } catch {
            switch error {
            case .denied(let reason): throw CommandError(reason, code: "NOPERM")
            case .stopping: throw CommandError("this node is stopping: use another one", code: "CLUSTERDOWN")
            case .unsupported(let reason): throw CommandError(reason)
            }
        }
    }

    /// Like `KEYS`, it needs a grant for the pattern's literal prefix.
    private func channels(matching pattern: ChannelPattern) throws(CommandError) -> Reply {
        try admit(Topic.pattern(pattern).operation)
        let candidates: [ByteBuffer] = api.subscriptions.channels.filter { $0.begins(with: pattern.prefix) }
        let byteCount: Int = candidates.reduce(0) { $0 + $1.readableBytes }
        guard byteCount * pattern.cost <= Self.stepLimit else {
            throw CommandError("there are too many channels for this pattern: give it a longer literal prefix")
        }
        guard byteCount <= Mailbox.allowance || api.connections.unreadAnswers.haveRoom else {
            throw CommandError("too many replies of this node are unread; try again later", code: "TRYAGAIN")
        }
        return .array(candidates.filter { pattern.matches($0) && caller?.isBlind(to: $0) != true }.map(Reply.bulk))
    }

    private static func channel(_ name: ByteBuffer) throws(CommandError) -> ByteBuffer {
        guard name.readableBytes <= RequestLimits.keyBytes else {
            throw CommandError("the name of a channel has at most \(RequestLimits.keyBytes) bytes")
        }
        return name
    }
}
