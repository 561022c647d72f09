/// Tries every order of the steps of atomic operations on one key, of a change of members and of the loss of a disk,
/// and checks that what the clients get is linearizable.
///
/// The search goes breadth first, so a counterexample is as short as possible.
///
/// A message that is late or lost is a step that happens later or never, and an answer that does not count is taken for
/// lost. With a wiped or restored disk, `leave` and `replace` have the same owners and holders as `join`, so its
/// searches stand for them.
package struct RegisterExploration {
    package struct Result: Sendable {
        /// Different states found.
        package var states = 0
        package var transitions = 0
        /// Whether some run has got as far as a value with all increments. Otherwise the search has shown little.
        package var hasAppliedAll = false
        /// Whether the search stopped at its limit of states.
        package var isTruncated = false
        /// What went wrong, then the transitions that lead there, one to a line; `nil` if nothing did.
        package var counterexample: String?
    }

    private let relation: RegisterRelation
    /// The states in the order in which they were found, each with the index of the one before it.
    private var found: [(state: RegisterState, parent: UInt32)] = []
    /// An open hash table with one more than the index of each state, and at most half full.
    private var slots = [UInt32](repeating: 0, count: 1 << 10)

    /// Visits every state of a scenario, or `stateLimit` of them. Each takes about 100 bytes at most.
    package static func run(_ scenario: RegisterScenario, stateLimit: Int = 100_000_000) -> Result {
        var search = RegisterExploration(relation: RegisterRelation(scenario))
        let increments = scenario.operations.enumerated().reduce(0) { $0 | ($1.element.writes ? 1 << $1.offset : 0) }
        var result = search.run(stateLimit: min(stateLimit, Int(Int32.max)), increments: UInt8(increments))
        result.states = search.found.count
        return result
    }

    private init(relation: RegisterRelation) {
        self.relation = relation
    }

    private mutating func run(stateLimit: Int, increments: UInt8) -> Result {
        var result = Result()
        let relation = relation
        insert(relation.initial, after: 0)
        var index = 0
        while index < found.count, result.counterexample == nil, !result.isTruncated {
            let state = found[index].state
            relation.forEachStep(from: state) { _, next in
                result.transitions += 1
                if next.returned != state.returned, let violation = next.returned.violation {
                    result.counterexample = counterexample(violation, in: next, after: index)
                } else if let values = relation.settledValues(of: next) {
                    result.hasAppliedAll = result.hasAppliedAll || values.floor == increments
                } else {
                    insert(next, after: index)
                }
            }
            index += 1
            result.isTruncated = found.count > stateLimit
        }
        return result
    }

    private mutating func insert(_ state: RegisterState, after parent: Int) {
        let slot = slot(of: state)
        guard slots[slot] == 0 else { return }
        found.append((state, UInt32(parent)))
        slots[slot] = UInt32(found.count)
        guard found.count * 2 > slots.count else { return }
        slots = Array(repeating: 0, count: slots.count * 2)
        for index in found.indices { slots[self.slot(of: found[index].state)] = UInt32(index + 1) }
    }

    /// Returns the slot of a state, or the free one where it belongs.
    private func slot(of state: RegisterState) -> Int {
        let mask = slots.count - 1
        var slot = Int(truncatingIfNeeded: state.hash) & mask
        while slots[slot] != 0, found[Int(slots[slot]) - 1].state != state { slot = (slot + 1) & mask }
        return slot
    }

    private func counterexample(_ violation: String, in last: RegisterState, after parent: Int) -> String {
        let path = sequence(first: parent) { $0 == 0 ? nil : Int(found[$0].parent) }.reversed().map { found[$0].state }
        var lines = [violation]
        for (state, wanted) in zip(path, path.dropFirst() + [last]) {
            var line = ""
            relation.forEachStep(from: state) { transition, next in
                if next == wanted { line = transition.description(leadingTo: next, relation.cluster.views) }
            }
            lines.append("  \(lines.count). \(line)")
        }
        return lines.joined(separator: "\n")
    }
}
