import StateMachines

/// A partition key, and a range of its sort keys.
package typealias PartitionRange = (partition: ByteBuffer, sort: KeyRange)

/// Finds ranges of keys outside of which a condition cannot hold. The condition still has to filter their items, so
/// the search may ignore any term.
struct KeySearch {
    /// Terms that hold together. An empty branch admits all keys.
    private typealias Branch = [KeyCondition.Term]

    private static let branchLimit: Int = 100
    private static let termLimit: Int = 16

    let condition: Condition
    let schema: KeySchema

    /// Returns the attributes that a condition equates with values, outside of any `OR` or `NOT`.
    static func equalities(in condition: Condition) -> Item {
        var stack: [[Item.Attribute]] = []
        for step in condition.steps {
            switch step {
            case .test(let comparison):
                let term = comparison.test == .equal ? try? KeyCondition.term(comparison) : nil
                stack.append(term.map { [Item.Attribute($0.attribute, $0.values[0])] } ?? [])
            case .not: stack[stack.count - 1] = []
            case .and, .or:
                let both = stack.removeLast() + stack.removeLast()
                stack.append(step == .and ? both : [])
            }
        }
        return Item(stack[0])
    }

    /// Returns at least one range, in ascending order and without overlaps; `nil` if any partition key can match.
    func ranges() throws(TableError) -> [PartitionRange]? {
        if let branches = branches(on: schema.attributes), let ranges = try ranges(of: branches) { return ranges }
        // The terms for the sort key may have exceeded a limit.
        guard let branches = branches(on: schema.partition) else {
            throw .validation(
                "The WHERE clause names more than \(Self.branchLimit) partition keys: use several statements")
        }
        return try ranges(of: branches)
    }

    /// Returns the disjunctive normal form of the terms for some attributes, unless it is too large.
    private func branches(on attributes: [KeyAttribute]) -> [Branch]? {
        var stack: [[Branch]] = []
        for step in condition.steps {
            switch step {
            case .test(let comparison):
                let terms = Self.alternatives(in: comparison)
                let isForKey = terms.first.map { term in attributes.contains { $0.isNamed(term.attribute) } } ?? false
                stack.append(isForKey ? terms.map { [$0] } : [[]])
            case .not: stack[stack.count - 1] = [[]]
            case .or:
                let both = stack.removeLast() + stack.removeLast()
                stack.append(both.contains(where: \.isEmpty) ? [[]] : both)
                guard stack[stack.count - 1].count <= Self.branchLimit else { return nil }
            case .and:
                let right = stack.removeLast()
                guard stack[stack.count - 1].count * right.count <= Self.branchLimit else { continue }
                let left = stack.removeLast()
                stack.append(left.flatMap { terms in right.map { terms.count < Self.termLimit ? terms + $0 : terms } })
            }
        }
        return stack[0]
    }

    /// Returns terms for one attribute, of which one holds if the comparison does; or else none.
    private static func alternatives(in comparison: Comparison) -> [KeyCondition.Term] {
        guard comparison.test == .among else { return (try? [KeyCondition.term(comparison)]) ?? [] }
        let values = comparison.operands.compactMap(\.constant)
        guard case .path(let path) = comparison.operands[0], path.rest.isEmpty,
            values.count == comparison.operands.count - 1
        else { return [] }
        return values.map { (path.attribute, .equal, [$0]) }
    }

    private func ranges(of branches: [Branch]) throws(TableError) -> [PartitionRange]? {
        var ranges: [PartitionRange] = []
        for branch in branches {
            guard let range = try range(of: branch) else { return nil }
            ranges.append(range)
        }
        ranges.sort {
            $0.partition == $1.partition ? $0.sort.start.precedes($1.sort.start) : $0.partition.precedes($1.partition)
        }
        return ranges.reduce(into: [PartitionRange]()) { merged, next in
            guard let last = merged.last, last.partition == next.partition,
                last.sort.end?.precedes(next.sort.start) != true
            else { return merged.append(next) }
            if let end = last.sort.end, next.sort.contains(end) { merged[merged.count - 1].sort.end = next.sort.end }
        }
    }

    /// Uses the equalities for the first attributes of the key, and the bounds for the one after those.
    private func range(of branch: Branch) throws(TableError) -> PartitionRange? {
        var (equalities, bounds): (Branch, Branch) = ([], [])
        for attribute in schema.attributes {
            let terms = branch.filter { attribute.isNamed($0.attribute) }
            guard let equality = terms.first(where: { $0.test == .equal }) else {
                bounds = Array(terms.prefix(Self.termLimit))
                break
            }
            equalities.append(equality)
        }
        guard equalities.count >= schema.partition.count else { return nil }
        var range = try KeyCondition(terms: equalities).keys(in: schema)
        for bound in bounds {
            let part = try KeyCondition(terms: equalities + [bound]).keys(in: schema).sort
            range.sort = (part.end.map(range.sort.before) ?? range.sort).from(part.start)
        }
        if !range.sort.contains(range.sort.start) { range.sort.end = range.sort.start }
        return range
    }
}
