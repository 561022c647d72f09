import ClusterMessages
import Coordinator
import Foundation
import NIOCore
import NodeControl
import RPC
import RPCFraming
import Ring
import StateMachines

/// Asks other nodes about their state, before this node takes part in a cluster.
struct InquiryClient: Sendable {
    /// The response of one node.
    struct Answer: Sendable {
        var finding: SeedReport.Finding
        /// The node that responded.
        var node: NodeID?
        /// The membership that a running member knows.
        var exchange: MembershipExchange?
        /// The note of a new node that is to create a cluster together with others.
        var note: FormationNote?
        /// Whether the node's cluster has been declared insecure.
        var isInsecure: Bool = false
    }

    /// The responses at the addresses of one seed. A name that does not resolve is its own, silent address.
    struct SeedAnswers: Sendable {
        let seed: Endpoint
        let addresses: [Endpoint]
        let answers: [Answer]

        /// The answers that matter, of which there is at least one.
        var relevant: [Answer] { InquiryClient.relevant(answers, from: addresses) }
    }

    /// The time limit for each step, so that an unreachable node does not delay the start much.
    static let timeout: Duration = .seconds(2)

    private let dialer: PeerDialer
    private let eventLoop: any EventLoop

    /// Creates a client with this node's dialer, which introduces it with `hello`.
    init(as hello: Hello, with dialer: PeerDialer, on eventLoop: any EventLoop) {
        var dialer = dialer
        dialer.hello = hello
        dialer.configuration.connectTimeout = min(dialer.configuration.connectTimeout, Self.timeout)
        dialer.configuration.handshakeTimeout = min(dialer.configuration.handshakeTimeout, Self.timeout)
        self.dialer = dialer
        self.eventLoop = eventLoop
    }

    /// Asks all endpoints concurrently, and returns the answers in the same order. New nodes also get `note`, if there
    /// is one.
    func ask(_ endpoints: [Endpoint], sending note: FormationNote? = nil) async -> [Answer] {
        await withTaskGroup(of: (Int, Answer).self) { group in
            for (index, endpoint) in endpoints.enumerated() {
                group.addTask { (index, await ask(endpoint, sending: note)) }
            }
            var answers = endpoints.map { _ in Answer(finding: .silent("the start was cancelled")) }
            for await (index, answer) in group {
                answers[index] = answer
            }
            return answers
        }
    }

    /// Asks each address of some seeds, except those whose answers are `known`. The result has the order of the seeds.
    ///
    /// A name does not get the note if it has more addresses than in the `earlier` answers, by which the node has
    /// decided to take part in a formation.
    func ask(
        seeds: [Endpoint], sending note: FormationNote? = nil, after earlier: [SeedAnswers] = [],
        known: [Endpoint: Answer] = [:]
    ) async -> [SeedAnswers] {
        await withTaskGroup(of: (Int, SeedAnswers).self) { group in
            for (index, seed) in seeds.enumerated() {
                let limit: Int = earlier.first { $0.seed == seed }?.addresses.count ?? 1
                group.addTask { (index, await ask(seed: seed, sending: note, toAtMost: limit, known: known)) }
            }
            let all: [(Int, SeedAnswers)] = await group.reduce(into: []) { $0.append($1) }
            return all.sorted { $0.0 < $1.0 }.map(\.1)
        }
    }

    private func ask(seed: Endpoint, sending note: FormationNote?, toAtMost limit: Int, known: [Endpoint: Answer]) async
        -> SeedAnswers
    {
        do {
            let addresses: [Endpoint] = try await NameLookups.shared.endpoints(of: seed, within: Self.timeout)
            let note: FormationNote? = addresses.count <= limit ? note : nil
            var asked: ArraySlice<Answer> = await ask(addresses.filter { known[$0] == nil }, sending: note)[...]
            return SeedAnswers(
                seed: seed, addresses: addresses, answers: addresses.map { known[$0] ?? asked.removeFirst() })
        } catch {
            return SeedAnswers(seed: seed, addresses: [seed], answers: [Answer(finding: .silent("\(error)"))])
        }
    }

    /// Returns the number of nodes for which some seeds stand. Each silent address may be one more.
    static func nodeCount(of seeds: some Sequence<SeedAnswers>) -> Int {
        var (nodes, silent): (Set<NodeID>, Set<Endpoint>) = ([], [])
        for seed in seeds {
            let counted: [Endpoint] = seed.addresses.oneForEachMachine
            for (address, answer) in zip(seed.addresses, seed.answers) where counted.contains(address) {
                if let node = answer.node { nodes.insert(node) } else { silent.insert(address) }
            }
        }
        return nodes.count + silent.count
    }

