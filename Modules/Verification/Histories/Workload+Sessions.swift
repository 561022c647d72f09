import Causality
import Coordinator
import StateMachines

/// Session clients: they ask another node with each request, and take their session along.
///
/// They have keys of their own. A session client that reads a write of another must find all that the writer had read
/// and written before, so sessions pass from key to key and from client to client. Half of their requests are followed
/// at once by a read of the same key at another node, which may be behind.
extension Workload {
    /// The numbers of the session clients.
    package var sessionClients: Range<Int> { auditor + 1..<auditor + 1 + options.sessionClients }

    /// The keys that session clients read and write.
    package var sessionKeys: Range<Int> { history.keys.count - options.sessionKeys..<history.keys.count }

    mutating func turnInSession(_ client: Int, in cluster: some ClusterUnderTest) {
        let key = sessionKeys.lowerBound + Int(clients[client].generator.below(UInt64(sessionKeys.count)))
        guard clients[client].generator.chance(3, in: 8) else {
            readElsewhere(client, key, in: cluster)
            return
        }
        guard let node = nextNode(for: client, cluster) else {
            pause(client, in: cluster)
            return
        }
        drawFollowUp(client)
        let known = clients[client].knowledge[key]
        write(
            client, key, node, .seen(known.context ?? CausalContext()), past: known.past,
            isDelete: clients[client].generator.chance(1, in: 8), strict: isStrict(key), cluster)
    }

    /// Reads a key at another node than the last.
    mutating func readElsewhere(_ client: Int, _ key: Int, in cluster: some ClusterUnderTest) {
        guard let node = nextNode(for: client, cluster) else {
            pause(client, in: cluster)
            return
        }
        drawFollowUp(client)
        read(client, key, node, strict: isStrict(key), cluster)
    }

    private mutating func drawFollowUp(_ client: Int) {
        clients[client].followUp = clients[client].generator.chance(1, in: 2) ? .read : .nothing
    }

    private func isStrict(_ key: Int) -> Bool { history.keys[key].model != .sloppySession }

    /// Returns any node but the one that it asked last, if there is another.
    private mutating func nextNode(for client: Int, _ cluster: some ClusterUnderTest) -> Int? {
        let running = cluster.running
        let others = running.filter { $0 != clients[client].node }
        let choice = others.isEmpty ? running : others
        guard !choice.isEmpty else { return nil }
        clients[client].node = choice[Int(clients[client].generator.below(UInt64(choice.count)))]
        return clients[client].node
    }

    /// Returns the session in which a client writes, by session key; nothing for other clients.
    func session(of client: Int) -> [Session] {
        sessionClients.contains(client) ? sessionKeys.map { clients[client].knowledge[$0].session } : []
    }

    /// A session client has read a write: its later reads must find what the writer's session had to find.
    mutating func joinSession(of write: Int, _ key: Int, _ client: Int) {
        guard sessionClients.contains(client), !clients[client].knowledge[key].followed.contains(write) else { return }
        clients[client].knowledge[key].followed.insert(write)
        for (key, session) in zip(sessionKeys, history.keys[key].writes[write].session) {
            clients[client].knowledge[key].session.follow(session)
        }
    }
}
