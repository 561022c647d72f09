import Causality
import Coordinator
import Histories
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import VirtualDisk

/// The scripts in which a promise or a vote could be forgotten.
struct AtomicScripts {
    let key: ScriptedKey
    private var cluster: ScriptedCluster { key.cluster }
    private var world: World { cluster.world }
    private var holds: Holds { cluster.holds }

    /// A and B have promised. Another node takes the place of B, and gets a prepare of C with a lower ballot.
    func movePromise() throws(Violation) {
        let (a, b, c) = (key.owners[0], key.owners[1], key.owners[2])
        _ = try key.sum(of: key.begin(.increment(1), at: a))
        raiseBallot(of: a)
        holds.add([.prepare], from: a, to: c)
        let promise = holds.add([.vote], from: b, to: a)
        let first = key.begin(.increment(1), at: a)

        world.apply(.setWeight(b.id, Member.weightLimits.lowerBound))
        let hasMoved = cluster.run(for: 30_000) {
            cluster.nodes.map(\.view.ring).allSatisfy { ring in
                !ring.replicas(of: key.partition).contains { ring.members[Int($0)].id == b.id }
            }
        }
        guard hasMoved else { throw Violation(.comesToRest, "the partition of the script does not move") }
        let second = try increment(at: c, without: [a])
        holds.release(promise)
        try checkSums(of: first, second)
    }

    /// Of five replicas, A and C have promised. C is restored, and forgets that. Then a third promise reaches A.
    func restorePromise() throws(Violation) {
        let (a, b, c, d, e) = (key.owners[0], key.owners[1], key.owners[2], key.owners[3], key.owners[4])
        let image = c.fileSystem.image()
        raiseBallot(of: a)
        for host in [b, d] { holds.add([.prepare], from: a, to: host) }
        let prepare = holds.add([.prepare], from: a, to: e)
        let first = key.begin(.increment(1), at: a)

        // C catches up with all but A, for which it waits only for some time.
        holds.add([.inspect], from: c, to: a)
        try cluster.restore(c, from: image)
        cluster.run(for: 5000)
        let second = try increment(at: b, without: [a, e])
        holds.release(prepare)
        try checkSums(of: first, second)
    }

    /// All owners have a delete that was not chosen. A later vote of C is only in a repair, which reaches A in a round.
    func delayVote() throws(Violation) {
        let (a, b, c) = (key.owners[0], key.owners[1], key.owners[2])
        _ = try key.sum(of: key.begin(.increment(1), at: a))
        holds.add([.accept])
        key.attempt(.delete, at: a)

        let image = c.fileSystem.image()
        holds.add([.forward], from: c)
        holds.add([.prepare], from: c, to: a)
        key.attempt(.increment(1), at: c)
        let repair = holds.add([.store], from: c, to: a)
        holds.add([.store], from: c, to: b)
        key.read(.all, at: c, isSloppy: true)
        holds.lose()
        try cluster.restore(c, from: image)
        key.read(.all, at: a, isSloppy: true)

        key.beginRound()
        cluster.run(for: 1000)
        for message in repair.messages { world.connections.inject(message.frame, into: a) }
        key.awaitRound()
        holds.add([.read], from: b, to: a)
        guard key.read(.quorum, at: b) != false || key.read(.all, at: a) != true else {
            throw Violation(.atomicsAreLinearizable, "a counter is absent, and then continues from its old value")
        }
    }

    /// A vote hides a plain value, and is never folded. C misses the drop, and gets a vote that does not hide it.
    func uncoverValue() throws(Violation) {
        let (a, c) = (key.owners[0], key.owners[2])
        try key.write(ScriptedKey.value)
        let accepts = holds.add([.accept])
        let delete = key.begin(.delete, at: a, milliseconds: 1000)
        holds.add([.vote])
        holds.release(accepts)
        _ = cluster.response(to: delete)
        holds.lose()

        holds.add([.drop], to: c)
        key.beginRound()
        key.awaitRound()
        holds.add([.prepare], to: c)
        key.attempt(.delete, at: a)
        holds.lose()
        guard key.read(.all, at: a) != true else {
            throw Violation(.reapedStaysGone, "a value is back after two deletes")
        }
    }

    /// B has short generations, and advances them for the round of A. C misses the drop, and then the first increment.
    func hurryRound() throws(Violation) {
        let (a, b, c): (SimulatedHost, SimulatedHost, SimulatedHost) = (key.owners[0], key.owners[1], key.owners[2])
        b.generationTime = .milliseconds(50)
        world.end(b, by: .kill)
        try cluster.restart(b)
        guard
            let other = (0..<64).lazy.map({ ScriptedKey("other-\($0)", in: cluster) }).first(where: {
                $0.owners[0] === b
            })
        else { throw Violation(.goodput, "the script finds no key whose first owner is B") }
        try other.write(.tombstone)
        try key.write(.tombstone)

        holds.add([.drop], to: c)
        key.beginRound()
        cluster.run(for: 200)
        other.beginRound()
        guard cluster.run(for: 13_000, until: { !key.isStored(at: a) && !key.isStored(at: b) }) else {
            throw Violation(.goodput, "the tombstone of the script is not reaped")
        }
        let first: String = try increment(at: a, without: [c])
        holds.lose()
        guard try increment(at: c, without: []) != first else {
            throw Violation(.atomicsAreLinearizable, "two increments return \(first)")
        }
    }

    /// Lets some attempts of a proposer reach nobody, so that its next ballot is above that of any other.
    private func raiseBallot(of proposer: SimulatedHost) {
        let hold = holds.add([.prepare, .accept], from: proposer)
        for _ in 0..<4 { key.attempt(.none, at: proposer) }
        holds.lose(hold)
    }

    /// Increments at a replica that becomes the proposer, and that does not reach some others.
    private func increment(at proposer: SimulatedHost, without others: [SimulatedHost]) throws(Violation) -> String {
        holds.add([.forward], from: proposer)
        for other in others { holds.add([.prepare, .accept], from: proposer, to: other) }
        return try key.sum(of: key.begin(.increment(1), at: proposer))
    }

    /// Ends all holds, and checks that the increment which has waited returns another sum than the one that is done.
    private func checkSums(of waiting: Int, _ done: String) throws(Violation) {
        holds.lose()
        guard try key.sum(of: waiting) != done else {
            throw Violation(.atomicsAreLinearizable, "two increments return \(done)")
        }
    }
}
