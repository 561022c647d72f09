/// A rule that was broken, and what a person needs to see why.
public struct Violation: Error, Sendable {
    /// The rule.
    public let invariant: Invariant
    /// What is wrong, in a sentence.
    public let what: String
    /// The name of the key that it is about, if it is about one.
    public let key: String?
    /// What happened before, in order.
    public package(set) var story: [String] = []
    /// The client whose session it is about, if it is about one.
    package let client: Int?
    /// The writes of the key that ``what`` names.
    let writes: [Int]
    /// The request that broke the rule, if one did.
    var operation: Int?

    package init(
        _ invariant: Invariant, _ what: String, key: String? = nil, writes: [Int] = [], operation: Int? = nil,
        client: Int? = nil
    ) {
        self.client = client
        self.invariant = invariant
        self.what = what
        self.key = key
        self.writes = writes
        self.operation = operation
    }
}
