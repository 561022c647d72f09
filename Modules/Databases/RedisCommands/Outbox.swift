import Coordinator
import StateMachines

/// The messages that the scripts of a program have published.
///
/// A program may run several times, so it sends nothing. Its output has the messages, and the node that has the
/// client's connection publishes them.
package struct Outbox {
    package struct Message: Equatable {
        /// The index of the script among the program's steps.
        package let step: Int
        package let channel: ByteBuffer
        package let payload: ByteBuffer
    }

    static let countLimit = 10_000
    /// The maximum size of all channels and payloads, in bytes. It has room for the largest value.
    static let byteLimit = 8 << 20

    /// The index of the step that runs.
    var step = 0
    private let channels: [ByteBuffer]?
    private let payloadLimit: Int
    private var messages: [Message] = []
    private var byteCount = 0

    /// Creates an outbox for the ``Program/channels`` of a program.
    package init(for channels: [ByteBuffer]?, payloadLimit: Int) {
        (self.channels, self.payloadLimit) = (channels, payloadLimit)
    }

    /// Adds a message. Throws if it cannot be published, so that the program's writes do not go unannounced.
    package mutating func add(_ payload: ByteBuffer, to channel: ByteBuffer) throws(RequestFailure) {
        func refusal(_ reason: String) -> RequestFailure { .invalid("\(reason). The script had no effect") }
        guard let channels else {
            throw refusal("a script can publish only if its source or an argument has the word 'publish'")
        }
        guard channels.contains(where: { channel.begins(with: $0) }) else {
            throw .denied("the token may not publish to '\(channel.excerpt)'. The script had no effect")
        }
        guard channel.readableBytes <= RequestLimits.keyBytes else {
            throw refusal("the name of a channel has at most \(RequestLimits.keyBytes) bytes")
        }
        guard payload.readableBytes <= payloadLimit else {
            throw refusal(
                "the message has \(payload.readableBytes) bytes, and the limit is \(payloadLimit) (--max-value-size)")
        }
        byteCount += channel.readableBytes + payload.readableBytes
        guard messages.count < Self.countLimit, byteCount <= Self.byteLimit else {
            throw refusal("scripts publish at most \(Self.countLimit) messages, with \(Self.byteLimit) bytes together")
        }
        messages.append(Message(step: step, channel: channel, payload: payload))
    }

    /// The last element of the program's output.
    var reply: Reply { .array(messages.flatMap { [.integer($0.step), .bulk($0.channel), .bulk($0.payload)] }) }

    /// Returns the messages in the last element of an output.
    package static func messages(in reply: Reply) -> [Message] {
        guard case .array(let fields) = reply else { return [] }
        return stride(from: 2, to: fields.count, by: 3).compactMap { index in
            guard
                case (.integer(let step), .bulk(let channel), .bulk(let payload)) = (
                    fields[index - 2], fields[index - 1], fields[index]
                )
            else { return nil }
            return Message(step: step, channel: channel, payload: payload)
        }
    }
}
