import Coordinator
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import RedisCommands
import StateMachines

/// A command that changes the subscriptions of its connection.
enum SubscriptionChange {
    case add([Topic])
    /// Without names, it removes all channels, or all patterns.
    case remove([ByteBuffer], arePatterns: Bool)
    /// Subscribes to the commands of all clients.
    case monitor
}

/// Checks the arguments of the commands for channels, and the grants that they need.
struct ChannelCommands {
    let api: RedisAPI
    let caller: Requester?
    /// The database that the client has selected.
    let database: Int

    /// `PUBLISH channel message`
    func message(_ arguments: [ByteBuffer]) throws(CommandError) -> ChannelMessage {
        let size = arguments[2].readableBytes
        let limit = api.configuration.databases?.valueBytes ?? api.gate.valueByteLimit
        guard size <= limit else {
            let setting = api.configuration.databases?.valueSetting ?? "--max-value-size"
            throw CommandError(.refused, "the message has \(size) bytes, and the limit is \(limit) (\(setting))")
        }
        let channel: ByteBuffer = try Self.channel(arguments[1])
        return api.audience == .atomic
            ? ChannelMessage(channel: channel, payload: arguments[2], in: database, by: caller)
            : ChannelMessage(channel: channel, payload: arguments[2], for: api.audience)
    }

    /// `SUBSCRIBE channel …`, `PSUBSCRIBE pattern …`. If one of them is invalid or denied, it subscribes to none.
    func topics(_ arguments: [ByteBuffer], arePatterns: Bool) throws(CommandError) -> [Topic] {
        guard arguments.count - 1 <= PatternIndex.countLimit || !arePatterns else {
            throw CommandError(.refused, "PSUBSCRIBE takes at most \(PatternIndex.countLimit) patterns")
        }
        var topics: [Topic] = []
        for name in arguments.dropFirst().lazy.map(\.detached) {
            let topic: Topic = try arePatterns ? .pattern(ChannelPattern(name)) : .channel(Self.channel(name))
            try admit(api.audience == .shared ? topic.operation : api.audience.operation(.subscribe, on: topic.prefix))
            topics.append(topic)
        }
        return topics
    }

    /// `PUBSUB`
    func question(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard api.audience == .atomic, let caller else {
            return try SubscriptionQuestions.command(arguments) { _ in true }
        }
        guard caller.sharesChannels || arguments[1].keyword != "channels" else {
            throw CommandError(
                "the token \(caller.tokenName) may not list the channels of all databases: create one with --channel",
                code: "NOPERM")
        }
        return try SubscriptionQuestions.command(arguments) {
            caller.may(ChannelMessage.Audience.atomic.operation(.subscribe, on: $0))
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
            case .unsupported(let reason), .lacksData(let reason): throw CommandError(.refused, reason)
            case .standby: throw CommandError(.refused, GateRefusal.standbyReason)
            }
        }
    }

    /// Returns an argument if it is not too long for a channel.
    static func channel(_ name: ByteBuffer) throws(CommandError) -> ByteBuffer {
        guard name.readableBytes <= RequestLimits.keyBytes else {
            throw CommandError(.refused, "the name of a channel has at most \(RequestLimits.keyBytes) bytes")
        }
        return name
    }
}

extension ChannelMessage.Audience {
    /// Returns what the gate has to admit for a channel.
    func operation(_ kind: ClientOperation.Kind, on channel: ByteBuffer) -> ClientOperation {
        switch self {
        case .shared: ClientOperation(kind, of: .key(channel))
        case .atomic:
            ClientOperation(
                kind, of: KeyEvents.database(ofChannel: channel).map { .atomicDatabase($0) } ?? .atomicChannels(channel)
            )
        case .atomicPorts: ClientOperation(.connections)
        case .sentinel: ClientOperation(.status)
        }
    }
}

extension Refusal {
    static let notifications = Refusal(
        "a subscription to keyspace notifications",
        because: "this port does not publish changes or expiries of keys. Read the feed at /v1/changes"
            + Omission.atomicPort)
}
