import Gossip
import Logging
import NodeControl
import RPCFraming
import Ring
import StateMachines
import Storage
import Testing

@testable import NodeRuntime
@testable import RPC

@Suite("The log of a node")
struct ObservationLoggerTests {
    @Test("Lines about a member have its name, and its ID in a field of its own")
    func members() async throws {
        let id = NodeID(high: 1, low: 2)
        let address = try #require(GossipAddress(host: "10.0.0.2", port: 7400))
        let member = try #require(GossipMember(id: id, address: address, incarnation: 1))
        let observations: [GossipObservation] = [
            .joined(member), .alive(member), .suspected(member, by: NodeID(high: 1, low: 3)), .unreachable(member),
            .left(member), .datagramsBlocked(member), .datagramsPass(member),
        ]
        let (logger, lines) = LogRecorder.logger(level: .trace)
        let log = ObservationLogger(logger: logger)
        for observation in observations {
            log.note(.node(.control(.gossip(observation, name: "n2"))))
        }
        // This node does not have the record of a member that was rejected.
        log.note(.node(.control(.gossip(.full(id), name: nil))))
        var iterator = lines.makeAsyncIterator()
        for observation in observations {
            let line = try #require(await iterator.next())
            #expect(line.metadata["member"] == "n2" && line.metadata["id"] == "\(id)", "\(observation): \(line)")
        }
        #expect(try #require(await iterator.next()).metadata == ["id": "\(id)"])
    }

    private static let address = "10.0.0.2:7400"
    private static let endpoint = Endpoint(host: "10.0.0.2", port: 7400)
    private static let node = NodeID(high: 1, low: 2)

