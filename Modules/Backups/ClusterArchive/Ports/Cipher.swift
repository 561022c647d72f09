import StateMachines

/// The authenticated encryption of an archive. Bytes open only in the context for which they were sealed.
package protocol Cipher: Sendable {
    func seal(_ bytes: ByteBuffer, context: ByteBuffer) throws(ArchiveFailure) -> ByteBuffer
    /// Returns `nil` if the key, the context or the bytes differ.
    func open(_ sealed: ByteBuffer, context: ByteBuffer) -> ByteBuffer?
}
