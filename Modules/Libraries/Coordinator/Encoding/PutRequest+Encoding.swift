import Causality
import StateMachines

// A write: small fields first, the value last.
//
//     options        RequestOptions+Encoding
//     key            varint length, 1–4096 bytes
//     given          bit 0: a value (else a tombstone); 1: the context; 2: expiry; 3: return the object in the reply;
//                    bits 4–5: the precondition, 0 none, 1 unchanged, 2 absent, 3 present; 6: time to live
//                    Bit 7, alone: an atomic operation (WriteRequest+Encoding)
//     expiry         8 bytes, not 0: milliseconds since 1970; with bit 6, since the node receives the request
//     context        as in its own encoding
//     unchanged      the precondition's context
//     content type   varint length, UTF-8 of at most 255 bytes; with a value
//     value          varint length, bytes

extension PutRequest {
    private enum Given {
        static let value: UInt8 = 1 << 0
        static let context: UInt8 = 1 << 1
        static let expiry: UInt8 = 1 << 2
        static let returnsObject: UInt8 = 1 << 3
        static let unchanged: UInt8 = 1 << 4
        static let absent: UInt8 = 2 << 4
        static let present: UInt8 = 3 << 4
        static let precondition: UInt8 = 3 << 4
        static let timeToLive: UInt8 = 1 << 6
        static let all: UInt8 = 0x7f
    }

    func encode(into writer: inout FieldWriter) {
        options.encode(into: &writer)
        writer.writePrefixed(key)
        writer.writeInteger(given)
        switch expiry {
        case .never: break
        case .at(let milliseconds), .after(let milliseconds): writer.writeInteger(milliseconds)
        }
        if case .seen(let context) = seeing {
            context.encode(into: &writer)
        }
        if case .unchanged(let context) = precondition {
            context.encode(into: &writer)
        }
        if case .value(let value, let contentType) = content {
            writer.writePrefixed(contentType)
            writer.writePrefixed(value)
        }
    }

    /// An upper bound for the size of the encoded request.
    var encodedByteLimit: Int {
        var count = RequestOptions.encodedByteLimit + ByteBuffer.prefixedByteLimit(key.readableBytes) + 9
        if case .seen(let context) = seeing {
            count += context.encodedByteLimit
        }
        if case .unchanged(let context) = precondition {
            count += context.encodedByteLimit
        }
        if case .value(let value, let contentType) = content {
            count += ByteBuffer.prefixedByteLimit(contentType.utf8.count)
            count += ByteBuffer.prefixedByteLimit(value.readableBytes)
        }
        return count
    }

    /// Decodes what follows the byte `given`. The value is a slice, and may be as long as a frame: the node itself
    /// enforces its limit for clients, with an error that names it.
    init(key: ByteBuffer, options: RequestOptions, given: UInt8, decoding reader: inout FieldReader)
        throws(DecodingFailure)
    {
        guard given & ~Given.all == 0 else { throw .invalid("put") }
        let expiry: Expiry
        switch given & (Given.expiry | Given.timeToLive) {
        case 0: expiry = .never
        case Given.expiry: expiry = .at(milliseconds: try reader.decodeTime("expiry"))
        case Given.timeToLive: expiry = .after(milliseconds: try reader.decodeTime("time to live"))
        default: throw .invalid("expiry")
        }
        var seeing = WriteContext.everythingHere
        if given & Given.context != 0 {
            seeing = .seen(try CausalContext(decoding: &reader, limits: .client))
        }
        let precondition: Precondition
        switch given & Given.precondition {
        case Given.unchanged: precondition = .unchanged(since: try CausalContext(decoding: &reader, limits: .client))
        case Given.absent: precondition = .absent
        case Given.present: precondition = .present
        default: precondition = .none
        }
        var content = Sibling.Content.tombstone
        if given & Given.value != 0 {
            let contentType = try reader.decodePrefixedString(limit: CausalityLimits.contentTypeBytes, "content type")
            content = .value(try reader.decodePrefixed(limit: .max, "value"), contentType: contentType)
        }
        self.init(
            key: key, content: content, seeing: seeing, precondition: precondition, expiry: expiry,
            returnsObject: given & Given.returnsObject != 0, options: options)
    }

    private var given: UInt8 {
        var given: UInt8 =
            switch precondition {
            case .none: 0
            case .unchanged: Given.unchanged
            case .absent: Given.absent
            case .present: Given.present
            }
        if case .value = content { given |= Given.value }
        if case .seen = seeing { given |= Given.context }
        switch expiry {
        case .never: break
        case .at: given |= Given.expiry
        case .after: given |= Given.timeToLive
        }
        if returnsObject { given |= Given.returnsObject }
        return given
    }
}

extension FieldReader {
    /// Decodes milliseconds that are not 0.
    mutating func decodeTime(_ field: @autoclosure () -> String) throws(DecodingFailure) -> UInt64 {
        let milliseconds = try decodeInteger(as: UInt64.self, field())
        guard milliseconds != 0 else { throw .invalid(field()) }
        return milliseconds
    }
}
