import Hashing
import StateMachines

/// The name of a zone that an operator has set. Equal if the bytes are, because these are sent and hashed: for Swift,
/// strings are also equal if they are only canonically equivalent in Unicode.
struct ZoneName: Hashable, Sendable {
    /// The hash of the bytes, which determines the order: its first bits nearly always differ, as a register's measure
    /// needs.
    let hash: UInt64
    private let bytes: [UInt8]

    init(_ text: String) {
        bytes = Array(text.utf8)
        hash = Murmur3.hash128(ByteBuffer(bytes: bytes)).0
    }

    var text: String { String(decoding: bytes, as: UTF8.self) }
}

extension ZoneName: Comparable {
    static func < (left: ZoneName, right: ZoneName) -> Bool {
        left.hash == right.hash ? left.bytes.lexicographicallyPrecedes(right.bytes) : left.hash < right.hash
    }
}
