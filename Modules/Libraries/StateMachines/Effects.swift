/// The effects that a state machine has emitted and its driver has yet to carry out, in order.
///
/// The list is passed `inout` and reused, so that a step normally allocates nothing: returning an array instead doubles
/// the cost of a step. Effects are moved in and out and never copied: they are large and hold many references, so that
/// a copy costs as much as a step.
@frozen
public struct Effects<Effect>: ~Copyable {
    /// Memory that this list owns. The first ``count`` elements are initialized.
    @usableFromInline var places: UnsafeMutableBufferPointer<Effect>
    @usableFromInline var used = 0

    /// Creates an empty list with room for `capacity` effects.
    @inlinable
    public init(capacity: Int = 16) {
        places = .allocate(capacity: max(capacity, 1))
    }

    @inlinable
    deinit {
        places[..<used].deinitialize()
        places.deallocate()
    }

    /// The number of pending effects.
    @inlinable
    public var count: Int { used }

    /// Whether no effects are pending.
    @inlinable
    public var isEmpty: Bool { used == 0 }

    /// Appends an effect.
    @inlinable
    public mutating func emit(_ effect: consuming Effect) {
        if used == places.count {
            grow()
        }
        places.initializeElement(at: used, to: effect)
        used &+= 1
    }

    /// Doubles the capacity.
    @inlinable
    @inline(never)
    mutating func grow() {
        let larger = UnsafeMutableBufferPointer<Effect>.allocate(capacity: 2 * places.count)
        _ = larger.moveInitialize(fromContentsOf: places[..<used])
        places.deallocate()
        places = larger
    }

    /// Passes each effect to `carryOut`, in order, and leaves the list empty. Its memory is kept.
    @inlinable
    public mutating func drain(_ carryOut: (consuming Effect) -> Void) {
        let count = used
        used = 0
        for index in 0..<count {
            carryOut(places.moveElement(from: index))
        }
    }

    /// Removes and returns all effects, for tests and for drivers that keep them.
    @inlinable
    public mutating func takeAll() -> [Effect] {
        let count = used
        guard count > 0 else { return [] }
        used = 0
        return Array(unsafeUninitializedCapacity: count) { array, initialized in
            initialized = array.moveInitialize(fromContentsOf: places[..<count])
        }
    }
}

// The list owns its memory, which moves with it from thread to thread.
extension Effects: @unchecked Sendable where Effect: Sendable {}
