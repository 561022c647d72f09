import StateMachines

/// What a ``DatabaseStep`` returns. The output of a program has one for each step that has run.
package struct StepOutput: Equatable, Sendable {
    /// A message that the step's sender has to publish.
    package struct Message: Equatable, Sendable {
        /// The index of the call whose reply has to become the number of the subscribers.
        package let call: Int?
        package let channel: ByteBuffer
        package let payload: ByteBuffer
    }

    package var reply: Reply = .null
    /// Whether the step has changed any row.
    package var hasWritten: Bool = false
    package var messages: [Message] = []
    /// How long each call has taken.
    package var microseconds: [Int] = []
    /// The commands that its scripts have called, if it is monitored.
    package var scriptCommands: [[ByteBuffer]] = []
    /// The command that has to wait in place of this one; empty if the reply is final.
    package var sequel: [ByteBuffer] = []

    init() {}

    var encoded: ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer(capacity: reply.packedByteLimit + 16)
        reply.pack(into: &bytes)
        bytes.writeInteger(UInt8(hasWritten ? 1 : 0))
        bytes.writeVarint(UInt64(messages.count))
        for message in messages {
            bytes.writeVarint(UInt64(message.call.map { $0 + 1 } ?? 0))
            bytes.writePrefixed(message.channel)
            bytes.writePrefixed(message.payload)
        }
        bytes.writeVarint(UInt64(microseconds.count))
        for time in microseconds { bytes.writeVarint(UInt64(time)) }
        bytes.writeVarint(UInt64(scriptCommands.count))
        for command in scriptCommands { bytes.writeStrings(command) }
        bytes.writeStrings(sequel)
        return bytes
    }

    /// Decodes the output of a program.
    package static func all(in output: ByteBuffer) throws(DecodingFailure) -> [StepOutput] {
        var (rest, all): (ByteBuffer, [StepOutput]) = (output, [])
        repeat { all.append(try StepOutput(decoding: &rest)) } while rest.readableBytes > 0
        return all
    }

    private init(decoding bytes: inout ByteBuffer) throws(DecodingFailure) {
        func number(_ field: String) throws(DecodingFailure) -> Int { try bytes.decodeCount(limit: .max, field) }
        reply = try Reply.unpack(from: &bytes, depth: 0)
        hasWritten = try bytes.decodeCount(limit: 1, "written") == 1
        for _ in 0..<(try number("messages")) {
            let call: Int = try number("call")
            try messages.append(
                Message(
                    call: call == 0 ? nil : call - 1, channel: bytes.decodePrefixed(limit: .max, "channel"),
                    payload: bytes.decodePrefixed(limit: .max, "message")))
        }
        for _ in 0..<(try number("times")) { microseconds.append(try number("time")) }
        for _ in 0..<(try number("commands")) { scriptCommands.append(try bytes.decodeStrings("command")) }
        sequel = try bytes.decodeStrings("command")
    }
}
