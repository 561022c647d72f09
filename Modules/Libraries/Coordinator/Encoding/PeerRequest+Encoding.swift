import Causality
import Ring
import StateMachines

// A tag of one byte, then its fields. A view has 24 bytes: measure, digest, fingerprint. A key has a length prefix.
//
//     1   read                   view, key
//     2   store, a write         view, key, object
//     3   store, as fallback     key, object
//     4   store, repair          key, object
//     5   coordinate             view, WriteRequest+Encoding
//     6   coordinate             view, lease: boot ID and time of the receiver, nanoseconds, 8 bytes each; then as 5
//     7   time
//
// Extension fields: of a read or a store, the generation; of 1, the hash of the reader's copy;
// of 2, that the write has no context; of an atomic operation, its origin; of any, a TraceCarrier.

extension PeerRequest {
    private enum Tag: UInt8 {
        case read = 1
        case write, fallback, repair, coordinate, coordinateWithLease, time
    }

    /// The extension fields of a request.
    private struct Fields {
        var generation: ReapGeneration = .first
        var asksForUnseen: Bool = false
        var knownHash: UInt64?
        var origin: NodeID?

        init(decoding reader: inout FieldReader, hasGeneration: Bool, trace: inout TraceCarrier?)
            throws(DecodingFailure)
        {
            try reader.decodeExtensions("replica request") { (tag, field) throws(DecodingFailure) in
                if tag == .knownHash {
                    knownHash = try field.decodeInteger(as: UInt64.self, "hash of a copy")
                } else if tag == .asksForUnseen {
                    asksForUnseen = true
                } else if tag == .generation, hasGeneration {
                    generation = try ReapGeneration(decoding: &field)
                } else if tag == .origin {
                    origin = try field.decodeNodeID("origin")
                } else if tag == .trace {
                    trace = try TraceCarrier(decoding: &field)
                }
            }
        }
    }

    /// The most that a request takes besides its key, its object or write, and its trace context.
    private static let overhead: Int =
        1 + PlacementView.byteCount + WriteLease.byteCount + ByteBuffer.varintByteLimit
        + ReapGeneration.fieldByteLimit + ExtensionTag.overhead + NodeID.byteCount

    /// An upper bound for the size of the request without a trace context.
    package var encodedByteLimit: Int {
        switch self {
        case .read(let key, _, _, _): Self.overhead + key.readableBytes
        case .store(let key, let object, _, _): Self.overhead + key.readableBytes + object.encodedByteLimit
        case .coordinate(let request, _, _): Self.overhead + request.encodedByteLimit
        case .time: 1
        }
    }

    /// Writes the request, without allocations other than the buffer's.
    package func encode(into buffer: inout ByteBuffer) { encode(into: &buffer, trace: nil) }

    /// Writes the request with a trace context.
    package func encode(into buffer: inout ByteBuffer, trace: TraceCarrier?) {
        buffer.writeFields(byteLimit: encodedByteLimit + (trace?.fieldByteLimit ?? 0)) {
            encode(into: &$0, trace: trace)
        }
    }

    /// Writes the request as part of a larger structure. The fields have to be in the order of their tags.
    package func encode(into writer: inout FieldWriter, trace: TraceCarrier?) {
        switch self {
        case .read(let key, let view, let generation, let knownHash):
            writer.writeInteger(Tag.read.rawValue)
            view.encode(into: &writer)
            writer.writePrefixed(key)
            generation.encodeField(into: &writer)
            trace?.encodeField(into: &writer)
            if let knownHash { writer.writeExtension(.knownHash) { $0.writeInteger(knownHash) } }
        case .store(let key, let object, let purpose, let generation):
            switch purpose {
            case .write(let view):
                writer.writeInteger(Tag.write.rawValue)
                view.encode(into: &writer)
            case .fallback:
                writer.writeInteger(Tag.fallback.rawValue)
            case .repair:
                writer.writeInteger(Tag.repair.rawValue)
            }
            writer.writePrefixed(key)
            object.encode(into: &writer)
            generation.encodeField(into: &writer)
            if case .write(let view) = purpose, view.asksForUnseen { writer.writeExtension(.asksForUnseen) { _ in } }
            trace?.encodeField(into: &writer)
        case .time:
            writer.writeInteger(Tag.time.rawValue)
            trace?.encodeField(into: &writer)
        case .coordinate(let request, let view, let lease):
            writer.writeInteger((lease == nil ? Tag.coordinate : .coordinateWithLease).rawValue)
            view.encode(into: &writer)
            if let lease {
                lease.start.encode(into: &writer)
                writer.writeInteger(lease.duration)
            }
            request.encode(into: &writer)
            trace?.encodeField(into: &writer)
            if case .atomic(let command) = request, let origin = command.origin {
                writer.writeExtension(.origin) { $0.writeNodeID(origin) }
            }
        }
    }

