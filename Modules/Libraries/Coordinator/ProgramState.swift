import StateMachines

/// What the program of an atomic operation sees of its key, and may change.
package struct ProgramState: Sendable {
    /// The latest value of a key.
    package struct Value: Equatable, Sendable {
        /// The beginning of the media types of values that only programs may read or change as bytes.
        package static let structuredTypePrefix = "application/vnd.toystore."

        package static func isStructured(_ contentType: String) -> Bool {
            contentType.utf8.starts(with: structuredTypePrefix.utf8)
        }

        package var bytes: ByteBuffer
        package var contentType: String
        /// When it expires, in milliseconds since 1970; 0 for never.
        package var expiry: UInt64

        package init(_ bytes: ByteBuffer, contentType: String = "", expiry: UInt64 = 0) {
            self.bytes = bytes
            self.contentType = contentType
            self.expiry = expiry
        }
    }

    /// The value, or `nil` if the key has none. To assign it is to write, even if it stays the same.
    package var value: Value? {
        didSet { isWritten = true }
    }
    package private(set) var isWritten = false
    /// The cluster's time, in milliseconds since 1970.
    package let wall: UInt64
    /// The size in bytes beyond which the operation fails with the value that it leaves.
    package let valueByteLimit: Int

    package init(_ value: Value?, wall: UInt64, valueByteLimit: Int) {
        self.value = value
        self.wall = wall
        self.valueByteLimit = valueByteLimit
    }
}

/// Runs a program, and returns its output. If it throws, nothing is written.
///
/// Any thread may call it, perhaps several times for one operation. So it has no effect but on the state.
package typealias ProgramInterpreter =
    @Sendable (_ program: ByteBuffer, _ state: inout ProgramState) throws(RequestFailure) -> ByteBuffer
