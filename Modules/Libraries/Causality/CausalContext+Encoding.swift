import StateMachines

// The encoding of a context: the number of actors as a varint, then for each actor, in order,
//
//     node         16 bytes
//     epoch        varint
//     contiguous   varint, the counter in the vector, 0 if the actor is only in the cloud
//     beyond       varint, the number of the actor's dots in the cloud
//     distances    a varint for each: the first from contiguous + 2, the others from the previous one + 1
//
// Distances cannot express a cloud that is unsorted, contains a dot twice or is adjacent to the vector. So the format
// itself enforces most of the canonical form. The decoder checks the rest: actors are sorted, and each has a dot.

extension CausalContext {
    /// Writes the canonical form.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeFields(byteLimit: encodedByteLimit) { encode(into: &$0) }
    }

    /// Writes the canonical form as part of a larger structure; at most ``encodedByteLimit`` bytes.
    package func encode(into writer: inout FieldWriter) {
        writer.writeVarint(UInt64(actorCount))
        forEachActor { actor, contiguous, beyond in
            Self.encode(actor, contiguous, beyond, into: &writer)
        }
    }

    /// An upper bound on the size of the canonical form in bytes.
    package var encodedByteLimit: Int {
        // Each dot of the cloud may belong to an actor of its own.
        ByteBuffer.varintByteLimit
            + entryCount * (NodeID.byteCount + 4 * ByteBuffer.varintByteLimit)
    }

    /// Reads the canonical form and rejects any other.
    public init(
        decoding buffer: inout ByteBuffer, limits: CausalityLimits = CausalityLimits()
    ) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            try CausalContext(decoding: &reader, limits: limits)
        }
    }

    /// Reads the canonical form as part of a larger structure.
    package init(
        decoding reader: inout FieldReader, limits: CausalityLimits = CausalityLimits()
    ) throws(DecodingFailure) {
        var decoder = ContextDecoder(limits: limits)
        for _ in 0..<(try decoder.decodeActorCount(from: &reader)) {
            _ = try decoder.decodeActor(from: &reader)
        }
        self = decoder.context
    }

    /// The number of actors in the vector or the cloud.
    package var actorCount: Int {
        var count = vector.count
        var previous: ActorID?
        for dot in cloud where dot.actor != previous {
            previous = dot.actor
            if vector[dot.actor] == 0 {
                count += 1
            }
        }
        return count
    }

    /// Calls `body` for each actor, in order, with its counter in the vector and its dots in the cloud.
    func forEachActor(_ body: (_ actor: ActorID, _ contiguous: UInt64, _ beyond: ArraySlice<Dot>) -> Void) {
        var rest = cloud[...]
        guard !rest.isEmpty else {
            // The common case.
            for entry in vector.entries {
                body(entry.actor, entry.counter, rest)
            }
            return
        }
        func visitCloud(before actor: ActorID?) {
            while let first = rest.first, actor.map({ first.actor < $0 }) ?? true {
                body(first.actor, 0, Self.popDots(of: first.actor, from: &rest))
            }
        }
        for entry in vector.entries {
            visitCloud(before: entry.actor)
            body(entry.actor, entry.counter, Self.popDots(of: entry.actor, from: &rest))
        }
        visitCloud(before: nil)
    }

    private static func popDots(of actor: ActorID, from dots: inout ArraySlice<Dot>) -> ArraySlice<Dot> {
        let end = dots.firstIndex { $0.actor != actor } ?? dots.endIndex
        defer { dots = dots[end...] }
        return dots[..<end]
    }

    /// Writes one actor of a context.
    static func encode(
        _ actor: ActorID, _ contiguous: UInt64, _ beyond: ArraySlice<Dot>, into writer: inout FieldWriter
    ) {
        writer.writeNodeID(actor.node)
        writer.writeVarint(actor.epoch)
        writer.writeVarint(contiguous)
        writer.writeVarint(UInt64(beyond.count))
        var least = contiguous + 2
        for dot in beyond {
            writer.writeVarint(dot.counter - least)
            least = dot.counter + 1
        }
    }
}

/// A builder for a context whose actors are read one after another.
struct ContextDecoder {
    private let limits: CausalityLimits
    private var entries: [Dot] = []
    private(set) var cloud: [Dot] = []
    private var last: ActorID?

    init(limits: CausalityLimits) {
        self.limits = limits
    }

    /// The context that has been read so far.
    var context: CausalContext {
        CausalContext(vector: VersionVector(sorted: entries), cloud: cloud)
    }

    /// Reads the number of actors. If there are several, it reserves space for as many as the remaining bytes can hold.
    mutating func decodeActorCount(from reader: inout FieldReader) throws(DecodingFailure) -> Int {
        let count = try reader.decodeCount(limit: limits.actors, "actors")
        if count > 1 { entries.reserveCapacity(min(count, reader.readableBytes / NodeID.byteCount)) }
        return count
    }

    /// Reads the next actor. Its dots beyond the vector are those of ``cloud`` from `start` on.
    mutating func decodeActor(
        from reader: inout FieldReader
    ) throws(DecodingFailure) -> (actor: ActorID, contiguous: UInt64, start: Int) {
        let actor = ActorID(
            node: try reader.decodeNodeID("actor's node"), epoch: try reader.decodeVarint("actor's epoch"))
        if let last {
            guard last < actor else { throw .invalid("order of actors") }
        }
        last = actor
        let contiguous = try reader.decodeCounter("contiguous counter")
        let count = try reader.decodeCount(limit: limits.cloud - cloud.count, "cloud")
        guard contiguous > 0 || count > 0 else { throw .invalid("actor without a dot") }
        if contiguous > 0 {
            let entry: Dot = Dot(actor: actor, counter: contiguous)
            // A literal costs half as much as to grow an empty array.
            if entries.capacity == 0 { entries = [entry] } else { entries.append(entry) }
        }
        let start = cloud.count
        var least = contiguous + 2
        for _ in 0..<count {
            let counter = try reader.decodeCounter(from: least, "dot of the cloud")
            cloud.append(Dot(actor: actor, counter: counter))
            least = counter + 1
        }
        return (actor, contiguous, start)
    }
}

extension FieldReader {
    /// Reads a counter that is encoded as its distance from the least possible value.
    @inline(__always)
    mutating func decodeCounter(
        from least: UInt64 = 0, _ field: @autoclosure () -> String
    ) throws(DecodingFailure) -> UInt64 {
        let (counter, overflow) = try decodeVarint(field()).addingReportingOverflow(least)
        guard !overflow, counter <= Dot.counterLimit else { throw .invalid(field()) }
        return counter
    }
}
