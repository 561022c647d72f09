import Causality
import PlantedBugs

/// Write-back: the result is sent to replicas that lack some of it, or may lack it, until enough are known to have it.
extension GetCoordination {
    /// Whether the result is known, but too few replicas are known to have it.
    public var isWritingBack: Bool { phase == .writingBack }

    /// Lets a sloppy get of a majority write back too, so that reads do not go back in time in a healthy cluster. It
    /// never fails for that: it replies anyway if replicas fail, disagree or outlast the fallback timeout.
    package mutating func writeBackIfHealthy() {
        triesWriteBack =
            isSloppy && 2 * requirement.holders > map.holders.count && map.holders == map.owners
            && (map.owners - map.reachable).isEmpty && !PlantedBug.sloppyReadIsNotWrittenBack.isPlanted
    }

    /// Whether such a get has enough answers, all from holders, and too few of them have what they show together.
    var needsHealthyWriteBack: Bool {
        triesWriteBack && failed.isEmpty && (asked - map.holders).isEmpty && answerShortfall == nil
            && (answered - staleReplicas()).count < requirement.holders
    }

    /// Fixes the result once enough replicas have answered, and returns those to write it to before the reply.
    ///
    /// From then on, the reply waits for ``copyShortfall`` instead of ``answerShortfall``.
    mutating func fixResult() -> PositionSet {
        if PlantedBug.strictReadAnswersBeforeItsRepair.isPlanted { return [] }
        if PlantedBug.readRepairMendsItsCoordinatorOnly.isPlanted { return [] }
        guard answerShortfall == nil, let merged else { return [] }
        result = merged
        let stale = staleReplicas()
        informed = (answered & map.replicas) - stale
        return copyShortfall == nil ? [] : writeBack(to: stale)
    }

    /// Handles a replica's confirmation that it has stored the written-back result, as durably as any write. From a
    /// replica that was not sent the result, this counts as a failure. The final repair (``GetStep/repair``) is not
    /// confirmed.
    public mutating func writtenBack(_ position: Int) -> GetStep {
        guard sent.contains(position) else { return fail(position) }
        informed.insert(position)
        return advance()
    }

    /// Notes that the result could not be sent to a replica.
    public mutating func withdraw(_ position: Int) {
        sent.remove(position)
    }

    /// Compares a copy that arrives during or after the write-back with the result. Returns the replica if it has to be
    /// sent the result.
    mutating func compare(_ object: Object?, from position: Int) -> PositionSet {
        guard let result, map.replicas.contains(position) else { return [] }
        if let object, !result.covers(object) {
            hasNews = true
        }
        guard object.map({ $0.covers(result) }) ?? false else {
            return phase == .writingBack ? writeBack(to: PositionSet(position)) : []
        }
        informed.insert(position)
        return []
    }

    /// Handles the failure of a replica that was sent the result, or was asked and could still turn out to have it.
    mutating func failWritingBack(_ position: Int) -> GetStep {
        guard outstanding.contains(position) || (sent - informed).contains(position) else { return GetStep() }
        failed.insert(position)
        // Ignore later confirmations: a store reports the commit of a batch even if it rejected this write.
        sent.remove(position)
        let next = (reserve.first ?? (outstanding - sent).first).map { writeBack(to: PositionSet($0)) } ?? []
        var step = advance()
        step.writeBack = step.writeBack | next
        return step
    }

    /// Sends the result to all replicas in reserve, and to those that have not answered yet.
    mutating func writeBackToAll() -> PositionSet {
        writeBack(to: reserve | outstanding)
    }

    /// Sends the result to those of the replicas that were not sent it before.
    mutating func writeBack(to positions: PositionSet) -> PositionSet {
        let more = positions - sent
        sent = sent | more
        reserve = reserve - more
        return more
    }
}
