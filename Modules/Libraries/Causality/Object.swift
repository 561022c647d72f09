import PlantedBugs

/// One copy of a key: the writes that it knows, and the siblings, which are the writes that no known
/// write has replaced.
///
/// A state-based CRDT: copies that are merged in any order, any number of times, converge. Without gaps it is the
/// dotted version vector set of Almeida, Baquero, Gonçalves, Preguiça and Fonte ("Scalable and accurate causality
/// tracking for eventually consistent stores", DAIS 2014).
///
/// Replicas always send whole copies. If a sibling were left out, the context would say that it was replaced, and a
/// merge would remove it from other copies.
public struct Object: Sendable {
    @usableFromInline var parts: ObjectParts

    /// All writes that this copy knows, which are also those that a client has seen after reading it.
    public internal(set) var context: CausalContext {
        @inlinable get { parts.context }
        _modify { yield &ownParts().context }
    }

    /// The writes that no known write has replaced, sorted by dot. Each dot is in the context.
    public internal(set) var siblings: [Sibling] {
        @inlinable get { parts.siblings }
        _modify { yield &ownParts().siblings }
    }

    /// The state of atomic operations, if the key has had any. The context and the siblings then follow from it.
    var register: Register? {
        get { parts.register }
        set { ownParts().register = newValue }
    }

    /// Creates an empty copy: no write of the key is known.
    public init() {
        parts = .empty
    }

    /// Creates a copy from parts that satisfy the invariants already.
    init(context: consuming CausalContext, siblings: consuming [Sibling]) {
        parts = ObjectParts(context: context, siblings: siblings, register: nil)
    }

    /// Creates a copy that knows only one write.
    package init(_ sibling: Sibling) {
        self.init(context: CausalContext(CollectionOfOne(sibling.dot)), siblings: [sibling])
    }

    /// Whether no write of the key is known, not even a delete.
    public var isEmpty: Bool { context.isEmpty && register == nil }

    /// Returns whether merging `other` would change nothing, because it is equal or older. O(n + m).
    ///
    /// Two copies are equal if and only if each covers the other. A copy whose expired values have shrunk is equal to
    /// one that still has their bytes.
    public func covers(_ other: Object) -> Bool {
        if parts === other.parts { return true }
        guard !hasRegister, !other.hasRegister else { return coversRegister(of: other) }
        guard context.descends(from: other.context) else { return false }
        // A sibling of `other` that is missing here is known here, so it was replaced. What remains to be checked is
        // that no sibling of this copy was replaced there.
        var index = 0
        for position in siblings.indices {
            let dot = siblings[position].dot
            if !other.hasSibling(dot, from: &index), other.context.contains(dot) {
                return false
            }
        }
        return true
    }

    /// Returns whether both copies have the same context and the same siblings. It does not compare values, because a
    /// dot identifies one write. O(n).
    public func isSameState(as other: Object) -> Bool {
        guard !hasRegister, !other.hasRegister else { return hasSameRegister(as: other) }
        return siblings.count == other.siblings.count && context == other.context
            && siblings.indices.allSatisfy { siblings[$0].dot == other.siblings[$0].dot }
    }

    /// Merges another copy into this one, and returns whether that changed anything. O(n + m).
    ///
    /// A sibling is kept if both copies have it, or if one has it and the other does not know it. If its value has
    /// shrunk in one of them, the bytes of the other are kept. Merging is idempotent, commutative and associative. It
    /// allocates nothing if one of the copies covers the other.
    @discardableResult
    public mutating func merge(_ other: Object) -> Bool {
        guard !hasRegister, !other.hasRegister else { return mergeRegister(of: other) }
        if covers(other) {
            return restoreBytes(from: other)
        }
        if other.covers(self) {
            let mine = self
            self = other
            _ = restoreBytes(from: mine)
            return true
        }
        siblings = merged(with: other)
        if PlantedBug.clockDecidesBetweenSiblings.isPlanted {
            siblings = Array(siblings.sorted { $0.timestamp < $1.timestamp }.suffix(1))
        }
        if PlantedBug.tombstoneBeatsUnseenValue.isPlanted, siblings.contains(where: { $0.content == .tombstone }) {
            siblings.removeAll { $0.content != .tombstone }
        }
        context.merge(other.context)
        return true
    }

    /// Inserts a sibling whose dot is in the context and not yet among the siblings.
    mutating func insert(_ sibling: consuming Sibling) {
        // It is nearly always the only one.
        var index = siblings.count
        while index > 0, sibling.dot < siblings[index - 1].dot {
            index -= 1
        }
        siblings.insert(sibling, at: index)
    }

    /// Returns the parts for a change, after it has copied them if another object shares them.
    private mutating func ownParts() -> ObjectParts {
        if !isKnownUniquelyReferenced(&parts) {
            parts = ObjectParts(context: parts.context, siblings: parts.siblings, register: parts.register)
        }
        return parts
    }

    /// Returns the siblings of the merge of both copies.
    private func merged(with other: Object) -> [Sibling] {
        var result: [Sibling] = []
        result.reserveCapacity(siblings.count + other.siblings.count)
        var left = 0
        var right = 0
        while left < siblings.count || right < other.siblings.count {
            let mine = left < siblings.count ? siblings[left].dot : nil
            let theirs = right < other.siblings.count ? other.siblings[right].dot : nil
            if let mine, mine == theirs {
                result.append(siblings[left].isShrunken ? other.siblings[right] : siblings[left])
                left += 1
                right += 1
            } else if let mine, theirs.map({ mine < $0 }) ?? true {
                if !other.context.contains(mine) {
                    result.append(siblings[left])
                }
                left += 1
            } else if let theirs {
                if !context.contains(theirs) {
                    result.append(other.siblings[right])
                }
                right += 1
            }
        }
        return result
    }

    /// Returns whether the dot is among the siblings from `index` on, and moves `index` to the first sibling that is
    /// not before it.
    private func hasSibling(_ dot: Dot, from index: inout Int) -> Bool {
        while index < siblings.count, siblings[index].dot < dot {
            index += 1
        }
        return index < siblings.count && siblings[index].dot == dot
    }
}

extension Object: Equatable {
    /// Returns whether both copies have the same writes, with the same bytes.
    public static func == (left: Object, right: Object) -> Bool {
        left.context == right.context && left.siblings == right.siblings && left.register == right.register
    }
}

extension Object: CustomReflectable {
    /// The context, the siblings and the register, for printing and debugging.
    public var customMirror: Mirror {
        Mirror(
            self, children: ["context": context, "siblings": siblings, "register": register as Any],
            displayStyle: .struct)
    }
}
