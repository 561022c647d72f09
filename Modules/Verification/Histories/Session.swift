import Causality
import Coordinator

/// What a client's later reads of a key must find, whichever node they ask.
///
/// These are the four session guarantees (Terry and others, "Session Guarantees for Weakly Consistent Replicated Data",
/// 1994), each as the writes that a read must know.
struct Session: Equatable, Sendable {
    /// Monotonic reads: what the client's reads knew.
    var read = CausalContext()
    /// Read your writes: the client's acknowledged writes.
    var written = CausalContext()
    /// Writes follow reads: what the writers of what it has read had read before.
    var followed = CausalContext()
    /// Monotonic writes: what these writers had written before.
    var preceded = CausalContext()

    /// Adds the session in which a write was made that this client has read.
    mutating func follow(_ author: Session) {
        followed.merge(author.read)
        followed.merge(author.followed)
        preceded.merge(author.written)
        preceded.merge(author.preceded)
    }

    /// Returns the guarantees that a read with this context breaks, and what it should have known for each.
    func lacking(in context: CausalContext) -> [(guarantee: Invariant, wanted: CausalContext)] {
        var lacking: [(guarantee: Invariant, wanted: CausalContext)] = []
        func look(for wanted: CausalContext, _ guarantee: Invariant) {
            if !context.descends(from: wanted) {
                lacking.append((guarantee, wanted))
            }
        }
        look(for: read, .monotonicReads)
        look(for: written, .readYourWrites)
        look(for: followed, .writesFollowReads)
        look(for: preceded, .monotonicWrites)
        return lacking
    }
}

extension RequestOptions {
    /// Whether it is a strict read of a majority: the next such read by any client knows at least as much.
    package func isAtomicRead(of replicas: Int) -> Bool {
        !sloppy && 2 * (read ?? .quorum).resolved(owners: replicas) > replicas
    }

    /// Whether it is a strict write to a majority: such reads know it once it is acknowledged.
    package func isMajorityWrite(of replicas: Int) -> Bool {
        !sloppy && 2 * (write ?? .quorum).resolved(owners: replicas) > replicas
    }
}
