import NIOCore
import RedisCommands
import StateMachines

/// A pattern for the names of channels.
struct ChannelPattern: Sendable {
    /// The pattern as the client has written it.
    let text: ByteBuffer
    /// The bytes with which every matching channel begins.
    let prefix: ByteBuffer
    /// About the most steps that matching takes for each byte of a channel; 0 if the prefix decides.
    let cost: Int
    private let glob: GlobPattern

    init(_ text: ByteBuffer) throws(CommandError) {
        glob = try GlobPattern(argument: text)
        self.text = text
        prefix = ByteBuffer(bytes: glob.prefix)
        let isPrefix: Bool = text.readableBytesView.elementsEqual(glob.prefix + [UInt8(ascii: "*")])
        cost = isPrefix ? 0 : min(text.readableBytes - prefix.readableBytes + 1, GlobPattern.wildcardByteLimit)
    }

    func matches(_ channel: ByteBuffer) -> Bool {
        cost == 0 ? channel.begins(with: prefix) : glob.matches(channel)
    }
}
