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

    /// Writes the request, without allocations other than the buffer's.
    package func encode(into buffer: inout ByteBuffer) { encode(into: &buffer, trace: nil) }

    /// Writes the request with a trace context. The fields have to be in the order of their tags.
    package func encode(into buffer: inout ByteBuffer, trace: TraceCarrier?) {
        encodeUpToTrace(into: &buffer)
        trace?.encodeField(into: &buffer)
        if case .read(_, _, _, let hash?) = self { buffer.writeExtension(.knownHash) { $0.writeInteger(hash) } }
        if case .coordinate(.atomic(let command), _, _) = self, let origin = command.origin {
            buffer.writeExtension(.origin) { $0.writeNodeID(origin) }
        }
    }

    private func encodeUpToTrace(into buffer: inout ByteBuffer) {
        switch self {
        case .read(let key, let view, let generation, _):
            let limit = 1 + PlacementView.byteCount + ByteBuffer.prefixedByteLimit(key.readableBytes)
            buffer.writeFields(byteLimit: limit + ReapGeneration.fieldByteLimit + 11) { writer in
                writer.writeInteger(Tag.read.rawValue)
                view.encode(into: &writer)
                writer.writePrefixed(key)
            }
            generation.encodeField(into: &buffer)
        case .store(let key, let object, let purpose, let generation):
            let limit =
                1 + PlacementView.byteCount + ByteBuffer.prefixedByteLimit(key.readableBytes) + object.encodedByteLimit
            buffer.writeFields(byteLimit: limit + ReapGeneration.fieldByteLimit + 3) { writer in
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
            }
            generation.encodeField(into: &buffer)
            if case .write(let view) = purpose, view.asksForUnseen { buffer.writeExtension(.asksForUnseen) { _ in } }
        case .time:
            buffer.writeFields(byteLimit: 1) { $0.writeInteger(Tag.time.rawValue) }
        case .coordinate(let request, let view, let lease):
            let limit = 1 + PlacementView.byteCount + WriteLease.byteCount + request.encodedByteLimit
            buffer.writeFields(byteLimit: limit) { writer in
                writer.writeInteger((lease == nil ? Tag.coordinate : .coordinateWithLease).rawValue)
                view.encode(into: &writer)
                if let lease {
                    lease.start.encode(into: &writer)
                    writer.writeInteger(lease.duration)
                }
                request.encode(into: &writer)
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
            try PeerRequest(decoding: &reader)
        }
        guard buffer.readableBytes > 0 else { return }
        let hasGeneration: Bool =
            switch self {
            case .read, .store: true
            case .coordinate, .time: false
            }
        var (generation, asksForUnseen): (ReapGeneration, Bool) = (.first, false)
        var (knownHash, origin): (UInt64?, NodeID?)
        try buffer.decodeExtensions("replica request") { (tag, field) throws(DecodingFailure) in
            if tag == .trace { trace = try TraceCarrier(decoding: &field) }
            if tag == .asksForUnseen { asksForUnseen = true }
            if tag == .knownHash { knownHash = try field.decodeInteger(as: UInt64.self, "hash of a copy") }
            if tag == .origin { origin = try field.decodeNodeID("origin") }
            if tag == .generation, hasGeneration { generation = try ReapGeneration(decoding: &field) }
        }
        switch self {
        case .read(let key, let view, _, _):
            self = .read(key: key, view: view, generation: generation, knownHash: knownHash)
        case .store(let key, let object, var purpose, _):
            if case .write(var view) = purpose {
                view.asksForUnseen = asksForUnseen
                purpose = .write(view)
            }
            self = .store(key: key, object: object, purpose: purpose, generation: generation)
        case .coordinate(.atomic(var command), let view, let lease):
            command.origin = origin
            self = .coordinate(.atomic(command), view: view, lease: lease)
        case .coordinate, .time:
            break
        }
    }

    private init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try reader.decodeInteger("replica request")) else {
            throw .invalid("replica request")
        }
        switch tag {
        case .read:
            let view = try PlacementView(decoding: &reader)
            self = .read(key: try reader.decodeKey(), view: view)
        case .write:
            let view = try PlacementView(decoding: &reader)
            self = try Self.store(decoding: &reader, purpose: .write(view))
        case .fallback:
            self = try Self.store(decoding: &reader, purpose: .fallback)
        case .repair:
            self = try Self.store(decoding: &reader, purpose: .repair)
        case .coordinate:
            let view = try PlacementView(decoding: &reader)
            self = .coordinate(try WriteRequest(decoding: &reader), view: view, lease: nil)
        case .coordinateWithLease:
            let view = try PlacementView(decoding: &reader)
            let start = try NodeTime(decoding: &reader)
            let lease = WriteLease(start: start, duration: try reader.decodeInteger("duration of a lease"))
            self = .coordinate(try WriteRequest(decoding: &reader), view: view, lease: lease)
        case .time:
            self = .time
        }
    }

    private static func store(
        decoding reader: inout FieldReader, purpose: StorePurpose
    ) throws(DecodingFailure) -> PeerRequest {
        let key = try reader.decodeKey()
        return .store(key: key, object: try Object(decoding: &reader), purpose: purpose)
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
