/// The sizes of one key's object, in bytes. Whatever stores or carries objects derives its limits from these.
@usableFromInline
package enum ObjectSize {
    /// The most that a store holds under one key. Clients write far less, but the sides of a partition add up.
    @inlinable package static var limit: Int { 256 << 20 }
    /// The most that a batch of objects has: the largest one, and the small ones before it.
    package static var batchLimit: Int { limit + 12 << 20 }
    /// The most that a frame or a file has: such a batch with its framing, even if it does not compress.
    package static var envelopeLimit: Int { batchLimit + 4 << 20 }
    /// The size above which an object travels alone and uncompressed, and the status names its key. One member does
    /// not accept as much from clients.
    @inlinable package static var large: Int { 16 << 20 }
    /// The size up to which an event loop may prepare the write of an object itself.
    @inlinable package static var small: Int { 16 << 10 }
}