    private func expect(
        _ expected: [(ServerObservation, LogRecorder.Line?)], sourceLocation: SourceLocation = #_sourceLocation
    ) async {
        let (logger, lines) = LogRecorder.logger(level: .trace)
        let log = ObservationLogger(logger: logger)
        var iterator = lines.makeAsyncIterator()
        for (observation, line) in expected {
            log.note(observation)
            // Ends the lines of this observation, of which there may be none.
            logger.trace("end")
            var logged = [await iterator.next()]
            while logged.last??.text != "end" {
                logged.append(await iterator.next())
            }
            #expect(
                logged.dropLast() == (line.map { [$0] } ?? [])[...], "\(observation)", sourceLocation: sourceLocation)
        }
    }

    @Test("Connections are logged, except for those of HTTP")
    func connections() async throws {
        let remote = RemoteEnd(
            role: .peer, nodeID: Self.node, version: 1, features: [], address: Self.address)
        let peer = RPCObservation.Peer(id: Self.node, name: "n2", endpoint: Self.endpoint)
        let fields = ["endpoint": Self.address, "member": "n2", "id": "\(Self.node)"]
        let loss = fields.merging(["reason": "timed out while connecting", "retry": "1.0 seconds"]) { $1 }
        func lost(isNew: Bool) -> ServerObservation {
            .rpc(.lost(peer, .connectTimeout, retry: .seconds(1), isNew: isNew))
        }
        await expect([
            (
                .rpc(.listening(Self.endpoint)),
                .init(level: .info, text: "listening", metadata: ["endpoint": Self.address])
            ),
            (
                .rpc(.displaced(isNew: true)),
                .init(level: .notice, text: "connection closed: too many newer ones are in their handshake")
            ),
            (
                .rpc(.displaced(isNew: false)),
                .init(level: .debug, text: "connection closed: too many newer ones are in their handshake")
            ),
            (
                .rpc(.rejected(.client, .zero, address: Self.address, .busy, isNew: true)),
                .init(
                    level: .notice, text: "connection rejected",
                    metadata: [
                        "remote": "client \(NodeID.zero) at \(Self.address)", "reason": "\(HandshakeRefusal.busy)",
                    ])
            ),
            (
                .rpc(.opened(remote, isInbound: true)),
                .init(level: .debug, text: "connection open", metadata: ["remote": "\(remote)"])
            ),
            (
                .rpc(.closed(remote, address: Self.address, isInbound: true, .closedHere)),
                .init(
                    level: .debug, text: "connection closed",
                    metadata: ["remote": "\(remote)", "reason": "closed by this end"])
            ),
            (
                .rpc(.closed(nil, address: nil, isInbound: false, .closedHere)),
                .init(
                    level: .debug, text: "connection closed",
                    metadata: ["remote": "unknown", "reason": "closed by this end"])
            ),
            (.rpc(.reached(peer)), .init(level: .info, text: "connected to peer", metadata: fields)),
            (lost(isNew: true), .init(level: .notice, text: "no connection to peer", metadata: loss)),
            (lost(isNew: false), .init(level: .debug, text: "no connection to peer", metadata: loss)),
            (.http(.refused), nil),
        ])
    }

    @Test("Messages that cannot be handled are logged")
    func messages() async throws {
        let address = try #require(GossipAddress(host: "10.0.0.2", port: 7400))
        let failure = DecodingFailure.invalid("kind")
        func rejected(isFirst: Bool) -> ServerObservation {
            .message(.rejected(.request, from: Self.address, failure, isFirst: isFirst))
        }
        let kind = "\(FrameKind.request.rawValue)"
        await expect([
            (
                rejected(isFirst: true),
                .init(
                    level: .warning, text: "a message was rejected: \(failure)",
                    metadata: ["kind": kind, "from": Self.address])
            ),
            (
                rejected(isFirst: false),
                .init(
                    level: .debug, text: "a message was rejected: \(failure)",
                    metadata: ["kind": kind, "from": Self.address])
            ),
            (
                .message(.responseTooLarge(.request, limit: 7)),
                .init(
                    level: .warning, text: "a response exceeds the maximum frame length",
                    metadata: ["kind": kind, "limit": "7"])
            ),
            (
                .message(.responsesUnread(.busy)),
                .init(
                    level: .notice,
                    text: "connection closed, because the remote end does not read its responses (busy)")
            ),
            (
                .message(.datagramIgnored(failure, from: address)),
                .init(level: .debug, text: "a datagram from \(address) was ignored: \(failure)")
            ),
            (
                .message(.datagramsFailed(failure)), .init(level: .trace, text: "gossip socket: \(failure)")
            ),
            (
                .message(.pushPullFailed(.unanswered(.busy), with: address)),
                .init(level: .debug, text: "push-pull with \(address) failed: \(RPCFailure.busy)")
            ),
            (
                .message(.pushPullFailed(.failed, with: address)),
                .init(level: .debug, text: "push-pull with \(address) failed")
            ),
            (
                .message(.pushPullFailed(.unreadable(failure), with: address)),
                .init(level: .warning, text: "the push-pull response from \(address) cannot be decoded: \(failure)")
            ),
        ])
    }

    @Test("The decisions of a start are logged")
    func start() async {
        let promise = NewNode(id: Self.node, name: "n2", host: "10.0.0.2", port: 7400)
        let silent = SeedProblem.silent(seed: Self.address, reason: "no route")
        let foreign = SeedProblem.otherName(seed: Self.address, name: "dolls", cluster: "toys")
        let other = Member(id: Self.node, name: "n2", host: "10.0.0.2", port: 7400, holdings: .none(of: 8))
        var store = OpenedStore(
            recovery: RecoveryReport(), statistics: StorageStatistics(), objects: SpaceUsage(records: 3, deleted: 1),
            hasLostData: false, nanoseconds: 5_000_000)
        store.statistics.records = 4
        await expect([
            (
                .start(.waiting(.newNodes("1 of 3"))), .init(level: .notice, text: "waiting for new nodes: 1 of 3")
            ),
            (.start(.waiting(.seed(silent))), .init(level: .notice, text: "waiting for a seed: \(silent)")),
            (
                .start(.waiting(.ownName("n1"))),
                .init(
                    level: .notice,
                    text:
                        "waiting for this node's own name: \"n1\", which it advertises, cannot be resolved yet; check its spelling and DNS"
                )
            ),
            (
                .start(.resumed(despite: silent)),
                .init(level: .notice, text: "\(silent); this node continues as a member of its cluster")
            ),
            (
                .start(.resumed(despite: foreign)),
                .init(level: .error, text: "\(foreign); this node continues as a member of its cluster")
            ),
            (.start(.promised(FormationRecord(node: Self.node))), nil),
            (
                .start(.promised(FormationRecord(node: Self.node, promise: promise))),
                .init(level: .info, text: "promised to create the cluster with \(promise)")
            ),
            (
                .start(.promised(FormationRecord(node: Self.node, promise: promise, clusterID: 1))),
                .init(level: .info, text: "this node leads the creation of the cluster")
            ),
            (
                .start(.notPromised(.full, directory: "data")),
                .init(
                    level: .error,
                    text:
                        "the promise to create a cluster with other nodes cannot be written to data: \(StorageFailure.full)"
                )
            ),
            (
                .start(.created(cluster: "toys", members: ["n1", "n2"])),
                .init(
                    level: .notice, text: "2 new nodes create the cluster \"toys\" together",
                    metadata: ["members": "n1, n2"])
            ),
            (
                .start(.nameReused(other)),
                .init(
                    level: .warning,
                    text:
                        "another member named \"n2\" does not answer; if it has failed for good, remove it: toystore remove \(Self.node)",
                    metadata: ["member": "n2", "id": "\(Self.node)", "at": Self.address])
            ),
            (
                .start(.opened(store)),
                .init(
                    level: .notice, text: "the store is open: the last stop was clean",
                    metadata: [
                        "keys": "2", "tombstones": "1", "records": "4", "segments": "0", "recordsRead": "0",
                        "bytesCut": "0", "damagedRegions": "0", "damagedBytes": "0", "milliseconds": "5",
                    ])
            ),
            (
                .start(.lossAccepted),
                .init(
                    level: .notice, text: "lost records were given up: keys that are not found are absent from now on")
            ),
        ])
    }
}
