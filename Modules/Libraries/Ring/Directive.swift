import PlantedBugs
import StateMachines

/// What operators have said about a member. It overrides what the member reports itself.
///
/// A product of independent registers, each with an epoch of its own: the departure, the ``replacement``, the
/// ``weight``, the ``zone`` and the admission. In each, the greater epoch wins. So operators on two sides of a network
/// partition never undo each other's changes unless they are about the same thing: however often one changes the
/// member's weight, it still leaves if the other has said so.
///
/// Among departures with the same epoch, the stricter one wins. A removal is final, whatever the epochs, though it can
/// be delayed (``Member/isHeldBack``). A removed node can only return with a new ID.
public struct Directive: Hashable, Sendable {
    /// The departure that a directive requires.
    public enum Kind: UInt8, Sendable, CaseIterable {
        /// None: the state that the member reports counts.
        case none
        /// The member hands over everything and leaves.
        case leave
        /// The member is removed at once, and the others restore its share without it.
        case remove
    }

    /// The epoch of the departure; 0 if there has been none.
    public private(set) var epoch: UInt32
    /// The required departure.
    public private(set) var kind: Kind
    /// The weight under the epoch of the departure. Release 0.1 has stored only this one. It counts until another is
    /// set.
    private(set) var earlierWeight: UInt32?
    /// The replacement, with the epoch of the departure that named or withdrew it. Merging never raises that epoch. If
    /// the order followed the epoch of the departure, which the merge of a removal raises, merging would not be
    /// associative. Kept even for ``Kind/none``, also so that merging remains associative.
    var namedReplacement = Self.noReplacement
    var chosenWeight = Self.noWeight
    var chosenZone = Self.noZone
    /// The condition under which the departure takes effect.
    var safeguard = Self.noSafeguard
    var namedPredecessor = Self.noReplacement
    /// Whether an operator has admitted the member, so that it no longer waits (``MemberState/waiting``). Final, and so
    /// without an epoch.
    public internal(set) var isAdmitted = false
    /// The role of the whole cluster (``Membership/role``).
    var role: ClusterRole = .ordinary
    /// What the member's removal has given up.
    var loss: PartitionLoss = .none

    static let noReplacement = Register(epoch: 0, value: NodeID.zero)
    static let noWeight = Register(epoch: 0, value: 0 as UInt32)
    static let noZone = Register(epoch: 0, value: ZoneName(""))
    static let noSafeguard = Register(epoch: 0, value: Safeguard.unconditional)

    /// The member whose place this one should take. Only for reports: the ``replacement`` of that member decides.
    var predecessor: NodeID? { namedPredecessor.value == .zero ? nil : namedPredecessor.value }

    /// The member that takes the place of this one, with its share of the partitions; `nil` if none does, and always
    /// `nil` for ``Kind/none``.
    ///
    /// Once the member is removed, another replacement can still be named, but the last one cannot be withdrawn.
    public var replacement: NodeID? {
        kind == .none || namedReplacement.value == .zero ? nil : namedReplacement.value
    }

    /// The weight that overrides the member's own, within ``Member/weightLimits``; `nil` for the member's own.
    public var weight: UInt32? { chosenWeight.epoch == 0 ? earlierWeight : chosenWeight.value }

    /// The zone that overrides the member's own, of at most ``Member/nameByteLimit`` bytes; `nil` for the member's own.
    public var zone: String? { chosenZone.epoch == 0 ? nil : chosenZone.value.text }

    /// The initial state: no directive has been issued.
    public static let initial = Directive(epoch: 0, kind: .none, weight: nil)

    /// Creates a directive as release 0.1 does, with one epoch for the departure and the weight. A weight outside
    /// ``Member/weightLimits`` is replaced by the nearest one within, and ignored for a removal. The replacement is
    /// ignored for ``Kind/none``.
    public init(epoch: UInt32, kind: Kind, weight: UInt32?, replacement: NodeID? = nil) {
        self.epoch = epoch
        self.kind = kind
        earlierWeight = kind == .remove ? nil : weight.map(Self.limited)
        if kind != .none, let replacement {
            namedReplacement = Register(epoch: epoch, value: replacement)
        }
    }

    private static func limited(_ weight: UInt32) -> UInt32 {
        min(max(weight, Member.weightLimits.lowerBound), Member.weightLimits.upperBound)
    }
}

// MARK: - Changes

extension Directive {
    /// Returns the directive with the next departure, or `nil` if all 2^32 − 1 epochs are used up or it would undo a
    /// removal.
    ///
    /// - Parameter replacement: The member that takes the place of this one. If it is `nil`, a member that leaves or is
    ///   removed keeps the replacement that it has.
    public func successor(kind: Kind, replacement: NodeID? = nil) -> Directive? {
        guard epoch < .max, self.kind != .remove || kind == .remove else { return nil }
        var next = self
        next.epoch += 1
        next.kind = kind
        if kind == .remove { next.earlierWeight = nil }
        if kind != .none, let replacement {
            next.namedReplacement = Register(epoch: next.epoch, value: replacement)
        } else if kind == .none || self.kind == .none, namedReplacement.value != .zero {
            next.namedReplacement = Register(epoch: next.epoch, value: .zero)
        }
        return next
    }

