import Causality
import StateMachines

/// What the clients have written and read, and the first rule that this violates.
///
/// The number of a write follows from its client and its step, so the order in which clients begin makes no difference.
struct ModelHistory: Hashable, Sendable {
    private struct Write: Hashable {
        /// The write itself, and all writes that its client had seen, directly or through other writes.
        let past: Set<Int>
        let isDelete: Bool
        var isAcknowledged = false
        var isNotApplied = false
        var dot: Dot?
    }

    /// By number; `nil` if the write has not begun.
    private var writes: [Write?]
    /// Whether a node has lost objects that it had acknowledged. Then a read of a quorum may miss them until the end.
    var hasLostObjects = false
    /// The first violation.
    private(set) var violation: String?

    /// An empty history with room for `capacity` writes.
    init(capacity: Int) {
        writes = Array(repeating: nil, count: capacity)
    }

    /// The numbers of the acknowledged writes.
    var acknowledged: Set<Int> { Set(writes.indices.filter { writes[$0]?.isAcknowledged ?? false }) }

    mutating func begin(_ number: Int, having seen: Set<Int>, isDelete: Bool) {
        writes[number] = Write(past: seen.union([number]), isDelete: isDelete)
    }

    mutating func acknowledge(_ number: Int, _ dot: Dot) {
        for index in writes.indices where index != number && writes[index]?.dot == dot {
            violation = violation ?? "writes \(index) and \(number) have one dot, \(dot)"
        }
        writes[number]?.isAcknowledged = true
        writes[number]?.dot = dot
    }

    mutating func markNotApplied(_ number: Int) {
        writes[number]?.isNotApplied = true
    }

    func past(of number: Int) -> Set<Int> { writes[number]?.past ?? [] }

    /// Returns the write that made a sibling; `nil` for a delete whose dot no client has been told.
    func number(of sibling: Sibling) -> Int? {
        switch sibling.content {
        case .value(let bytes, _): Int(String(buffer: bytes))
        case .tombstone: writes.firstIndex { $0?.dot == sibling.dot }
        }
    }

    /// Checks that a read shows, or knows of, every write that was acknowledged before it began.
    mutating func check(read object: Object, after acknowledged: Set<Int>) {
        check(object)
        guard !hasLostObjects else { return }
        for number in acknowledged.sorted() where !isPresent(number, in: object) {
            violation =
                violation
                ?? "a read misses write \(number), which was acknowledged before it began; it found \(description(of: object))"
        }
    }

    /// Checks that every acknowledged write is present in the end, or replaced by a write whose client had seen it.
    mutating func check(end object: Object?) {
        guard let object else {
            violation = violation ?? "the key cannot be read from all owners of a healthy cluster"
            return
        }
        check(object)
        for number in acknowledged.sorted() where !isPresent(number, in: object) {
            violation = violation ?? "write \(number) was acknowledged and is lost; there is \(description(of: object))"
        }
    }

    /// Checks what must hold for any object at any time.
    private mutating func check(_ object: Object) {
        let numbers = object.siblings.compactMap { number(of: $0) }
        for (index, number) in numbers.enumerated() {
            if writes[number]?.isNotApplied ?? false {
                violation = violation ?? "write \(number) was called not applied, and is there"
            }
            for other in numbers[(index + 1)...] {
                if other == number {
                    violation = violation ?? "write \(number) is there twice"
                } else if past(of: number).contains(other) || past(of: other).contains(number) {
                    violation = violation ?? "writes \(number) and \(other) are siblings, and one had seen the other"
                }
            }
        }
    }

    private func description(of object: Object) -> String {
        let siblings = object.siblings.map { sibling in
            "\(sibling.dot) " + (number(of: sibling).map { "of write \($0)" } ?? "of nobody known")
        }
        let dots = writes.indices.map { index in
            "write \(index) " + (writes[index]?.dot.map { "\($0)" } ?? "without a dot")
        }
        return "\(siblings) knowing \(object.context), after \(dots)"
    }

    private func isPresent(_ number: Int, in object: Object) -> Bool {
        if object.siblings.contains(where: { self.number(of: $0) == number }) { return true }
        // It may have been replaced by a write whose client had seen it.
        return writes.indices.contains { other in
            guard other != number, let write = writes[other] else { return false }
            return !write.isNotApplied && write.past.contains(number)
        }
    }
}
