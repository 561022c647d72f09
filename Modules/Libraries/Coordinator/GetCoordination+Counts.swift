import Causality
import PlantedBugs

/// The replicas that count towards R and PR: while the read waits, those that have answered; once the result is fixed,
/// those that have it.
extension GetCoordination {
    private var contributors: PositionSet { result == nil ? answered : informed }

    /// The number of owners and holders together that have to answer, and to have the result.
    private var requiredReplicas: Int { writesBack ? requirement.replicas : 0 }

    /// Whether the owners that do not hold the partition yet are asked too.
    var asksOwners: Bool {
        requirement.owners > 0 || requiredReplicas > 0 || (requirement.primaries > 0 && map.replicas != map.holders)
    }

    /// The holders, and owners if their answers count, that have not answered; during a write-back, those that are not
    /// known to have the result. If no replica was asked, those that cannot be reached.
    public var missing: PositionSet {
        let owners = max(requirement.owners, requirement.primaries, requiredReplicas)
        return (owners > 0 ? map.replicas : map.holders) - (asked.isEmpty ? map.reachable : contributors)
    }

    /// Returns the replicas that have answered with exactly this state.
    package func replicas(having object: Object) -> PositionSet {
        copies.reduce(into: PositionSet()) { if $1.object?.isSameState(as: object) == true { $0.insert($1.position) } }
    }

    /// What the reply waits for: answers, and once the result is fixed, replicas that have it.
    var shortfall: (required: Int, available: Int)? { result == nil ? answerShortfall : copyShortfall }

    /// The first count of answers that is not reached, with the current number; `nil` if all are reached.
    var answerShortfall: (required: Int, available: Int)? {
        shortfall(
            counted: counted, sparing: (outstanding | reserve).isEmpty && hasValue ? dispensable : 0, among: answered)
    }

    /// The first count that is not reached by the replicas that are known to have the result; `nil` if all are reached.
    var copyShortfall: (required: Int, available: Int)? {
        shortfall(counted: (informed & map.holders).count, among: informed)
    }

    /// Returns the first count that is not reached, with the current number; `nil` if all are reached.
    func shortfall(counted: Int, sparing spared: Int = 0, among replicas: PositionSet) -> (
        required: Int, available: Int
    )? {
        if counted < requirement.holders - spared {
            return (requirement.holders - spared, counted)
        }
        let (required, owners) = (max(requirement.owners, requirement.primaries), (replicas & map.owners).count)
        if owners < required {
            return (required, owners)
        }
        let requiredHolders = requirement.holdersBesideNewOwners(among: replicas, in: map)
        let holders = (replicas & map.holders).count
        if holders < requiredHolders {
            return (requiredHolders, holders)
        }
        return replicas.count < requiredReplicas ? (requiredReplicas, replicas.count) : nil
    }

    /// The number of answers that count. Without a value these are only the holders'.
    private var counted: Int {
        if PlantedBug.fallbackSaysAbsent.isPlanted { return countedWithFallbacks }
        return hasValue ? countedWithFallbacks : (answered & map.holders).count
    }

    /// A copy may have nothing but a promise.
    private var hasValue: Bool { merged?.context.isEmpty == false }

    /// The answers that a handover adds to R, and that a sloppy read can do without. The former holders would otherwise
    /// be its fallbacks, so a handover would make it less available.
    var dispensable: Int {
        guard isSloppy, !map.owners.isEmpty else { return 0 }
        return max(min(map.holders.count - map.owners.count, requirement.holders - 1), 0)
    }

    /// The number of answers that count if there is a value. A fallback's value counts like a holder's, and a fallback
    /// without a copy counts once no holder can still answer.
    private var countedWithFallbacks: Int {
        let isHolderExpected = !(outstanding & map.holders).isEmpty
        return copies.reduce((answered & map.holders).count) { count, copy in
            map.fallbacks.contains(copy.position) && (copy.object != nil || !isHolderExpected) ? count + 1 : count
        }
    }
}
