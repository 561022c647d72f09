/// The memory that a node may use before it refuses new keys, and how much it uses, in bytes.
package struct MemoryRoom: Sendable {
    let allowed: Int
    let used: Int

    package init(allowed: Int, used: Int) {
        self.allowed = allowed
        self.used = used
    }

    package var free: Int { allowed - used }

    /// Returns the size to which a store of this size can grow. A small store is not the cause of a shortage, so it
    /// always gets an eighth.
    package func capacity(ofStoreWith byteCount: Int) -> Int { max(byteCount + free, allowed / 8) }
}
