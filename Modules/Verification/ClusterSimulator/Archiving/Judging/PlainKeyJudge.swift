import Causality
import Coordinator
import Histories
import StateMachines

/// Judges the plain keys of points by the history of a whole cluster.
struct PlainKeyJudge {
    /// The times of the pages of the feed that lacked a member.
    var silences: [Int64] = []
    /// The time from which a majority may not know an acknowledged write.
    var end: Int64 = .max
    /// The last span in which the feed has heard all members. A later write may be missing while one is silent.
    private var lastComplete: TimeSpan = 0...0

    mutating func judge(_ keys: [ByteBuffer: Object], madeIn span: TimeSpan, by history: History) throws(Violation) {
        guard !keys.keys.contains(where: ClosedKeys.contains) else {
            throw Violation(.pointsHaveTheKeys, "has the key of a group")
        }
        if !silences.contains(where: span.contains) { lastComplete = span }
        let isCovered = span == lastComplete || span.lowerBound > lastComplete.upperBound
        var known = KnownWrites(before: lastComplete.lowerBound)
        if isCovered, span.upperBound < end { known.strictCopies = 2 }
        for var key in history.keys {
            key.writes = Array(key.writes.prefix { $0.began <= span.upperBound })
            guard let flaw = flaw(of: keys[key.key], of: key, knowing: known) else { continue }
            throw Violation(.pointsHaveTheKeys, flaw, key: key.name)
        }
    }

    private func flaw(of object: Object?, of key: KeyHistory, knowing known: KnownWrites) -> String? {
        guard let object else { return known.lastingWrite(of: key).map { "lacks the key, despite write \($0)" } }
        let replaced = known.replacedWrites(of: key)
        for sibling in object.siblings where sibling.expiry == 0 {
            guard case .value(let bytes, _) = sibling.content else { continue }
            guard let write = key.write(of: bytes) else { return "has a value that nobody had written by its time" }
            if replaced.contains(write), key.writes[write].dot == sibling.dot {
                return "has the replaced write \(write)"
            }
        }
        return known.missedWrite(of: key, in: object.context).map { "does not know write \($0)" }
    }
}
