import StateMachines

/// Why a request is refused, as DynamoDB would say it.
package struct TableError: Error, Equatable, Sendable {
    /// The numbers are stored, and travel between nodes.
    package enum Kind: Int, Sendable {
        case validation = 0
        case conditionFailed = 1
        case serialization = 2
        case notFound = 3
        case inUse = 4
        case limitExceeded = 5
        /// Stored bytes could not be decoded.
        case damaged = 6
    }

    private static let messageByteLimit: Int = 2048

    package let kind: Kind
    package let message: String
    /// The item that has failed a condition, if the request asks for it. Decoded, it can be many times as large.
    package let packedItem: ByteBuffer?

    /// Creates an error. A long message is cut, because it may quote a request.
    package init(_ kind: Kind, _ message: String, item: Item? = nil) {
        (self.kind, packedItem) = (kind, item?.packed)
        self.message = String(decoding: message.utf8.prefix(Self.messageByteLimit), as: UTF8.self)
    }

    package var item: Item? { packedItem.flatMap { try? Item(packed: $0) } }

    package static func validation(_ message: String) -> TableError { TableError(.validation, message) }

    package static func parameter(_ message: String) -> TableError {
        .validation("One or more parameter values were invalid: \(message)")
    }
}

extension TableError: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (kind, message) = try (buffer.unpack(), buffer.unpack())
        packedItem = try Item?(decoding: &buffer)?.packed
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.pack(kind, message, packedItem != nil)
        if let packedItem { buffer.writeImmutableBuffer(packedItem) }
    }
}

extension TableError.Kind: Packable {}
