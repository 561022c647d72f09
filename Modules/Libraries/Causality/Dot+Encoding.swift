import StateMachines

extension FieldWriter {
    /// The maximum size of a dot in bytes.
    package static let dotByteLimit = NodeID.byteCount + 2 * ByteBuffer.varintByteLimit

    /// Writes node, epoch and counter.
    package mutating func writeDot(_ dot: Dot) {
        writeNodeID(dot.actor.node)
        writeVarint(dot.actor.epoch)
        writeVarint(dot.counter)
    }
}

extension FieldReader {
    /// Decodes a dot from ``FieldWriter/writeDot(_:)``.
    package mutating func decodeDot() throws(DecodingFailure) -> Dot {
        let node = try decodeNodeID("node of a dot")
        let epoch = try decodeVarint("epoch of a dot")
        let counter = try decodeVarint("counter of a dot")
        guard (1...Dot.counterLimit).contains(counter) else { throw .invalid("counter of a dot") }
        return Dot(actor: ActorID(node: node, epoch: epoch), counter: counter)
    }
}
