import KeyQueries
import NIOCore
import NodeGate
import RedisCommands

// A script does not publish by itself, because it may run several times, and at another node. Its program returns the
// messages, and this node publishes them for its client.

extension Program.Script {
    /// Whether the script may call `PUBLISH`. Later commands of its connection then wait for it, in case it does.
    var mayPublish: Bool {
        let word = "publish".utf8
        return arguments.contains { $0.readableBytes == word.count && $0.keyword == "publish" }
            || source.withUnsafeReadableBytes { bytes in
                bytes.indices.contains { start in
                    bytes[start] | 0x20 == word.first && bytes[start...].starts(with: word) { $0 | 0x20 == $1 }
                }
            }
    }

    /// Returns the prefixes of the channels to which the script may publish for a client; `nil` if it does not publish.
    ///
    /// So a script is ended before it has any effect. The gate still decides about each message.
    func channels(for caller: Requester?) -> [ByteBuffer]? {
        mayPublish ? caller?.writablePrefixes ?? [ByteBuffer()] : nil
    }
}

extension Publications {
    /// Returns the messages in the output of a program that has channels.
    ///
    /// - Parameters:
    ///   - output: The array of its replies.
    ///   - indices: For each of its steps, the index of the reply among those that the client gets.
    static func entries(in output: Reply, indices: [Int]) -> [Entry] {
        Outbox.messages(in: output.elements.last ?? .null).filter { indices.indices.contains($0.step) }.map {
            (ChannelMessage(channel: $0.channel, payload: $0.payload), indices[$0.step], isOfScript: true)
        }
    }

    /// Returns the rounds that publish the messages in the output of a single script, and end with its reply.
    static func following(script output: Reply) -> Command {
        Publications(entries(in: output, indices: [0]), completing: [output.onlyElement], as: { $0[0] }).next()
    }
}
