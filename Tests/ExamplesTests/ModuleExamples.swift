import Causality
import Coordinator
import Foundation
import Gossip
import Hashing
import NIOCore
import NIOPosix
import PosixDisk
import RPC
import Ring
import StateMachines
import Storage
import Testing
import WireFormat

/// The documented examples of single modules. The code between the markers stands in the page word for word;
/// Tests/BlackBox/examples.sh compares the two.
@Suite("The documented examples of single modules")
struct ModuleExamples {
    @Test("A ring finds the owners of a key, and shows what a fourth member would receive")
    func ring() throws {
        // example: ring
        var membership = Membership()
        for (number, zone) in ["north", "south", "west"].enumerated() {
            membership.merge(
                Member(
                    id: NodeID(high: 1, low: UInt64(number)), name: "node\(number)", host: "10.0.0.\(number)",
                    port: 7400,
                    zone: zone, state: .up, holdings: .all(of: 1024)))
        }
        let ring = HashRing(membership, configuration: .standard)
        let partition = ring.partition(of: Token(key: ByteBuffer(string: "cart/42")))
        let owners = ring.ownerIDs(of: partition)

        let joining = NodeID(high: 1, low: 3)
        membership.merge(
            Member(id: joining, name: "node3", host: "10.0.0.3", port: 7400, zone: "north", holdings: .none(of: 1024)))
        let plan = RingPlan(from: ring, to: HashRing(membership, configuration: .standard))
        let gains = plan?.balances.first { $0.id == joining }?.gained
        // end
        #expect(owners.count == 3)
        #expect(try #require(gains) > 0)
    }

    @Test("Concurrent writes to two copies are both kept, and a writer that has seen both replaces both")
    func causality() {
        // example: causality
        let (a, b) = (NodeID(high: 1, low: 1), NodeID(high: 1, low: 2))
        func text(_ value: String) -> Sibling.Content { .value(ByteBuffer(string: value), contentType: "text/plain") }

        var here = Object()
        here.write(
            text("milk"), timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere,
            as: ActorID(node: a, epoch: 1))
        var there = here
        here.write(
            text("milk and eggs"), timestamp: HybridTimestamp(milliseconds: 2), seeing: .seen(here.context),
            as: ActorID(node: a, epoch: 1))
        there.write(
            text("milk and bread"), timestamp: HybridTimestamp(milliseconds: 3), seeing: .seen(there.context),
            as: ActorID(node: b, epoch: 1))

        here.merge(there)
        let siblings = here.liveSiblings(at: 4).count  // 2: neither writer had seen the other's value

        here.write(
            text("milk, eggs and bread"), timestamp: HybridTimestamp(milliseconds: 5), seeing: .seen(here.context),
            as: ActorID(node: a, epoch: 1))
        there.merge(here)  // now both copies have only this value
        // end
        #expect(siblings == 2)
        #expect(there.liveSiblings(at: 6).map(\.content) == [text("milk, eggs and bread")])
        #expect(here == there)
    }

    @Test("Members find each other through a seed, without a socket")
    func gossip() {
        // example: gossip
        let addresses = (1...3).compactMap { GossipAddress(host: "10.0.0.\($0)", port: 7400) }
        var members = addresses.indices.map { index in
            SWIM(
                id: NodeID(high: 1, low: UInt64(index)), address: addresses[index],
                cluster: ClusterTag(name: "orders"), seed: UInt64(index))
        }
        var mail = members.indices.map { (to: $0, event: GossipEvent.join(seeds: [addresses[0]])) }
        var effects = Effects<GossipEffect>()

        // Carries out the effects of a member; a list stands in for the network.
        func carryOut(_ effect: GossipEffect, of index: Int) {
            func place(_ address: GossipAddress) -> Int { addresses.firstIndex(of: address) ?? index }
            switch effect {
            case .send(let datagram, let address):
                mail.append((to: place(address), event: .received(datagram, from: addresses[index])))
            case .pushPull(let state, let address):
                mail.append((to: place(address), event: .pushPullRequested(state, PushPullID(rawValue: UInt64(index)))))
            case .answerPushPull(let id, let state):
                mail.append((to: Int(id.rawValue), event: .pushPullAnswered(state)))
            case .persistIncarnation(let incarnation):
                mail.append((to: index, event: .incarnationPersisted(incarnation)))
            case .call, .refusePushPull, .observe:
                break
            }
        }
        for tenth in 1...50 {
            let now = Instant.zero.advanced(by: .milliseconds(100 * tenth))
            for index in members.indices {
                members[index].expire(at: now, into: &effects)
                effects.drain { carryOut($0, of: index) }
            }
            while !mail.isEmpty {
                let (index, event) = mail.removeFirst()
                members[index].receive(event, at: now, into: &effects)
                effects.drain { carryOut($0, of: index) }
            }
        }
        let known = members.map(\.members.count)  // each knows the two others
        // end
        #expect(known == [2, 2, 2])
    }

    @Test("A log returns the value that was appended to it")
    func storage() throws {
        let folder = NSTemporaryDirectory() + "toystore-example-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        // example: storage
        let key = ByteBuffer(string: "cart")
        let token = Token(key: key).value
        let log = try LogEngine(PosixFileSystem(), directory: folder)
        var batch = WriteBatch()
        batch.put(.objects, token: token, key: key, value: ByteBuffer(string: "milk"), hash: 0)
        try log.append(batch, durability: .sync)
        let milk = try log.get(.objects, token: token, key: key)?.value
        try log.close()
        // end
        #expect(milk == ByteBuffer(string: "milk"))
    }

    @Test("A read replies once two of three replicas have answered")
    func coordinator() {
        // example: coordinator
        let map = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 2], fallbacks: [], reachable: [0, 1, 2])
        var get = GetCoordination(map: map, requirement: .read(.quorum, primaries: nil, map: map), isSloppy: true)
        let asked = get.begin().ask  // all three
        let first = get.receive(nil, from: 0).reply  // none yet
        let second = get.receive(nil, from: 2).reply  // absent
        // end
        #expect(asked == [0, 1, 2])
        #expect(first == nil)
        #expect(second == .absent)
    }

    @Test("A listener answers the call of a client", .timeLimit(.minutes(1)))
    func rpc() async throws {
        // example: rpc
        final class Echo: RPCConnectionDelegate {
            func connection(_ connection: RPCConnection, received frame: Frame) {
                _ = connection.send(
                    kind: frame.kind, flags: .reply, requestID: frame.requestID, payload: frame.payload)
            }
            func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {}
        }
        let group = MultiThreadedEventLoopGroup.singleton
        let hello = try Hello(role: .peer, nodeID: NodeID(high: 1, low: 1), clusterName: "shop")
        let listener = try await RPCListener.bind(
            to: Endpoint(host: "127.0.0.1", port: 0), acceptor: RPCAcceptor(hello: hello) { _ in Echo() }, group: group)
        let dialer = PeerDialer(as: try Hello(role: .client, clusterName: "shop"))
        let client = try await RPCClientConnection.connect(to: listener.endpoint, with: dialer, on: group.next())
        let milk = ByteBuffer(string: "milk")
        let reply = try await client.call(FrameKind(rawValue: 16), payload: milk, timeout: .seconds(30))
        await client.close()
        await listener.close()
        // end
        #expect(reply.payload == milk)
    }
}
