import Causality
import Coordinator
import Histories
import RPCFraming
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

/// The scripts that leave an old value somewhere while its key is deleted and reaped.
struct ReapingScripts {
    let key: ScriptedKey
    private var cluster: ScriptedCluster { key.cluster }
    private var world: World { cluster.world }
    private var holds: Holds { cluster.holds }
    /// An owner that does not lead the rounds.
    private var last: SimulatedHost { key.owners[2] }

    func missDelete() throws(Violation) {
        try key.write(ScriptedKey.value)
        holds.add([.store, .handover], to: last)
        try deleteAndReap(to: .quorum)
        try checkStores()
    }

    func leaveStray() throws(Violation) {
        let write = holds.add([.store], to: last)
        for host in world.hosts where !key.owners.contains(where: { $0 === host }) {
            holds.add([.handover], from: host)
        }
        try key.write(ScriptedKey.value, isSloppy: true)
        holds.lose(write)
        try deleteAndReap()
        try checkStores()
    }

    func delayWrite() throws(Violation) {
        let write = holds.add([.store], to: last)
        try key.write(ScriptedKey.value, to: .quorum)
        holds.lose(write)
        try deleteAndReap()
        try expectReaping()
        for message in write.messages { world.connections.inject(message.frame, into: last) }
        cluster.run(for: 100)
        try checkStores()
    }

    func delayDrop() throws(Violation) {
        let drops = holds.add([.drop])
        try deleteAndReap()
        try expectReaping()
        try key.write(ScriptedKey.value)
        holds.release(drops)
        cluster.run(for: 100)
        guard key.owners.allSatisfy(key.hasValue) else {
            throw Violation(.onlyTombstonesAreReaped, "a drop removes a value that was written after it was sent")
        }
    }

    func writeBetweenDrops() throws(Violation) {
        try key.write(ScriptedKey.value)
        try key.write(.tombstone)
        holds.add([.drop], from: key.owners[0])
        key.beginRound()
        guard cluster.run(for: 15_000, until: { !key.isStored(at: key.owners[0]) }), key.isStored(at: last) else {
            throw Violation(.tombstonesAreReaped, "the first owner is not the first to drop a tombstone")
        }
        try key.write(ScriptedKey.value, to: .quorum, isSloppy: true)
    }

    func restoreDeletedValue() throws(Violation) {
        try key.write(ScriptedKey.value)
        let image = last.fileSystem.image()
        try deleteAndReap()
        try expectReaping()
        // The revalidation waits, and the node stays an owner that is not a holder. A read of all owners asks it.
        holds.add([.inspect, .pull], from: last)
        try cluster.restore(last, from: image)
        guard key.read(.all, at: key.owners[0]) != true else {
            throw Violation(.reapedStaysGone, "a read shows the value on a restored disk")
        }
    }

    func cloneDeletedValue() throws(Violation) {
        try key.write(ScriptedKey.value)
        let members = world.hosts
        world.addClone(of: last, seed: world.generator.next())
        let clone = world.hosts[members.count]
        // The members keep the record of the original, because two starts give it a higher version than one.
        for _ in 0..<2 {
            world.end(last, by: .kill)
            try cluster.restart(last)
        }
        try key.write(.tombstone)
        world.network.blockDatagrams(members.map { World.pair(clone.index, $0.index) })
        let requests = holds.add(Message.Kind.allCases, from: clone)
        try cluster.starting { try world.start(clone) }
        cluster.run(for: 100)
        // The clone hears of each generation twice: in a poll, and in the answer to an exchange of memberships.
        holds.observer = { [world, last] message in
            guard message.kind == .poll, message.recipient == last.index else { return }
            world.connections.inject(message.frame, into: clone)
        }
        key.beginRound()
        for exchange in requests.messages.filter({ $0.frame.kind == .exchange }).prefix(3) {
            let before = last.node?.reader.generation
            cluster.run(for: 2000, step: 10) { members.allSatisfy { $0.node?.reader.generation != before } }
            world.handleClusterEvent(exchange.event)
        }
        key.awaitRound()
        try expectReaping()
        try checkStores()
    }

    private func deleteAndReap(to size: QuorumSize = .all) throws(Violation) {
        try key.write(.tombstone, to: size)
        key.beginRound()
        key.awaitRound()
    }

    private func expectReaping() throws(Violation) {
        guard key.isReaped else { throw Violation(.tombstonesAreReaped, "the round of the script reaps nothing") }
    }

    /// Checks that the key is not reaped, or else that no store in service has a value.
    private func checkStores() throws(Violation) {
        guard key.isReaped, let generation = key.owners[0].node?.reader.generation else { return }
        for host in world.hosts where key.hasValue(at: host) {
            guard let reader = host.node?.reader, !reader.isSuspended, reader.generation.overlaps(generation) else {
                continue
            }
            throw Violation(.reapedStaysGone, "host \(host.index) has a value whose tombstone was reaped")
        }
    }
}