    /// Returns the directive with another weight, or `nil` if the member was removed or all epochs are used up. A
    /// weight outside ``Member/weightLimits`` is replaced by the nearest one within.
    public func with(weight: UInt32) -> Directive? {
        guard kind != .remove, let register = chosenWeight.successor(Self.limited(weight)) else { return nil }
        var next = self
        if PlantedBug.weightUndoesDeparture.isPlanted, epoch < .max { next.epoch += 1 }
        next.chosenWeight = register
        return next
    }

    /// Returns the directive with another zone, or `nil` if the member was removed, all epochs are used up, or the name
    /// exceeds ``Member/nameByteLimit``.
    public func with(zone: String) -> Directive? {
        guard kind != .remove, zone.utf8.count <= Member.nameByteLimit,
            let register = chosenZone.successor(ZoneName(zone))
        else { return nil }
        var next = self
        next.chosenZone = register
        return next
    }

    /// Names the member that has replaced this one's replacement, whose directive is `other`. The epochs add up, so if
    /// two nodes shorten a chain of replacements at once, the one wins that has known more of it.
    mutating func skipReplacement(with other: Directive) {
        let (sum, overflow) = epoch.addingReportingOverflow(max(other.epoch, 1))
        guard let successor = other.replacement, !overflow else { return }
        epoch = sum
        namedReplacement = Register(epoch: sum, value: successor)
    }

    /// Returns the directive with another safeguard, or `nil` if it has that one or all epochs are used up.
    func with(_ value: Safeguard) -> Directive? {
        guard value != safeguard.value, let register = safeguard.successor(value) else { return nil }
        var next = self
        next.safeguard = register
        return next
    }

    /// Returns the directive with another ``predecessor``, or `nil` if it has that one or all epochs are used up.
    func with(predecessor id: NodeID?) -> Directive? {
        guard id != predecessor, let register = namedPredecessor.successor(id ?? .zero) else { return nil }
        var next = self
        next.namedPredecessor = register
        return next
    }

    /// Returns the directive after an operator has admitted the member, or `nil` if the member was removed.
    public func admitted() -> Directive? {
        guard kind != .remove else { return nil }
        var next = self
        next.isAdmitted = true
        return next
    }
}

// MARK: - Merging

extension Directive {
    /// Returns the result of merging two directives, register by register. Idempotent, commutative and associative. Its
    /// measure is not less than that of either.
    public func merged(with other: Directive) -> Directive {
        var merged = rank < other.rank ? other : self
        if kind == .remove || other.kind == .remove {
            merged.epoch = max(epoch, other.epoch)
            merged.kind = .remove
            merged.earlierWeight = nil
        }
        merged.namedReplacement = max(namedReplacement, other.namedReplacement)
        merged.chosenWeight = max(chosenWeight, other.chosenWeight)
        merged.chosenZone = max(chosenZone, other.chosenZone)
        merged.safeguard = max(safeguard, other.safeguard)
        merged.namedPredecessor = max(namedPredecessor, other.namedPredecessor)
        merged.isAdmitted = isAdmitted || other.isAdmitted
        merged.role = max(role, other.role)
        merged.loss = loss.merged(with: other.loss)
        return merged
    }

    /// The order of departures, with the weight that release 0.1 has under the same epoch. Less than 2^47.
    private var rank: UInt64 {
        let weights = UInt64(Member.weightLimits.upperBound) + 1
        return UInt64(epoch) << 15 | (UInt64(kind.rawValue) * weights + UInt64(earlierWeight ?? 0))
    }

    /// A number that grows with every merge that changes the directive. Less than 2^54 − 2^50.
    ///
    /// There is one exception: if two operators name different replacements of one member, or different zones for it,
    /// under the same epoch, at once, the measure stays the same with a probability of 2^−20. All members still agree
    /// on the result. It also stays the same for two predecessors under one epoch, on which nothing depends.
    var measure: UInt64 {
        let conflicts = (UInt64(safeguard.epoch) << 10 | safeguard.value.rank) + UInt64(namedPredecessor.epoch)
        let progress: UInt64 = UInt64(role.rawValue) + (isAdmitted ? 1 : 0) + loss.measure
        return rank + conflicts + namedReplacement.measure(namedReplacement.value.high >> 44)
            + chosenWeight.measure(UInt64(chosenWeight.value)) + chosenZone.measure(chosenZone.value.hash >> 44)
            + progress
    }
}