    /// Leaves out what only says that a name has outdated addresses too, or some of the other IP version.
    static func relevant(_ answers: [Answer], from endpoints: [Endpoint]) -> [Answer] {
        let hasMember: Bool = answers.contains { if case .member = $0.finding { true } else { false } }
        let kept: [Answer] = answers.filter {
            switch $0.finding {
            case .silent: false
            case .otherName, .tooOld: !hasMember
            case .itself, .member, .new: true
            }
        }
        guard kept.allSatisfy({ $0.finding == .itself }) else { return kept }
        // No other node has answered, so one of the silent ones may be the member that matters.
        let own: Endpoint? = zip(endpoints, answers).first { $1.finding == .itself }?.0
        let silent: Answer? = zip(endpoints, answers).reversed().first { endpoint, answer in
            answer.finding != .itself && endpoint.isIPv6 == (own ?? endpoint).isIPv6
        }?.1
        return kept + (silent.map { [$0] } ?? [])
    }

    private func ask(_ endpoint: Endpoint, sending note: FormationNote?) async -> Answer {
        let connection: RPCClientConnection
        do throws(RPCFailure) {
            connection = try await RPCClientConnection.connect(to: endpoint, with: dialer, on: eventLoop)
        } catch .notConnected(.refusedByRemote(.wrongCluster(let name))) {
            return Answer(finding: .otherName(name))
        } catch .notConnected(.refusedHere(let refusal)) {
            return Answer(finding: .tooOld("\(refusal)"))
        } catch .notConnected(let reason) {
            return Answer(finding: .silent("\(reason)"))
        } catch {
            return Answer(finding: .silent("\(error)"))
        }
        let isInsecure: Bool = await connection.remote()?.features.contains(.insecure) == true
        var answer = await ask(connection, sending: note)
        answer.isInsecure = isInsecure
        await connection.close()
        return answer
    }

    private func ask(_ connection: RPCClientConnection, sending note: FormationNote?) async -> Answer {
        let node = await connection.remote()?.nodeID
        guard node != dialer.hello.nodeID else { return Answer(finding: .itself, node: node) }
        do {
            let question = MembershipExchange(configuration: .standard, membership: Membership())
            var reply = try await call(connection, .exchange) { question.encode(into: &$0) }
            let exchange = try MembershipExchange(decoding: &reply)
            guard !exchange.configuration.belongsToCluster else {
                let isStarting = exchange.membership.records.isEmpty
                return Answer(
                    finding: .member(exchange.configuration, isStarting: isStarting), node: node, exchange: exchange)
            }
            guard let note else { return Answer(finding: .new, node: node) }
            // A new node without `--expect` rejects the note.
            guard var answer = try? await call(connection, .formation, note.encode) else {
                return Answer(finding: .new, node: node)
            }
            return Answer(finding: .new, node: node, note: try FormationNote(decoding: &answer))
        } catch {
            return Answer(finding: .silent("\(error)"), node: node)
        }
    }

    /// Returns the IDs of the members that at least one of these members can reach.
    func membersReached(by endpoints: [Endpoint]) async -> Set<String> {
        await withTaskGroup(of: [String].self) { group in
            for endpoint in endpoints {
                group.addTask { (try? await membersReached(by: endpoint)) ?? [] }
            }
            return await group.reduce(into: []) { $0.formUnion($1) }
        }
    }

    private func membersReached(by endpoint: Endpoint) async throws -> [String] {
        let connection = try await RPCClientConnection.connect(to: endpoint, with: dialer, on: eventLoop)
        let answer: ByteBuffer
        do {
            answer = try await call(connection, .query) { ClusterRequest.cluster.encode(into: &$0) }
        } catch {
            await connection.close()
            throw error
        }
        await connection.close()
        let status = try JSONDecoder().decode(ClusterStatus.self, from: Data(answer.readableBytesView))
        return status.members.filter(\.reachable).map(\.id)
    }

    private func call(
        _ connection: RPCClientConnection, _ kind: FrameKind, _ encode: (inout ByteBuffer) -> Void
    ) async throws -> ByteBuffer {
        var payload = ByteBuffer()
        encode(&payload)
        let frame = try await connection.call(kind, payload: payload, timeout: Self.timeout)
        var answer = frame.payload
        guard !frame.flags.contains(.failure) else {
            throw DecodingFailure.invalid("the response (\(try RequestFailure(decoding: &answer)))")
        }
        return answer
    }
}
