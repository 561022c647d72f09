/// A set of strings, of numbers or of binary values. It is never empty.
package struct ValueSet: Equatable, Sendable {
    package let kind: Value.Kind
    /// In ascending order.
    package let members: [Value]

    /// Creates a set of some type from values of its members' type, in any order.
    package init(_ kind: Value.Kind, _ values: [Value]) throws(TableError) {
        guard !values.isEmpty else {
            guard kind != .binarySet else { throw .parameter("Binary sets should not be empty") }
            throw .parameter("An \(kind == .stringSet ? "string" : "number") set  may not be empty")
        }
        guard let set = ValueSet(kind, ascending: values.sorted { $0.precedes($1) == true }) else {
            let quoted: String = values.prefix(20).map { $0.quoted.prefix(50) }.joined(separator: ", ")
            throw .parameter("Input collection [\(quoted)] contains duplicates.")
        }
        self = set
    }

    init?(_ kind: Value.Kind, ascending values: [Value]) {
        guard let first = values.first, first.kind == kind.member,
            zip(values, values.dropFirst()).allSatisfy({ $0.precedes($1) == true })
        else { return nil }
        (self.kind, members) = (kind, values)
    }

    func contains(_ value: Value) -> Bool {
        let place: Int = members.countAtStart { $0.precedes(value) == true }
        return place < members.count && members[place] == value
    }

    func union(_ other: ValueSet) throws(TableError) -> ValueSet {
        try ValueSet(kind, members + other.members.filter { !contains($0) })
    }

    func subtracting(_ other: ValueSet) -> ValueSet? {
        ValueSet(kind, ascending: members.filter { !other.contains($0) })
    }
}

extension Array {
    /// Returns the number of the elements with a property, which come before all others, by binary search.
    func countAtStart(where holds: (Element) -> Bool) -> Int {
        var (low, high): (Int, Int) = (0, count)
        while low < high {
            let middle: Int = (low + high) / 2
            if holds(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
