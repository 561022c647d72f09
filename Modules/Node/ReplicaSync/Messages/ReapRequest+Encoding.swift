import Causality
import Ring
import StateMachines

// A tag of one byte, then its fields. Numbers are varints, and entries are as in an offer.
//
//     1   poll       generation, sequence number
//     2   confirm    entries
//     3   drop       entries
//
// A survey: generation, condition in one byte, incidents, sequence number, partitions as in PartitionSet+Encoding.
// A summary: generation; paused, pending and revalidating, one byte each; reaped keys; quarantined keys; the number of
// blocking members, and their IDs.

extension ReapRequest {
    private enum Tag: UInt8 {
        case poll = 1
        case confirm, drop
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .poll(let generation, let sequence):
            buffer.writeInteger(Tag.poll.rawValue)
            buffer.writeVarint(generation.number)
            buffer.writeVarint(sequence)
        case .confirm(let entries):
            buffer.writeInteger(Tag.confirm.rawValue)
            OfferRequest.encode(entries, into: &buffer)
        case .drop(let entries):
            buffer.writeInteger(Tag.drop.rawValue)
            OfferRequest.encode(entries, into: &buffer)
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("request of a reaper")) {
        case .poll:
            self = .poll(try ReapGeneration(decoding: &buffer), since: try buffer.decodeVarint("sequence number"))
        case .confirm: self = .confirm(try OfferRequest.decodeEntries(from: &buffer))
        case .drop: self = .drop(try OfferRequest.decodeEntries(from: &buffer))
        case nil: throw .invalid("request of a reaper")
        }
    }
}

extension StoreSurvey {
    func encode(into buffer: inout ByteBuffer) {
        buffer.writeVarint(generation.number)
        buffer.writeInteger(condition.rawValue)
        buffer.writeVarint(incidents)
        buffer.writeVarint(sequence)
        used.encode(into: &buffer)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let generation = try ReapGeneration(decoding: &buffer)
        guard let condition = Condition(rawValue: try buffer.decodeInteger("condition of a store")) else {
            throw .invalid("condition of a store")
        }
        self.init(
            generation: generation, condition: condition, incidents: try buffer.decodeVarint("incidents"),
            sequence: try buffer.decodeVarint("sequence number"), used: try PartitionSet(decoding: &buffer))
    }
}

extension ReapSummary {
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeVarint(generation.number)
        for flag in [isPaused, isPending, isRevalidating] { buffer.writeInteger(UInt8(flag ? 1 : 0)) }
        for number in [reapedKeys, quarantinedKeys, blockers.count] { buffer.writeNumber(number) }
        for node in blockers { buffer.writeNodeID(node) }
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init()
        generation = try ReapGeneration(decoding: &buffer)
        isPaused = try buffer.decodeFlag("paused")
        isPending = try buffer.decodeFlag("pending")
        isRevalidating = try buffer.decodeFlag("revalidating")
        reapedKeys = try buffer.decodeNumber("reaped keys")
        quarantinedKeys = try buffer.decodeNumber("quarantined keys")
        for _ in 0..<(try buffer.decodeCount(limit: Self.blockerLimit, "blocking members")) {
            blockers.append(try buffer.decodeNodeID("blocking member"))
        }
    }
}
