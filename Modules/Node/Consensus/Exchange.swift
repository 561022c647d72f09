import Causality
import StateMachines

/// The one message of both rounds: merge this object, sync, and tell me what you have then.
package struct Exchange: Equatable, Sendable {
    package var key: ByteBuffer
    /// Only a promise in the first round, and the proposer's whole copy in the second.
    package var object: Object
    /// The hash of the proposer's copy. A replica that ends up with the same does not send its own.
    package var hash: UInt64
    /// The fingerprint of the key's owners and holders, and of the starts of their processes.
    package var fingerprint: UInt64
    /// The generation in which the attempt has begun.
    package var generation: ReapGeneration
    /// Whether the batch is not known to make room, so that a replica with a full disk keeps its room for deletes.
    package var leavesReserve: Bool = false

    package init(key: ByteBuffer, object: Object, hash: UInt64, fingerprint: UInt64, generation: ReapGeneration) {
        self.key = key
        self.object = object
        self.hash = hash
        self.fingerprint = fingerprint
        self.generation = generation
    }
}

/// A replica's answer to an ``Exchange``.
package enum ExchangeAnswer: Equatable, Sendable {
    /// It has the proposer's copy on disk.
    case same
    /// It has this copy on disk.
    case copy(Object)
    /// It has another membership or generation, and has done nothing.
    case differentView
    /// It does not count now: it is catching up or overloaded, its copy is damaged, or its disk has failed.
    case abstains
    /// It does not count, because its disk is too full.
    case lacksRoom
    /// It does not count, because its store has lost records of unknown keys.
    case lacksRecords
}
