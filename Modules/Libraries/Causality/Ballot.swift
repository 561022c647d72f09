import StateMachines

/// The number of one attempt to change a key atomically. A replica votes only in the highest one that it has seen.
package struct Ballot: Hashable, Sendable {
    /// Comes first, so that the ballots of a reaped register are lower than all that follow the reaping.
    package let generation: ReapGeneration
    package let round: UInt64
    /// The start of the proposer's process. With ``attempt``, it makes the ballot unique without a write to the disk.
    package let bootID: UInt64
    /// The number of the attempt in that process.
    package let attempt: UInt64

    /// Lower than any ballot in use.
    package static var zero: Ballot { Ballot(generation: .first, round: 0, bootID: 0, attempt: 0) }

    package init(generation: ReapGeneration, round: UInt64, bootID: UInt64, attempt: UInt64) {
        self.generation = generation
        self.round = round
        self.bootID = bootID
        self.attempt = attempt
    }

    /// Returns a higher ballot for a proposer in a generation.
    package func next(in current: ReapGeneration, bootID: UInt64, attempt: UInt64) -> Ballot {
        Ballot(generation: max(generation, current), round: min(round, .max - 1) + 1, bootID: bootID, attempt: attempt)
    }
}

extension Ballot: Comparable {
    package static func < (left: Ballot, right: Ballot) -> Bool {
        (left.generation, left.round, left.bootID, left.attempt)
            < (right.generation, right.round, right.bootID, right.attempt)
    }
}

extension Ballot {
    static let encodedByteLimit = 8 + 3 * ByteBuffer.varintByteLimit

    func encode(into writer: inout FieldWriter) {
        writer.writeVarint(generation.number)
        writer.writeVarint(round)
        writer.writeInteger(bootID)
        writer.writeVarint(attempt)
    }

    init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        generation = ReapGeneration(try reader.decodeVarint("generation of a ballot"))
        round = try reader.decodeVarint("round of a ballot")
        bootID = try reader.decodeInteger("boot ID of a ballot")
        attempt = try reader.decodeVarint("attempt of a ballot")
    }
}
