import StateMachines

// An object with a register. Clients never get this format.
//
//     format       1 byte, 2
//     plain        an object of format 1
//     promise      a ballot: generation and round as varints, boot ID in 8 bytes, attempt as a varint; not zero
//     ballot       that of the vote, at most the promise
//     step         varint
//     write        an object of format 1 with at most one sibling, a tombstone if the plain part has replaced it
//     lineage      the number of dots as a varint, at most 4; for each: node in 16 bytes, epoch and counter as varints

extension Register {
    /// The first byte of an object with a register.
    static let format: UInt8 = 2
    /// An upper bound on the number of bytes that ``encodeBallots(into:)`` writes.
    static let ballotsByteLimit = 2 * Ballot.encodedByteLimit + ByteBuffer.varintByteLimit

    var encodedByteLimit: Int {
        2 + plain.encodedByteLimit + Self.ballotsByteLimit + vote.write.encodedByteLimit
            + vote.lineage.count * FieldWriter.dotByteLimit
    }

    func encode(into writer: inout FieldWriter) {
        writer.writeInteger(Self.format)
        plain.encode(into: &writer)
        encodeBallots(into: &writer)
        vote.write.encode(into: &writer)
        writer.writeVarint(UInt64(vote.lineage.count))
        for dot in vote.lineage { writer.writeDot(dot) }
    }

    /// Writes the promise and the position of the vote, which identify the state of Paxos.
    func encodeBallots(into writer: inout FieldWriter) {
        promise.encode(into: &writer)
        vote.position.ballot.encode(into: &writer)
        writer.writeVarint(vote.position.step)
    }

    /// Reads what follows the format.
    static func object(decoding reader: inout FieldReader, limits: CausalityLimits) throws(DecodingFailure) -> Object {
        let plain = try part(decoding: &reader, limits: limits)
        let promise = try Ballot(decoding: &reader)
        var vote = Vote()
        let ballot = try Ballot(decoding: &reader)
        vote.position = Vote.Position(ballot, step: UInt64(try reader.decodeCount(limit: .max, "step of a vote")))
        vote.write = try part(decoding: &reader, limits: limits)
        for _ in 0..<(try reader.decodeCount(limit: Vote.lineageLimit, "lineage of a vote")) {
            vote.lineage.append(try reader.decodeDot())
        }
        guard promise != .zero, ballot <= promise, vote.write.siblings.count <= 1 else { throw .invalid("register") }
        let object = Object(plain: plain, promise: promise, vote: vote)
        guard object.vote.sibling?.content.isTombstone == vote.sibling?.content.isTombstone else {
            throw .invalid("replaced value of a vote")
        }
        return object
    }

    private static func part(
        decoding reader: inout FieldReader, limits: CausalityLimits
    ) throws(DecodingFailure) -> Object {
        guard try reader.decodeInteger(as: UInt8.self, "object format") == Object.format else {
            throw .invalid("object format")
        }
        return try Object(decodingPlain: &reader, limits: limits)
    }
}

extension Sibling.Content {
    fileprivate var isTombstone: Bool { self == .tombstone }
}
