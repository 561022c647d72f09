import KeyQueries
import NIOCore
import NodeGate
import RedisCommands
import StateMachines

/// `PUBSUB`, which tells about the subscribers of all members that `PUBLISH` reaches.
enum SubscriptionQuestions {
    /// The most steps of matching for one `PUBSUB CHANNELS`, which runs on the event loop.
    private static let stepLimit: Int = 16 << 20
    private static let tooMany: Reply = Reply(
        .refused, "there are too many channels or patterns for one answer: ask for fewer, or with a longer prefix")

    /// `PUBSUB CHANNELS [pattern]`, `PUBSUB NUMSUB [channel …]`, `PUBSUB NUMPAT`
    static func command(_ arguments: [ByteBuffer], showing isVisible: @escaping (ByteBuffer) -> Bool)
        throws(CommandError) -> Command
    {
        switch (arguments[1].keyword, arguments.count) {
        case ("channels", 2...3):
            let pattern = try ChannelPattern(arguments.dropFirst(2).first ?? ByteBuffer(string: "*"))
            return poll(.channels(prefix: pattern.prefix)) { counts in
                guard counts.keys.reduce(0, { $0 + $1.readableBytes }) * pattern.cost <= stepLimit else {
                    return tooMany
                }
                return .array(counts.keys.filter(pattern.matches).filter(isVisible).map(Reply.bulk))
            }
        case ("numsub", _):
            let names: ArraySlice<ByteBuffer> = arguments.dropFirst(2)
            let channels: Set<ByteBuffer> = Set(try names.map(ChannelCommands.channel))
            guard channels.count <= RedisQuestion.channelLimit,
                channels.reduce(0, { $0 + $1.readableBytes }) <= RedisAnswer.byteLimit
            else { return .reply(tooMany) }
            return poll(.subscribers(of: Array(channels))) { counts in
                .array(names.flatMap { [.bulk($0), .integer(isVisible($0) ? counts[$0] ?? 0 : 0)] })
            }
        case ("numpat", 2):
            return poll(.patterns) { .integer($0.count) }
        default:
            return .reply(try CommandName.pubsub.help(arguments))
        }
    }

    /// Returns the command that asks all members, and makes its reply from the number of subscribers of each name.
    private static func poll(_ question: RedisQuestion, reply: @escaping ([ByteBuffer: Int]) -> Reply) -> Command {
        let query = Command.Query.poll(question) { result in
            if let failure = result.failure { return .reply(Reply(failure)) }
            var counts: [ByteBuffer: Int] = [:]
            for answer in result.answers.values {
                guard let entries = answer.entries else { return .reply(tooMany) }
                for entry in entries { counts[entry.name, default: 0] += entry.count }
            }
            return .reply(reply(counts))
        }
        return .query(query)
    }
}
