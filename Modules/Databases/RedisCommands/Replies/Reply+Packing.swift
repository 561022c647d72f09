import StateMachines

// The output of a program, which travels from the key's proposer to the node that has the client's connection.
//
//     reply   1 byte: 0 status, 1 error, 2 bulk string, 3 text, 15 decimal, each with a varint length and the bytes;
//             4 integer, 5 double, each with 8 bytes; 6 false, 7 true, 8 null, 9 null array;
//             10 array, 11 map, 12 set, 13 pairs, 14 keyed, each with a varint count and that many replies
extension Reply {
    /// The maximum ``packedByteLimit`` of a command's reply, and of the replies of a program together.
    package static let byteLimit = 32 << 20
    /// The maximum number of arrays, maps and sets around a reply in a program's output.
    package static let depthLimit = 128

    /// An upper bound for the size of ``packed``, in bytes.
    package var packedByteLimit: Int {
        switch self {
        case .status(let text), .error(let text), .text(let text), .decimal(let text): 9 + text.utf8.count
        case .bulk(let bytes): 9 + bytes.readableBytes
        case .integer, .double, .boolean, .null, .nullArray: 9
        case .array(let elements), .map(let elements), .set(let elements), .pairs(let elements), .keyed(let elements):
            elements.reduce(9) { $0 + $1.packedByteLimit }
        }
    }

    /// The memory that the reply refers to, in bytes. The elements of an array take some even if they are empty.
    package var heldByteCount: Int {
        switch self {
        case .bulk(let bytes): bytes.readableBytes
        case .status(let text), .error(let text), .text(let text), .decimal(let text): text.utf8.count
        case .array(let elements), .map(let elements), .set(let elements), .pairs(let elements), .keyed(let elements):
            elements.reduce(0) { $0 + MemoryLayout<Reply>.stride + $1.heldByteCount }
        case .integer, .double, .boolean, .null, .nullArray: 0
        }
    }

    /// The reply in a form that does not depend on the version of the protocol.
    package var packed: ByteBuffer {
        var bytes = ByteBuffer(capacity: packedByteLimit)
        pack(into: &bytes)
        return bytes
    }

    /// Returns the beginning of a packed array, which its packed elements have to follow.
    static func packedArray(count: Int) -> ByteBuffer {
        var bytes = ByteBuffer(capacity: 64)
        bytes.writeInteger(Reply.array([]).tag)
        bytes.writeVarint(UInt64(count))
        return bytes
    }

    package init(unpacking bytes: ByteBuffer) throws(DecodingFailure) {
        var rest = bytes
        self = try Self.unpack(from: &rest, depth: 0)
        try rest.decodeEnd("reply")
    }

    private var tag: UInt8 {
        switch self {
        case .status: 0
        case .error: 1
        case .bulk: 2
        case .text: 3
        case .integer: 4
        case .double: 5
        case .boolean(let isTrue): isTrue ? 7 : 6
        case .null: 8
        case .nullArray: 9
        case .array: 10
        case .map: 11
        case .set: 12
        case .pairs: 13
        case .keyed: 14
        case .decimal: 15
        }
    }

    func pack(into bytes: inout ByteBuffer) {
        bytes.writeInteger(tag)
        switch self {
        case .status(let text), .error(let text), .text(let text), .decimal(let text): bytes.writePrefixed(text)
        case .bulk(let string): bytes.writePrefixed(string)
        case .integer(let number): bytes.writeInteger(Int64(number))
        case .double(let number): bytes.writeInteger(number.bitPattern)
        case .boolean, .null, .nullArray: break
        case .array(let elements), .map(let elements), .set(let elements), .pairs(let elements), .keyed(let elements):
            bytes.writeVarint(UInt64(elements.count))
            for element in elements { element.pack(into: &bytes) }
        }
    }

    static func unpack(from bytes: inout ByteBuffer, depth: Int) throws(DecodingFailure) -> Reply {
        func text() throws(DecodingFailure) -> String { try bytes.decodePrefixedString(limit: .max, "text") }
        func elements(inGroupsOf size: Int) throws(DecodingFailure) -> [Reply] {
            let count = try bytes.decodeCount(limit: bytes.readableBytes, "elements")
            guard count.isMultiple(of: size) else { throw .invalid("elements") }
            var elements: [Reply] = []
            for _ in 0..<count { elements.append(try unpack(from: &bytes, depth: depth + 1)) }
            return elements
        }
        guard depth <= depthLimit else { throw .tooLarge("depth", limit: depthLimit) }
        return switch try bytes.decodeInteger(as: UInt8.self, "reply") {
        case 0: .status(try text())
        case 1: .error(try text())
        case 2: .bulk(try bytes.decodePrefixed(limit: .max, "string"))
        case 3: .text(try text())
        case 4: .integer(Int(try bytes.decodeInteger(as: Int64.self, "integer")))
        case 5: .double(Double(bitPattern: try bytes.decodeInteger(as: UInt64.self, "double")))
        case 6: .boolean(false)
        case 7: .boolean(true)
        case 8: .null
        case 9: .nullArray
        case 10: .array(try elements(inGroupsOf: 1))
        case 11: .map(try elements(inGroupsOf: 2))
        case 12: .set(try elements(inGroupsOf: 1))
        case 13: .pairs(try elements(inGroupsOf: 2))
        case 14: .keyed(try elements(inGroupsOf: 2))
        case 15: .decimal(try text())
        default: throw .invalid("reply")
        }
    }
}
