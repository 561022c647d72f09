import Causality
import Coordinator
import Hashing
import Histories
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage

extension Story {
    /// Describes each host's copy of a key.
    static func copies(of key: ByteBuffer, _ world: World) -> [String] {
        let token = Token(key: key, hash: world.ring.hash)
        return world.hosts.map { host in
            guard let node = host.node else { return "host \(host.index) is down" }
            let ring = node.view.ring
            let isOwner = ring.ownerIDs(of: ring.partition(of: token)).contains(host.id)
            let name = "host \(host.index) (\(host.id.description.prefix(8)))\(isOwner ? ", an owner," : "")"
            do {
                guard let object = try node.reader.read(token: token.value, key: key) else {
                    return "\(name) has no copy"
                }
                let siblings = object.siblings.map { sibling in
                    switch sibling.content {
                    case .value where sibling.isShrunken: "\(sibling.dot) expired"
                    case .value(let bytes, _): "\(sibling.dot) \(text(of: bytes))"
                    case .tombstone: "\(sibling.dot) deleted"
                    }
                }
                return "\(name) has \(siblings) and the context \(object.context)"
                    + (object.hasRegister ? ", promised \(object.promise), voted \(object.vote.position)" : "")
            } catch {
                return "\(name) cannot read its copy: \(error)"
            }
        }
    }
}
