import StateMachines

/// Changes of parts of an item. All paths and operands refer to the item as it was before.
package struct Update: Equatable, Sendable {
    package enum Verb: String, CaseIterable, Sendable, Packable {
        case set = "SET"
        case remove = "REMOVE"
        case add = "ADD"
        case delete = "DELETE"
    }

    package struct Action: Equatable, Sendable {
        package let verb: Verb
        let path: Path
        let operand: Operand

        package init(_ verb: Verb, _ path: Path, _ operand: Operand = .value(.null)) {
            (self.verb, self.path, self.operand) = (verb, path, operand)
        }

        /// Returns the new value at its path.
        fileprivate func result(for item: Item) throws(TableError) -> Value? {
            let given: Value = try operand.result(for: item)
            switch (verb, path.value(in: item), given) {
            case (.set, _, _), (.add, nil, _): return given
            case (.remove, _, _), (.delete, nil, _): return nil
            case (.add, .number(let old), .number(let more)): return .number(try old.adding(more))
            case (.add, .list(let old), .list(let more)): return .list(old + more)
            case (.add, .set(let old), .set(let more)) where old.kind == more.kind: return .set(try old.union(more))
            case (.delete, .set(let old), .set(let less)) where old.kind == less.kind:
                return old.subtracting(less).map(Value.set)
            default: throw Operand.wrongType
            }
        }
    }

    static let tooLarge: TableError = .validation("Item size to update has exceeded the maximum allowed size")

    /// In the order of their paths.
    let actions: [Action]
    /// Whether it was given as `AttributeUpdates`, which has other words for an error.
    let isLegacy: Bool

    package init(_ actions: [Action], isLegacy: Bool = false) throws(TableError) {
        try Path.checkDisjoint(actions.map(\.path))
        (self.actions, self.isLegacy) = (actions.sorted { $0.path < $1.path }, isLegacy)
    }

    /// Whether it creates an item that does not exist.
    var creates: Bool { actions.isEmpty || actions.contains { $0.verb == .set || $0.verb == .add } }

    func apply(to old: Item) throws(TableError) -> Item {
        var (item, removed, byteCount): (Item, [Path], Int) = (old, [], 0)
        for action in actions {
            let result: Value?
            do {
                result = try action.result(for: old)
            } catch {
                throw isLegacy && error == Operand.wrongType
                    ? .validation("Type mismatch for attribute to update: it has another type than the value") : error
            }
            guard action.path.hasParent(in: old) else {
                throw .validation("The document path provided in the update expression is invalid for update")
            }
            guard let result else {
                if action.path.value(in: old) != nil { removed.append(action.path) }
                continue
            }
            byteCount += result.byteCount
            guard byteCount <= Item.byteLimit else { throw Self.tooLarge }
            guard action.path.rest.count + result.depth <= Value.depthLimit else { throw Value.tooDeep }
            action.path.set(result, in: &item)
        }
        // From the end, because a removal moves the later elements of its list.
        for path in removed.reversed() { path.set(nil, in: &item) }
        guard item.byteCount <= Item.byteLimit else { throw Self.tooLarge }
        return item
    }
}

extension Update: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (actions, isLegacy) = try (buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(actions, isLegacy) }
}

extension Update.Action: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (verb, path, operand) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(verb, path, operand) }
}
