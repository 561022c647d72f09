/// One index for each space.
struct SpaceIndexes: ~Copyable {
    var objects = TokenIndex()
    private var hints = TokenIndex()
    private var meta = TokenIndex()
    private var quarantine = TokenIndex()

    subscript(space: Space) -> TokenIndex {
        _read {
            switch space {
            case .objects: yield objects
            case .hints: yield hints
            case .meta: yield meta
            case .quarantine: yield quarantine
            }
        }
        _modify {
            switch space {
            case .objects: yield &objects
            case .hints: yield &hints
            case .meta: yield &meta
            case .quarantine: yield &quarantine
            }
        }
    }

    /// Passes each index to `body`.
    func forEach(_ body: (borrowing TokenIndex) -> Void) {
        body(objects)
        body(hints)
        body(meta)
        body(quarantine)
    }

    /// Passes every slot of a token to `body`, in the order of their sequence numbers. This does not use the subscript,
    /// which allocates a coroutine frame on each read: too expensive for something that every request does.
    func forEachSlot(of token: UInt64, in space: Space, _ body: (Slot) -> Void) {
        switch space {
        case .objects: objects.forEachSlot(of: token, body)
        case .hints: hints.forEachSlot(of: token, body)
        case .meta: meta.forEachSlot(of: token, body)
        case .quarantine: quarantine.forEachSlot(of: token, body)
        }
    }

    /// Returns the slot of a record, or `nil` if there is none.
    func slot(of token: UInt64, sequence: UInt64, in space: Space) -> Slot? {
        switch space {
        case .objects: objects.slot(of: token, sequence: sequence)
        case .hints: hints.slot(of: token, sequence: sequence)
        case .meta: meta.slot(of: token, sequence: sequence)
        case .quarantine: quarantine.slot(of: token, sequence: sequence)
        }
    }
}
