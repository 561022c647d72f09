import StateMachines

/// The parts of an item that a reader asks for.
package struct Projection: Sendable {
    private typealias Part = (steps: [Path.Step], value: Value)

    /// In ascending order.
    package let paths: [Path]
    /// The attribute that each path becomes; `nil` if values keep their places in the item.
    private var columns: [ByteBuffer]?

    /// Creates the projection of paths, none of which is a part of another.
    package init(_ paths: [Path]) {
        self.paths = paths.sorted()
    }

    /// Creates the projection of a `SELECT`, which returns `a.b[0]` as an attribute `b[0]`.
    init(columns given: [Path]) throws(TableError) {
        paths = given.sorted().reduce(into: []) { if $0.last != $1 { $0.append($1) } }
        try Path.checkDisjoint(paths)
        let names: [ByteBuffer] = paths.map { path in
            path.rest.reduce(into: path.attribute) { name, step in
                switch step {
                case .name(let inner): name = inner
                case .index(let index): name.writeString("[\(index)]")
                }
            }
        }
        var seen: Set<ByteBuffer> = []
        for name in names where !seen.insert(name).inserted {
            throw .validation("Two selected paths end in \(String(buffer: name)): select the parent of one of them")
        }
        columns = names
    }

    package init(parsing text: ByteBuffer, with substitutions: Substitutions) throws(TableError) {
        self = try ExpressionReader.read(text, as: "ProjectionExpression", substitutions) { reader throws(TableError) in
            var paths: [Path] = []
            repeat { paths.append(try reader.path()) } while reader.skip(",")
            try Path.checkDisjoint(paths)
            return Projection(paths)
        }
    }

    package func apply(to item: Item) -> Item {
        if let columns {
            return Item(zip(columns, paths).compactMap { name, path in path.value(in: item).map { .init(name, $0) } })
        }
        let parts: [Part] = paths.compactMap { path in path.value(in: item).map { (path.steps, $0) } }
        return if case .map(let item) = Self.join(parts[...], at: 0) { item } else { Item() }
    }

    /// Returns the value that consists of parts whose first steps are the same.
    private static func join(_ parts: ArraySlice<Part>, at depth: Int) -> Value {
        if let whole = parts.first(where: { $0.steps.count == depth }) { return whole.value }
        var (rest, attributes, elements): (ArraySlice<Part>, [Item.Attribute], [Value]) = (parts, [], [])
        while let step = rest.first?.steps[depth] {
            let group: ArraySlice<Part> = rest.prefix { $0.steps[depth] == step }
            let value: Value = join(group, at: depth + 1)
            if case .name(let name) = step { attributes.append(.init(name, value)) } else { elements.append(value) }
            rest = rest.dropFirst(group.count)
        }
        return elements.isEmpty ? .map(Item(attributes)) : .list(elements)
    }
}
