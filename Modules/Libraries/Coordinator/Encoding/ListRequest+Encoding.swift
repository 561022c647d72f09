import Ring
import StateMachines

// A request: options as in RequestOptions+Encoding, prefix with its length, cursor 8 bytes, limit varint ≤ 1000.
//
// A response is a tag of one byte, then its fields. Lists begin with their length as a varint.
//
//     1   page      next cursor 8 bytes, 0 after the last page; list of keys, each with its length; list of missing
//                   members, each with 16 bytes and its name
//     2   failure   as in RequestFailure+Encoding, with extension fields, but without the code of `invalid`

extension ListRequest {
    package func encode(into buffer: inout ByteBuffer) {
        options.encode(into: &buffer)
        buffer.writePrefixed(prefix)
        buffer.writeInteger(cursor)
        buffer.writeNumber(limit)
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let options = try RequestOptions(decoding: &buffer)
        self.init(
            prefix: try buffer.decodePrefixed(limit: RequestLimits.keyBytes, "prefix"),
            cursor: try buffer.decodeInteger("cursor"),
            limit: try buffer.decodeCount(limit: Self.keyLimit, "keys of a page"), options: options)
    }
}

private enum Tag: UInt8 {
    case page = 1
    case failure
}

extension Result where Success == KeyPage, Failure == RequestFailure {
    /// Writes the response.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .success(let page):
            buffer.writeMultipleIntegers(Tag.page.rawValue, page.next ?? 0)
            buffer.writeNumber(page.keys.count)
            for key in page.keys { buffer.writePrefixed(key) }
            buffer.writeNumber(page.missing.count)
            for member in page.missing {
                buffer.writeNodeID(member.id)
                buffer.writePrefixed(member.name)
            }
        case .failure(let failure):
            buffer.writeInteger(Tag.failure.rawValue)
            if case .invalid = failure {
                failure.encodeWithoutCode(into: &buffer)
            } else {
                failure.encode(into: &buffer)
            }
        }
    }

    /// Decodes a response that fills the buffer; keys are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("listing")) {
        case .page: self = .success(try KeyPage(decoding: &buffer))
        case .failure: self = .failure(try RequestFailure(decoding: &buffer))
        case nil: throw .invalid("listing")
        }
        try buffer.decodeExtensions("listing")
    }
}

extension KeyPage {
    /// The keys of one token can take a page beyond the limit of its request.
    private static let keyLimit: Int = 4096

    fileprivate init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let cursor = try buffer.decodeInteger(as: UInt64.self, "cursor")
        self.init(next: cursor == 0 ? nil : cursor)
        for _ in 0..<(try buffer.decodeCount(limit: Self.keyLimit, "keys of a page")) {
            keys.append(try buffer.decodeFields { (reader) throws(DecodingFailure) in try reader.decodeKey() })
        }
        for _ in 0..<(try buffer.decodeCount(limit: Self.missingLimit, "missing members")) {
            let id = try buffer.decodeNodeID("missing member")
            let name = try buffer.decodePrefixedString(limit: Member.nameByteLimit, "name of a missing member")
            missing.append(MissingMember(id: id, name: name))
        }
    }
}
