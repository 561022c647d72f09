import Causality
import StateMachines

// An atomic operation. Bytes and media types have a length prefix.
//
//     flags        bit 0: each sibling counts; 1–2: return the result, the old value, the object;
//                  3: ignored, and set only by release 0.8; 4: zero; 5: the reader's time follows in 8 bytes
//     condition    1 byte: 0 always, 1 absent, 2 present, 3 equals and the bytes, 4 unchanged and a context,
//                  5 expires within, and both bounds in 8 bytes
//     change       1 byte: 0 none, 1 set with expiry, media type and bytes, 2 delete, 3 expire with expiry,
//                  4 increment with expiry and 8 bytes, 5 append with bytes, 8 program with bytes
//
// An expiry is 1 byte: 0 never, 1 at, 2 after, 3 that of the old value. 1 and 2 have milliseconds in 8 bytes, not 0.

extension AtomicOperation {
    package var encodedByteLimit: Int {
        var count = 44
        switch condition {
        case .always, .absent, .present, .expires: break
        case .equals(let bytes): count += ByteBuffer.prefixedByteLimit(bytes.readableBytes)
        case .unchanged(let context): count += context.encodedByteLimit
        }
        switch change {
        case .none, .delete, .expire, .increment: break
        case .set(let bytes, let type, _):
            count += ByteBuffer.prefixedByteLimit(bytes.readableBytes) + ByteBuffer.prefixedByteLimit(type.utf8.count)
        case .append(let bytes), .program(let bytes):
            count += ByteBuffer.prefixedByteLimit(bytes.readableBytes)
        }
        return count
    }

    func encode(into writer: inout FieldWriter) {
        writer.writeByte((siblings == .all ? 1 : 0) | returned.rawValue << 1 | (readerTime == 0 ? 0 : 32))
        if readerTime != 0 { writer.writeInteger(readerTime) }
        switch condition {
        case .always: writer.writeByte(0)
        case .absent: writer.writeByte(1)
        case .present: writer.writeByte(2)
        case .equals(let bytes):
            writer.writeByte(3)
            writer.writePrefixed(bytes)
        case .unchanged(let context):
            writer.writeByte(4)
            context.encode(into: &writer)
        case .expires(let times):
            writer.writeByte(5)
            writer.writeInteger(times.lowerBound)
            writer.writeInteger(times.upperBound)
        }
        switch change {
        case .none: writer.writeByte(0)
        case .set(let bytes, let contentType, let expiry):
            writer.writeByte(1)
            writer.writeExpiry(expiry)
            writer.writePrefixed(contentType)
            writer.writePrefixed(bytes)
        case .delete: writer.writeByte(2)
        case .expire(let expiry):
            writer.writeByte(3)
            writer.writeExpiry(expiry)
        case .increment(let amount, let expiry):
            writer.writeByte(4)
            writer.writeExpiry(expiry)
            writer.writeInteger(amount)
        case .append(let bytes):
            writer.writeByte(5)
            writer.writePrefixed(bytes)
        case .program(let bytes):
            writer.writeByte(8)
            writer.writePrefixed(bytes)
        }
    }

    convenience init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        let flags = try reader.decodeInteger(as: UInt8.self, "atomic operation")
        guard flags < 64, flags & 16 == 0, let returned = Returned(rawValue: flags >> 1 & 3) else {
            throw .invalid("atomic operation")
        }
        let readerTime = flags & 32 == 0 ? 0 : try reader.decodeTime("time of the reader")
        let condition = try reader.decodeCondition()
        self.init(
            try reader.decodeChange(), if: condition, siblings: flags & 1 != 0 ? .all : .latest,
            returning: returned, readerTime: readerTime)
    }
}

extension FieldWriter {
    fileprivate mutating func writeByte(_ byte: UInt8) {
        writeInteger(byte)
    }

    fileprivate mutating func writeExpiry(_ expiry: Expiry?) {
        switch expiry {
        case .never: writeByte(0)
        case .at(let milliseconds):
            writeByte(1)
            writeInteger(milliseconds)
        case .after(let milliseconds):
            writeByte(2)
            writeInteger(milliseconds)
        case nil: writeByte(3)
        }
    }
}

extension FieldReader {
    fileprivate mutating func decodeCondition() throws(DecodingFailure) -> AtomicOperation.Condition {
        switch try decodeInteger(as: UInt8.self, "condition") {
        case 0: return .always
        case 1: return .absent
        case 2: return .present
        case 3: return .equals(try decodePrefixed(limit: .max, "expected value"))
        case 4: return .unchanged(since: try CausalContext(decoding: &self, limits: .client))
        case 5:
            let (first, last): (UInt64, UInt64) = (try decodeInteger("condition"), try decodeInteger("condition"))
            guard first <= last else { throw .invalid("condition") }
            return .expires(within: first...last)
        default: throw .invalid("condition")
        }
    }

    fileprivate mutating func decodeChange() throws(DecodingFailure) -> AtomicOperation.Change {
        switch try decodeInteger(as: UInt8.self, "change") {
        case 0: return .none
        case 1:
            let expiry = try decodeExpiry()
            let contentType = try decodePrefixedString(limit: CausalityLimits.contentTypeBytes, "content type")
            return .set(try decodePrefixed(limit: .max, "value"), contentType: contentType, expiry)
        case 2: return .delete
        case 3:
            guard let expiry = try decodeExpiry() else { throw .invalid("expiry") }
            return .expire(expiry)
        case 4:
            guard let expiry = try decodeExpiry() else { throw .invalid("expiry") }
            return .increment(try decodeInteger("increment"), ifNew: expiry)
        case 5: return .append(try decodePrefixed(limit: .max, "value"))
        case 8: return .program(try decodePrefixed(limit: .max, "program"))
        default: throw .invalid("change")
        }
    }

    private mutating func decodeExpiry() throws(DecodingFailure) -> Expiry? {
        switch try decodeInteger(as: UInt8.self, "expiry") {
        case 0: return .never
        case 1: return .at(milliseconds: try decodeTime("expiry"))
        case 2: return .after(milliseconds: try decodeTime("time to live"))
        case 3: return nil
        default: throw .invalid("expiry")
        }
    }
}
