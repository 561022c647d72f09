import Causality
import Consensus
import Histories
import StateMachines

/// Checks the copies with registers that proposers send and stores reap. Clients rarely see a vote that loses.
struct VoteChecker {
    /// What is known of a key. The dictionaries are only looked up, never iterated.
    private struct Votes {
        var dots: [Vote.Position: Dot] = [:]
        var values: [Dot: Sibling.Content] = [:]
        /// The last record that was reaped.
        var reaped: (promise: Ballot, generation: ReapGeneration)?
    }

    private var keys: [ByteBuffer: Votes] = [:]

    /// Checks a message of a proposer.
    mutating func check(_ exchange: Exchange) -> Violation? {
        Self.check(exchange, &keys[exchange.key, default: Votes()]).map {
            Violation($0, $1, key: String(buffer: exchange.key))
        }
    }

    private static func check(_ exchange: Exchange, _ votes: inout Votes) -> (Invariant, String)? {
        let (promise, vote) = (exchange.object.promise, exchange.object.vote)
        if let reaped = votes.reaped, reaped.generation <= exchange.generation, promise < reaped.promise {
            return (
                .ballotsOutliveReaping, "a proposer uses \(promise), but a record with \(reaped.promise) was reaped"
            )
        }
        guard let sibling = vote.sibling else { return nil }
        if let other = votes.dots.updateValue(sibling.dot, forKey: vote.position), other != sibling.dot {
            return (.votesAreUnique, "\(vote.position) has both \(other) and \(sibling.dot)")
        }
        // A value that was replaced or has expired may have lost its bytes.
        guard sibling.content != .tombstone, !sibling.isShrunken,
            let other = votes.values.updateValue(sibling.content, forKey: sibling.dot), other != sibling.content
        else { return nil }
        return (.votesAreUnique, "\(sibling.dot) stands for two values")
    }

    /// Checks a record that a store reaps, at the latest time that its clock may show.
    mutating func checkReaping(of object: Object, _ key: ByteBuffer, in generation: ReapGeneration, at wall: UInt64)
        -> Violation?
    {
        keys[key, default: Votes()].reaped = (object.promise, generation)
        guard object.hidesValue || !object.isDeleted(at: wall) else { return nil }
        return Violation(
            .onlyTombstonesAreReaped, "a record is reaped that has a value, or hides one", key: String(buffer: key))
    }
}
