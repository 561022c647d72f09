import AccessControl
import Causality
import Coordinator
import DynamoProtocol
import NIOCore

/// What a client asks of a node, in the same terms for every interface.
///
/// The class of its work follows from its kind. It is not in the context, so that an interface cannot choose it.
package struct ClientOperation: Hashable, Sendable {
    /// What an operation does. One that changes something never shares its kind with one that only looks.
    package enum Kind: CaseIterable, Sendable {
        /// Reads a key.
        case get
        /// Writes a value.
        case put
        /// Writes a tombstone.
        case delete
        /// Lists one page of keys.
        case list
        /// Waits for a key, or reads a feed.
        case watch
        /// Publishes a message. Grants take its channel for a key.
        case publish
        /// Subscribes to a channel, or to those that match a pattern.
        case subscribe
        /// Asks whether the node is ready.
        case readiness
        /// Reads the members, or their statistics.
        case status
        /// Reads the owners of the partitions.
        case ring
        /// Reads the owners of a key.
        case locate
        /// Reads what each member has of a key.
        case explain
        /// Reads the node's metrics.
        case metrics
        /// Subscribes to the node's events.
        case events
        /// Plans changes to the membership.
        case plan
        /// Applies a plan, or changes the cluster's role.
        case commit
        /// Stops the process of a former member.
        case stop
        /// Reads how much the copies differ.
        case repairStatus
        /// Starts, pauses or resumes repairs or reaping.
        case repairAction
        /// Lists quarantined keys.
        case quarantineListing
        /// Restores or discards quarantined keys.
        case quarantineAction
        /// Takes, reads or releases a snapshot.
        case backup
        /// Compares or stores the copies of a backup.
        case restore
        /// Lists the connections of other clients.
        case connections
        /// Lists, creates or revokes tokens, or requires TLS.
        case security

        /// The class of operations of this kind.
        package var workClass: WorkClass {
            switch self {
            case .readiness: .health
            case .get, .put, .delete, .list, .watch, .publish, .subscribe: .data
            case .status, .ring, .locate, .explain, .metrics, .events, .plan, .commit, .stop, .repairStatus,
                .repairAction, .quarantineListing, .quarantineAction, .connections, .security:
                .administration
            case .backup, .restore: .background
            }
        }
    }

    /// The classes of work that clients cause.
    package enum WorkClass: Sendable {
        /// The checks of load balancers and supervisors.
        case health
        /// The reads, writes and listings of applications.
        case data
        /// The questions and commands of operators.
        case administration
        /// Backups and restores.
        case background
    }

    /// The keys that an operation may read, write or reveal.
    package enum Keys: Hashable, Sendable {
        /// One key.
        case key(ByteBuffer)
        /// The keys that begin with these bytes.
        case prefix(ByteBuffer)
        /// The keys of Redis's database 0 that begin with these bytes, as keys of other databases do too.
        case databaseZero(prefix: ByteBuffer)
        /// A database of the atomic Redis port; with `nil`, what belongs to all of them.
        case atomicDatabase(Int?)
        /// The channels of that port that begin with these bytes. Keyspace notifications belong to their database.
        case atomicChannels(ByteBuffer)
        /// Tables, each with what it needs. The kind only tells whether any is written.
        case tables([DynamoCall.Access])

        /// Describes the keys with a prefix: all of them, or those of database 0.
        package init(prefix: ByteBuffer, onlyInDatabaseZero: Bool) {
            let scope: KeyScope = KeyScope(prefix: prefix, onlyInDatabaseZero: onlyInDatabaseZero)
            self = scope.omitsOtherDatabases ? .databaseZero(prefix: prefix) : .prefix(prefix)
        }

        /// Any key.
        package static var all: Keys { .prefix(ByteBuffer()) }
    }

    /// What the operation does.
    package let kind: Kind
    /// The keys that it concerns, or `nil` if it is only about the cluster.
    package let keys: Keys?
    /// Whether a write depends on what its key has, or returns that.
    package let alsoReads: Bool

    /// Describes an operation.
    package init(_ kind: Kind, of keys: Keys? = nil, alsoReads: Bool = false) {
        self.kind = kind
        self.keys = keys
        self.alsoReads = alsoReads
    }

    /// Describes a request for one key.
    package init(_ request: KeyRequest) {
        switch request {
        case .get: kind = .get
        case .put, .atomic: kind = request.isDelete ? .delete : .put
        }
        keys = .key(request.key)
        alsoReads =
            switch request {
            case .get: false
            case .put(let put): put.precondition != .none || put.returnsObject
            case .atomic: true
            }
    }
}