    /// Decodes a request that fills the buffer. Key and values are slices of it, so copy what you keep.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        var trace: TraceCarrier?
        try self.init(decoding: &buffer, trace: &trace)
    }

    /// Decodes a request like ``init(decoding:)``, and sets `trace` if the request has a trace context.
    package init(decoding buffer: inout ByteBuffer, trace: inout TraceCarrier?) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            try PeerRequest(decoding: &reader, trace: &trace)
        }
    }

    /// Decodes a request that takes all bytes which the reader has left.
    package init(decoding reader: inout FieldReader, trace: inout TraceCarrier?) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try reader.decodeInteger("replica request")) else {
            throw .invalid("replica request")
        }
        switch tag {
        case .read:
            let (view, key): (PlacementView, ByteBuffer) = (
                try PlacementView(decoding: &reader), try reader.decodeKey()
            )
            let fields: Fields = try Fields(decoding: &reader, hasGeneration: true, trace: &trace)
            self = .read(key: key, view: view, generation: fields.generation, knownHash: fields.knownHash)
        case .write, .fallback, .repair:
            var view: PlacementView? = tag == .write ? try PlacementView(decoding: &reader) : nil
            let (key, object): (ByteBuffer, Object) = (try reader.decodeKey(), try Object(decoding: &reader))
            let fields: Fields = try Fields(decoding: &reader, hasGeneration: true, trace: &trace)
            view?.asksForUnseen = fields.asksForUnseen
            let purpose: StorePurpose = view.map { .write($0) } ?? (tag == .fallback ? .fallback : .repair)
            self = .store(key: key, object: object, purpose: purpose, generation: fields.generation)
        case .coordinate, .coordinateWithLease:
            let view: PlacementView = try PlacementView(decoding: &reader)
            var lease: WriteLease?
            if tag == .coordinateWithLease {
                let start: NodeTime = try NodeTime(decoding: &reader)
                lease = WriteLease(start: start, duration: try reader.decodeInteger("duration of a lease"))
            }
            var request: WriteRequest = try WriteRequest(decoding: &reader)
            if let origin = try Fields(decoding: &reader, hasGeneration: false, trace: &trace).origin,
                case .atomic(var command) = request
            {
                command.origin = origin
                request = .atomic(command)
            }
            self = .coordinate(request, view: view, lease: lease)
        case .time:
            _ = try Fields(decoding: &reader, hasGeneration: false, trace: &trace)
            self = .time
        }
    }
}

extension WriteLease {
    /// The size of a lease in bytes.
    static let byteCount = NodeTime.byteCount + 8
}

extension NodeTime {
    /// The size of a reading in bytes.
    static let byteCount = 16

    func encode(into writer: inout FieldWriter) {
        writer.writeInteger(bootID)
        writer.writeInteger(instant.nanoseconds)
    }

    init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        let bootID = try reader.decodeInteger(as: UInt64.self, "boot ID")
        self.init(bootID: bootID, instant: Instant(nanoseconds: try reader.decodeInteger("time of a node")))
    }
}

extension PlacementView {
    /// The size of a view in bytes.
    static let byteCount = 24

    /// Writes 24 bytes: the epoch's measure and digest, the fingerprint.
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeFields(byteLimit: Self.byteCount) { encode(into: &$0) }
    }

    func encode(into writer: inout FieldWriter) {
        writer.writeInteger(epoch.measure)
        writer.writeInteger(epoch.digest)
        writer.writeInteger(fingerprint)
    }

    /// Decodes what ``encode(into:)`` wrote.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            try PlacementView(decoding: &reader)
        }
    }

    init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        let measure = try reader.decodeInteger(as: UInt64.self, "view of a partition")
        let digest = try reader.decodeInteger(as: UInt64.self, "view of a partition")
        let fingerprint = try reader.decodeInteger(as: UInt64.self, "view of a partition")
        self.init(epoch: RingEpoch(measure: measure, digest: digest), fingerprint: fingerprint)
    }
}
