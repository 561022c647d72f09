import StateMachines

/// The order in which members are probed: a shuffled list, which is reshuffled after each pass, so that every member is
/// probed at least once in 2n periods (SWIM, section 4.3). A member that is added during a pass gets a random position.
struct ProbeRotation {
    private(set) var order: [NodeID] = []
    /// The index in ``order`` of the next member to probe.
    private var position = 0

    var isEmpty: Bool { order.isEmpty }
    var count: Int { order.count }

    /// Inserts a member, which must not be in the list, at a random position. O(n).
    mutating func insert(_ id: NodeID, using generator: inout SeededGenerator) {
        let index = Int(generator.below(UInt64(order.count + 1)))
        order.insert(id, at: index)
        // Keep the position, so that this pass neither skips nor repeats a member.
        if index < position {
            position += 1
        }
    }

    /// Removes a member, if it is in the list. O(n).
    mutating func remove(_ id: NodeID) {
        guard let index = order.firstIndex(of: id) else { return }
        order.remove(at: index)
        if index < position {
            position -= 1
        }
    }

    /// Returns the next member to probe.
    mutating func next(using generator: inout SeededGenerator) -> NodeID? {
        guard !order.isEmpty else { return nil }
        if position == order.count {
            order.shuffle(using: &generator)
            position = 0
        }
        defer { position += 1 }
        return order[position]
    }

    /// Returns up to `count` different random members that satisfy the predicate. O(n).
    func sample(
        _ count: Int, using generator: inout SeededGenerator, where passes: (NodeID) -> Bool
    ) -> [NodeID] {
        var chosen: [NodeID] = []
        chosen.reserveCapacity(count)
        var seen = 0
        // A local copy of the generator stays in registers.
        var numbers = generator
        for id in order where passes(id) {
            seen += 1
            if chosen.count < count {
                chosen.append(id)
            } else {
                let index = Int(numbers.below(UInt64(seen)))
                if index < count {
                    chosen[index] = id
                }
            }
        }
        generator = numbers
        return chosen
    }
}
