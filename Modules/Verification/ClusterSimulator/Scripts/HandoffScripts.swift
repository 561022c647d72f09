import Causality
import Coordinator
import Histories
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage

/// The scripts in which a write has only one way to an owner: a hint, a transfer, or the repair after a read.
struct HandoffScripts {
    let key: ScriptedKey
    private var cluster: ScriptedCluster { key.cluster }
    private var world: World { cluster.world }
    private var holds: Holds { cluster.holds }

    func renewHint() throws(Violation) {
        let last = key.owners[2]
        holds.add([.store], to: last)
        let delivery = holds.add([.handover], to: last)
        try key.write(ScriptedKey.value, to: .quorum)
        try wait(until: "the hint is being delivered") { !delivery.messages.isEmpty }
        try key.write(.tombstone, to: .quorum)
        // The write times out, which renews the hint, but the delivery does not.
        cluster.run(for: 7000)
        holds.release(delivery)
        try wait(until: "the hints are gone") { cluster.nodes.allSatisfy { $0.reader.hintCount == 0 } }
        try expectDelete(of: key, at: last, by: .hintsAreConfirmed)
    }

    func failPull() throws(Violation) {
        // Several keys, because the partition decides which holder is read first.
        let keys = (0..<32).map { ScriptedKey("scripted \($0)", in: cluster) }.filter { $0.owners[0].index == 1 }
        for key in keys { try deleteAtFirstOwnerOnly(key) }
        let pull = holds.add([.pull], to: world.hosts[1])
        try cluster.starting { try world.add(joining: world.invitation(from: 0)) }
        let newcomer = world.hosts[2]
        try wait(until: "an old value is pulled") { keys.contains { $0.hasValue(at: newcomer) } }
        // A claim that does not wait for the other holder is made meanwhile.
        cluster.run(for: 2000)
        newcomer.diskFaults.change { $0.failing = 1 }
        holds.release(pull)
        cluster.run(for: 5000) { newcomer.diskFaults.change { $0.count > 0 } }
        newcomer.diskFaults.endAll()
        try wait(until: "the new owner is a holder") {
            keys.allSatisfy { cluster.nodes[0].view.ring.replicas(of: $0.partition).holderCount == 3 }
        }
        for key in keys { try expectDelete(of: key, at: newcomer, by: .newHoldersHaveAll) }
    }

    func readStaleOwners() throws(Violation) {
        try deleteAtFirstOwnerOnly(key)
        key.read(.all, at: key.owners[0], isSloppy: true)
        for owner in key.owners { try expectDelete(of: key, at: owner, by: .ownersAlike) }
    }

    func damageOnlyCopy() throws(Violation) {
        let first = key.owners[0]
        holds.add([.handover])
        let writes = holds.add([.store])
        try key.write(ScriptedKey.value, to: .one)
        RecordDamage.flipValues(of: key.key, at: first)
        let pulls = holds.add([.pull])
        try wait(until: "the repair begins") { !key.hasValue(at: first) && !pulls.messages.isEmpty }
        holds.release(pulls)
        cluster.run(for: 5000)
        holds.release(writes)
        try wait(until: "the damaged copy is restored") { key.hasValue(at: first) }
    }

    private func deleteAtFirstOwnerOnly(_ key: ScriptedKey) throws(Violation) {
        try key.write(ScriptedKey.value)
        holds.add([.handover])
        let writes = holds.add([.store])
        try key.write(.tombstone, to: .one)
        holds.lose(writes)
    }

    private func wait(until goal: String, _ isReached: () -> Bool) throws(Violation) {
        guard cluster.run(for: 60_000, until: isReached) else {
            throw Violation(.comesToRest, "a minute is not enough until \(goal)")
        }
    }

    private func expectDelete(of key: ScriptedKey, at host: SimulatedHost, by rule: Invariant) throws(Violation) {
        guard key.isStored(at: host), !key.hasValue(at: host) else {
            throw Violation(rule, "host \(host.index) lacks an acknowledged delete")
        }
    }
}
