import NodeControl
import Ring
import StateMachines
import Storage
import Synchronization

/// Drives ``ClusterFormation``, the protocol by which several new nodes create a cluster together: writes this node's
/// promises to its data directory, and answers the notes of the other nodes.
///
/// Several threads use it. A promise is written while the caller waits, because the node does not serve requests yet.
final class ClusterFormationRunner: Sendable {
    private struct State: Sendable {
        var machine: ClusterFormation
        var newCluster: NewCluster?
    }

    /// The cluster that this node creates as the leader, with the records of all founding members.
    struct NewCluster: Sendable {
        let configuration: RingConfiguration
        let membership: Membership
    }

    private let state: Mutex<State>
    private let directory: DataDirectory
    private let observers: NodeObservers

    init(_ machine: ClusterFormation, in directory: DataDirectory, observers: NodeObservers) {
        state = Mutex(State(machine: machine))
        self.directory = directory
        self.observers = observers
    }

    /// Handles the note of another new node, and returns this node's own.
    @discardableResult
    func receive(_ note: FormationNote) -> FormationNote {
        advance { machine, now, effects in machine.receive(.received(note), at: now, into: &effects) }
    }

    /// Handles expired deadlines, and returns this node's note.
    func expire() -> FormationNote {
        advance { machine, now, effects in machine.expire(at: now, into: &effects) }
    }

    /// The cluster that this node creates, once the protocol has decided that.
    var newCluster: NewCluster? { state.withLock { $0.newCluster } }
    /// The ID of the cluster that the node's promise binds it to, or 0.
    var followedClusterID: UInt64 { state.withLock { $0.machine.followedClusterID } }
    /// New nodes to contact in addition to the seeds.
    var contacts: [NewNode] { state.withLock { $0.machine.contacts(at: Clock.now()) } }
    /// What the creation of the cluster is waiting for, as a text for the log.
    var obstacle: String { state.withLock { $0.machine.obstacle(at: Clock.now()) } }
    /// Which other new node has other parameters, as a text for the log.
    var disagreement: String? { state.withLock { $0.machine.disagreement(at: Clock.now()) } }

    /// Returns why the node must not take part if its seeds stand for so many nodes.
    func objection(withSeeds count: Int) -> String? { state.withLock { $0.machine.objection(withSeeds: count) } }

    private func advance(
        _ body: (inout ClusterFormation, Instant, inout Effects<ClusterFormation.Effect>) -> Void
    ) -> FormationNote {
        let (note, observations) = state.withLock { state -> (FormationNote, [StartObservation]) in
            let now = Clock.now()
            var effects = Effects<ClusterFormation.Effect>()
            var observations: [StartObservation] = []
            body(&state.machine, now, &effects)
            while !effects.isEmpty {
                for effect in effects.takeAll() {
                    switch effect {
                    case .persist(let record):
                        let (event, observation) = write(record)
                        observations.append(observation)
                        state.machine.receive(event, at: now, into: &effects)
                    case .begin(let configuration, let membership):
                        state.newCluster = NewCluster(configuration: configuration, membership: membership)
                    }
                }
            }
            return (state.machine.note(at: now), observations)
        }
        // Subscribers are called without the lock, because nothing is known about what they do.
        for observation in observations {
            observers.observe(.start(observation))
        }
        return note
    }

    private func write(_ record: FormationRecord) -> (ClusterFormation.Event, StartObservation) {
        do throws(StorageFailure) {
            try record.write(in: directory.path, on: directory.fileSystem)
            return (.persisted, .promised(record))
        } catch {
            return (.notPersisted, .notPromised(error, directory: directory.path))
        }
    }
}
