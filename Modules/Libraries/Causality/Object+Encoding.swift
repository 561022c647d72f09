import StateMachines

// The encoding of an object: first the known writes, then the stored values.
//
//     format       1 byte, 1
//     clock        the number of actors as a varint, then for each actor its fields in a context
//                  (see CausalContext+Encoding),
//                  followed by
//         live         varint, the number of the actor's siblings
//         distances    a varint for each: its counter's distance from the least possible value, which is 1 for the
//                      first and one more than the previous counter for the others
//     bodies       for each sibling, in the order of the dots
//         timestamp    8 bytes
//         kind         1 byte: 0 tombstone, 1 value, 2 value that expires
//         expiry       8 bytes, kind 2 only
//         media type   varint length, UTF-8; kinds 1 and 2
//         value        varint length, bytes; kinds 1 and 2
//
// With one actor, one sibling and numbers below 128, the clock takes 22 bytes, and the rest takes 12 bytes plus the
// media type and the value. Register+Encoding has format 2.

extension Object {
    /// The first byte of an object.
    static let format: UInt8 = 1

    private enum Kind {
        static let tombstone: UInt8 = 0
        static let value: UInt8 = 1
        static let expiringValue: UInt8 = 2
    }

    /// Writes the canonical form.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeFields(byteLimit: encodedByteLimit) { encode(into: &$0) }
    }

    /// Writes the canonical form as part of a larger structure; at most ``encodedByteLimit`` bytes.
    package func encode(into writer: inout FieldWriter) {
        if let register { return register.encode(into: &writer) }
        writer.writeInteger(Self.format)
        encodeClock(into: &writer)
        for index in siblings.indices {
            writer.writeInteger(siblings[index].timestamp.rawValue)
            switch siblings[index].content {
            case .tombstone:
                writer.writeInteger(Kind.tombstone)
            case .value(let bytes, let contentType):
                let expiry = siblings[index].expiry
                if expiry == 0 {
                    writer.writeInteger(Kind.value)
                } else {
                    writer.writeInteger(Kind.expiringValue)
                    writer.writeInteger(expiry)
                }
                writer.writePrefixed(contentType)
                writer.writePrefixed(bytes)
            }
        }
    }

    /// Reads the canonical form and rejects any other. Values are slices of `buffer`, not copies, so the object keeps
    /// the memory of the whole buffer alive.
    public init(
        decoding buffer: inout ByteBuffer, limits: CausalityLimits = CausalityLimits()
    ) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            try Object(decoding: &reader, limits: limits)
        }
    }

    /// Reads the canonical form as part of a larger structure.
    package init(
        decoding reader: inout FieldReader, limits: CausalityLimits = CausalityLimits()
    ) throws(DecodingFailure) {
        switch try reader.decodeInteger(as: UInt8.self, "object format") {
        case Self.format: self = try Object(decodingPlain: &reader, limits: limits)
        case Register.format: self = try Register.object(decoding: &reader, limits: limits)
        default: throw .invalid("object format")
        }
    }

    /// Reads what follows the format of an object without a register.
    @inline(__always)
    init(decodingPlain reader: inout FieldReader, limits: CausalityLimits) throws(DecodingFailure) {
        // Nearly always there is one sibling, which then needs one allocation of the exact size.
        var (first, others): (Dot?, [Dot]) = (nil, [])
        let context = try Self.decodeContext(from: &reader, limits: limits) { dot in
            if first == nil { first = dot } else { others.append(dot) }
        }
        var siblings: [Sibling] = []
        if let first { siblings = [try Self.decodeBody(of: first, from: &reader, limits: limits)] }
        for dot in others { siblings.append(try Self.decodeBody(of: dot, from: &reader, limits: limits)) }
        self.init(context: context, siblings: siblings)
    }

    /// Reads an object with one value from the start of its canonical form, without the bytes of that value. Returns
    /// `nil` for any other object, and if too few bytes are given.
    package init?(outlineIn buffer: inout ByteBuffer) {
        var dots: [Dot] = []
        guard buffer.readInteger(as: UInt8.self) == Self.format,
            let context = try? buffer.decodeFields({ (reader) throws(DecodingFailure) in
                try Self.decodeContext(from: &reader, limits: CausalityLimits()) { dots.append($0) }
            }), dots.count == 1, let (timestamp, kind) = buffer.readMultipleIntegers(as: (UInt64, UInt8).self),
            let expiry: UInt64 = kind == Kind.value ? 0 : kind == Kind.expiringValue ? buffer.readInteger() : nil
        else { return nil }
        let value: Sibling = Sibling(
            dot: dots[0], timestamp: HybridTimestamp(rawValue: timestamp), expiry: expiry,
            content: .value(ByteBuffer(), contentType: ""))
        self.init(context: context, siblings: [value])
    }

    /// Reads only the context of an object.
    package static func context(
        decoding reader: inout FieldReader, limits: CausalityLimits = CausalityLimits()
    ) throws(DecodingFailure) -> CausalContext {
        switch try reader.decodeInteger(as: UInt8.self, "object format") {
        case format: return try decodeContext(from: &reader, limits: limits) { _ in }
        case Register.format: return try Register.object(decoding: &reader, limits: limits).context
        default: throw .invalid("object format")
        }
    }

    /// Writes the context and the dots of the siblings, which identify one state of a key. The counters of actors with
    /// siblings are lower by `stepsBack`.
    func encodeClock(into writer: inout FieldWriter, stepsBack: UInt64 = 0) {
        writer.writeVarint(UInt64(context.actorCount))
        var start = 0
        context.forEachActor { actor, contiguous, beyond in
            var end = start
            while end < siblings.count, siblings[end].dot.actor == actor {
                end += 1
            }
            CausalContext.encode(actor, end > start ? contiguous - stepsBack : contiguous, beyond, into: &writer)
            writer.writeVarint(UInt64(end - start))
            var least: UInt64 = 1 + stepsBack
            for index in start..<end {
                writer.writeVarint(siblings[index].dot.counter - least)
                least = siblings[index].dot.counter + 1
            }
            start = end
        }
    }

    /// An upper bound on the number of bytes that ``encodeClock(into:stepsBack:)`` writes.
    var clockByteLimit: Int {
        context.encodedByteLimit + (context.entryCount + siblings.count) * ByteBuffer.varintByteLimit
    }

    /// Reads the clock, and calls `takeSibling` with the dot of each sibling, in order.
    @inline(__always)
    private static func decodeContext(
        from reader: inout FieldReader, limits: CausalityLimits, _ takeSibling: (Dot) -> Void
    ) throws(DecodingFailure) -> CausalContext {
        var decoder = ContextDecoder(limits: limits)
        var siblingCount = 0
        for _ in 0..<(try decoder.decodeActorCount(from: &reader)) {
            let (actor, contiguous, start) = try decoder.decodeActor(from: &reader)
            let count = try reader.decodeCount(limit: limits.siblings - siblingCount, "siblings")
            siblingCount += count
            var least: UInt64 = 1
            var beyond = start
            for _ in 0..<count {
                let dot = Dot(actor: actor, counter: try reader.decodeCounter(from: least, "dot of a sibling"))
                while beyond < decoder.cloud.count, decoder.cloud[beyond] < dot {
                    beyond += 1
                }
                guard dot.counter <= contiguous || beyond < decoder.cloud.count && decoder.cloud[beyond] == dot else {
                    throw .invalid("sibling outside of the context")
                }
                takeSibling(dot)
                least = dot.counter + 1
            }
        }
        return decoder.context
    }

    private static func decodeBody(
        of dot: Dot, from reader: inout FieldReader, limits: CausalityLimits
    ) throws(DecodingFailure) -> Sibling {
        let timestamp = HybridTimestamp(rawValue: try reader.decodeInteger("timestamp"))
        let kind = try reader.decodeInteger(as: UInt8.self, "kind of sibling")
        var expiry: UInt64 = 0
        switch kind {
        case Kind.tombstone:
            return Sibling(dot: dot, timestamp: timestamp, content: .tombstone)
        case Kind.value:
            break
        case Kind.expiringValue:
            expiry = try reader.decodeInteger("expiry")
            guard expiry != 0 else { throw .invalid("expiry") }
        default:
            throw .invalid("kind of sibling")
        }
        let contentType = try reader.decodePrefixedString(limit: CausalityLimits.contentTypeBytes, "content type")
        let value = try reader.decodePrefixed(limit: limits.valueBytes, "value")
        return Sibling(
            dot: dot, timestamp: timestamp, expiry: expiry, content: .value(value, contentType: contentType))
    }

    /// An upper bound on the size of the canonical form in bytes.
    package var encodedByteLimit: Int {
        if let register { return register.encodedByteLimit }
        // Format, timestamp, kind and expiry have fixed widths.
        var count = 1 + clockByteLimit
        for index in siblings.indices {
            count += 17
            if case .value(let bytes, let contentType) = siblings[index].content {
                count += ByteBuffer.prefixedByteLimit(contentType.utf8.count)
                count += ByteBuffer.prefixedByteLimit(bytes.readableBytes)
            }
        }
        return count
    }
}
