import Causality
import Coordinator
import Hashing
import Histories
import NodeControl
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

/// A scripted cluster whose nodes expire values early, with the requests and the checks of its clients.
final class CacheCluster {
    static let day: UInt64 = 86_400_000

    let scripted: ScriptedCluster
    var world: World { scripted.world }

    init(_ options: WorldOptions, seed: UInt64) {
        var options: WorldOptions = options
        options.whenFull = .expireEarly
        scripted = ScriptedCluster(options: options, seed: seed)
    }

    static func value(_ text: String, size: Int = 0) -> ByteBuffer {
        ByteBuffer(string: text + String(repeating: ".", count: max(size - text.utf8.count, 0)))
    }

    static func put(
        _ name: String, _ value: ByteBuffer, expiry: Expiry = .never, seeing: WriteContext = .everythingHere
    ) -> KeyRequest {
        let content: Sibling.Content = .value(value, contentType: "")
        return .put(
            PutRequest(key: ByteBuffer(string: name), content: content, seeing: seeing, expiry: expiry))
    }

    static func atomic(_ name: String, _ change: AtomicOperation.Change) -> KeyRequest {
        .atomic(AtomicCommand(AtomicOperation(change), on: ByteBuffer(string: name)))
    }

    /// Sends a write that must succeed.
    func write(_ request: KeyRequest, at host: Int) throws(Violation) {
        let response: KeyResponse? = scripted.ask(request, of: host)
        guard case .written = response else {
            throw Violation(.cachesMakeRoom, "\(String(buffer: request.key)) gets \(String(describing: response))")
        }
    }

    /// Leaves a host's log this many bytes more before its disk runs short.
    func limitDisk(of host: SimulatedHost, to byteCount: Int) {
        world.report("the disk of host \(host.index) has room for \(byteCount) further bytes")
        host.fileSystem.setCapacity(host.fileSystem.usedBytes + 2 * World.diskReserve + byteCount)
    }

    /// Returns the copies of a key at the running nodes.
    func copies(of name: String) -> [Object] {
        let key: ByteBuffer = ByteBuffer(string: name)
        return scripted.nodes.compactMap {
            try? $0.reader.intact(token: world.ring.tokenSpace.token(of: key).value, key: key)
        }
    }

    /// Checks that clients who get the last write of a key would get this value.
    func checkKept(_ name: String, _ value: ByteBuffer) throws(Violation) {
        let merged: Object = copies(of: name).reduce(into: Object()) { $0.merge($1) }
        guard merged.latest(at: 0)?.content == .value(value, contentType: "") else {
            throw Violation(.onlyCachedValuesGo, "the value of \(name) is deleted or hidden")
        }
    }
}
