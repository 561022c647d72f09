import Causality
import Coordinator
import Histories
import RPCFraming
import StateMachines
import Storage
import VirtualDisk

/// The scripts in which two copies have the same hash, and a read must not rely on that. C reads, and asks A first.
struct HashReadScripts {
    let key: ScriptedKey

    private var cluster: ScriptedCluster { key.cluster }
    private var a: SimulatedHost { key.owners[0] }
    private var c: SimulatedHost { key.owners[2] }

    /// C misses the second increment. A is restored to the first, and is still catching up.
    func forgetVote() throws(Violation) {
        _ = try key.sum(of: key.begin(.increment(1), at: a))
        let image: VirtualFileSystem = a.fileSystem.image()
        cluster.holds.add([.prepare, .accept], to: c)
        let sum: String = try key.sum(of: key.begin(.increment(1), at: a))
        cluster.holds.lose()

        cluster.holds.add([.inspect], from: a)
        cluster.world.end(a, by: .kill)
        a.replaceDisk(with: image)
        try cluster.starting { try cluster.world.start(a) }
        cluster.run(for: 2000)
        guard try read().siblings.map(\.content) == [.value(ByteBuffer(string: sum), contentType: "")] else {
            throw Violation(.atomicsAreLinearizable, "a read misses the increment to \(sum)")
        }
    }

    /// C has a value only without its bytes, as after a compaction under a wrong clock.
    func shrinkValue() throws(Violation) {
        let missed: Holds.Hold = cluster.holds.add([.store], to: c)
        try key.write(ScriptedKey.value, to: .quorum, expiry: .after(milliseconds: 3_600_000))
        cluster.holds.lose()
        guard var frame = missed.messages.first?.frame,
            case .store(let name, let object, _, let generation) = try? PeerRequest(decoding: &frame.payload),
            let shrunken = object.shrunk(at: .max)
        else { throw Violation(.goodput, "the write of the script is not sent to C") }
        frame.payload = ByteBuffer()
        PeerRequest.store(key: name, object: shrunken, purpose: .repair, generation: generation).encode(
            into: &frame.payload)
        cluster.world.connections.inject(frame, into: c)
        cluster.run(for: 100)
        guard try read().siblings.map(\.content) == [ScriptedKey.value] else {
            throw Violation(.readsRegular, "a read misses a value that has not expired")
        }
    }

    /// C reads a head until each of its shards knows it, and then misses an increment.
    func missSwap() throws(Violation) {
        _ = try key.sum(of: key.begin(.increment(1), at: a))
        for _ in 0..<16 { _ = try read() }
        cluster.holds.add([.prepare, .accept], to: c)
        let sum = try key.sum(of: key.begin(.increment(1), at: a))
        cluster.holds.lose()
        guard try read().siblings.map(\.content) == [.value(ByteBuffer(string: sum), contentType: "")] else {
            throw Violation(.groupsAreLinearizable, "a read of a head misses the increment to \(sum)")
        }
    }

    private func read() throws(Violation) -> Object {
        let get: GetRequest = GetRequest(key: key.key, options: RequestOptions(read: .quorum, sloppy: false))
        guard case .found(let object) = cluster.ask(.get(get), of: c.index) else {
            throw Violation(.goodput, "a read of the script fails")
        }
        return object
    }
}
