import Storage

/// A limit on the memory of a node, and how that is divided. Keys may use all but a reserve, which is for requests.
package struct MemoryLimit: Equatable, Sendable {
    package let byteCount: Int

    package init(byteCount: Int) {
        self.byteCount = byteCount
    }

    private var reserve: Int { min(byteCount / 4, 1 << 30) }

    /// The most bytes for each kind of buffer of clients: commands, bodies, and unread responses.
    package var bufferBytes: Int { reserve / 4 }
    /// The most bytes that wait at the gate, and the most that wait for the store.
    package var queueBytes: Int { reserve / 8 }

    /// Returns the room for keys if this many bytes are in use.
    package func room(atUse used: Int) -> MemoryRoom { MemoryRoom(allowed: byteCount - reserve, used: used) }

    /// Returns the pressure if this many bytes are in use. An earlier one ends a little below the use at which it has
    /// begun, so that it does not come and go with each request.
    package func pressure(atUse used: Int, after earlier: MemoryPressure) -> MemoryPressure {
        func reaches(_ pressure: MemoryPressure, leaving free: Int) -> Bool {
            used >= byteCount - free - (earlier >= pressure ? reserve / 16 : 0)
        }
        if reaches(.exhausted, leaving: reserve / 8) { return .exhausted }
        return reaches(.critical, leaving: reserve / 2) ? .critical : reaches(.high, leaving: reserve) ? .high : .none
    }
}
