import StateMachines

/// The way to a value in an item, such as `a.b[2]`.
package struct Path: Equatable, Sendable {
    enum Step: Comparable, Sendable {
        case name(ByteBuffer)
        case index(Int)

        static func < (left: Step, right: Step) -> Bool {
            switch (left, right) {
            case (.name(let left), .name(let right)): left.precedes(right)
            case (.index(let left), .index(let right)): left < right
            default: left.isName
            }
        }

        var isName: Bool { if case .name = self { true } else { false } }
    }

    package let attribute: ByteBuffer
    /// The steps within the attribute.
    var rest: [Step] = []

    package init(_ attribute: ByteBuffer) throws(TableError) {
        try Item.check(name: attribute)
        self.attribute = attribute
    }

    var steps: [Step] { [.name(attribute)] + rest }

    /// Throws if it leads into an attribute of a key, which cannot be a map or a list.
    package func check(in schema: TableSchema) throws(TableError) {
        func isPart(of key: KeySchema) -> Bool { key.attributes.contains { $0.isNamed(attribute) } }
        guard !rest.isEmpty, isPart(of: schema.key) || schema.indexes.contains(where: { isPart(of: $0.key) }) else {
            return
        }
        throw .validation(
            "Key attributes must be scalars; list random access '[]' and map lookup '.' are not allowed: "
                + "\(isPart(of: schema.key) ? "Key" : "IndexKey"): \(String(buffer: attribute))")
    }

    func value(in item: Item) -> Value? { rest.reduce(item[attribute]) { $0?[$1] } }

    /// Returns whether an item has the map or the list in which the path ends.
    func hasParent(in item: Item) -> Bool {
        guard let last = rest.last else { return true }
        return rest.dropLast().reduce(item[attribute]) { $0?[$1] }?.kind == (last.isName ? .map : .list)
    }

    /// Sets or removes the value, if its parent exists. A value beyond the end of a list is appended.
    func set(_ value: Value?, in item: inout Item) {
        item.modify(attribute) { Self.set(value, at: rest[...], in: &$0) }
    }

    /// Takes each map or list out of its place while it changes, or each action of an update would copy it.
    private static func set(_ value: Value?, at steps: ArraySlice<Step>, in place: inout Value?) {
        switch steps.first {
        case nil: place = value
        case .name(let name):
            guard case .map(var item) = place else { return }
            place = nil
            item.modify(name) { set(value, at: steps.dropFirst(), in: &$0) }
            place = .map(item)
        case .index(let index):
            guard case .list(var values) = place else { return }
            place = nil
            var child: Value? = index < values.count ? exchange(&values[index], with: .null) : nil
            set(value, at: steps.dropFirst(), in: &child)
            values.replaceSubrange((index..<index + 1).clamped(to: values.indices), with: child.map { [$0] } ?? [])
            place = .list(values)
        }
    }

    /// Throws if one path is a part of another, or if two take the same value for a map and for a list.
    static func checkDisjoint(_ paths: [Path]) throws(TableError) {
        let order: [Int] = paths.indices.sorted { paths[$0] < paths[$1] }
        for (left, right) in zip(order, order.dropFirst()) where paths[left].attribute == paths[right].attribute {
            let fork: (Step, Step)? = zip(paths[left].rest, paths[right].rest).first { $0 != $1 }
            if let fork, fork.0.isName == fork.1.isName { continue }
            throw .validation(
                "Two document paths \(fork == nil ? "overlap" : "conflict") with each other; must remove or rewrite "
                    + "one of these paths; path one: \(paths[min(left, right)]), path two: \(paths[max(left, right)])")
        }
    }
}

extension Path: Comparable, CustomStringConvertible {
    package static func < (left: Path, right: Path) -> Bool {
        left.attribute == right.attribute
            ? left.rest.lexicographicallyPrecedes(right.rest) : left.attribute.precedes(right.attribute)
    }

    package var description: String {
        let parts: [String] = steps.map { step in
            switch step {
            case .name(let name): String(buffer: name)
            case .index(let index): "[\(index)]"
            }
        }
        return "[\(parts.joined(separator: ", "))]"
    }
}

extension Path: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        attribute = try buffer.unpack()
        for _ in 0..<(try buffer.decodeCount(limit: Value.depthLimit - 1, "path")) {
            rest.append(try Bool(decoding: &buffer) ? .name(buffer.unpack()) : .index(buffer.unpack()))
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.pack(attribute, rest.count)
        for step in rest {
            switch step {
            case .name(let name): buffer.pack(true, name)
            case .index(let index): buffer.pack(false, index)
            }
        }
    }
}

extension Value {
    subscript(step: Path.Step) -> Value? {
        switch (self, step) {
        case (.map(let item), .name(let name)): item[name]
        case (.list(let values), .index(let index)) where index < values.count: values[index]
        default: nil
        }
    }
}
