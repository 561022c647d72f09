// Keys and values are `ByteBuffer`s in every module, so that a received slice goes to storage and to several
// connections without a copy. The pure modules get the type from here and import nothing else from NIO.
@_exported public import struct NIOCore.ByteBuffer
import struct NIOCore.ByteBufferAllocator

extension ByteBuffer {
    /// Creates an empty buffer with room for `capacity` bytes. Reserving capacity in an existing empty buffer costs
    /// twice as much, because all empty buffers share one storage.
    @usableFromInline package init(capacity: Int) {
        self = ByteBufferAllocator().buffer(capacity: capacity)
    }
}
