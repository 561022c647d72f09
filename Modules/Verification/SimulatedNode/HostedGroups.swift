import Coordinator
import Hashing
import NodeControl
import NodeRequests
import RPCFraming
import Ring
import RowGroups
import StateMachines
import Storage

/// Drives a `GroupPlane` inside a ``SingleThreadedNode``.
package final class HostedGroups {
    package struct Configuration {
        let keys: GroupKeys
        let limits: GroupLimits
        let interpreter: (_ group: ByteBuffer) -> GroupInterpreter

        package init(keys: GroupKeys, limits: GroupLimits, interpreter: @escaping (ByteBuffer) -> GroupInterpreter) {
            self.keys = keys
            self.limits = limits
            self.interpreter = interpreter
        }
    }

    /// The bit that tells the requests of groups from those of clients.
    static let callBit: UInt64 = 1 << 62
    /// The lane of all questions, so that they stay in order.
    static let lane: Int = 0

    let searches: HostedSearches
    private(set) var plane: GroupPlane
    /// The calls for keys that have no response yet. Never iterated.
    private var calls: [UInt64: (call: StoreCall, group: ByteBuffer)] = [:]
    private var planeEffects: Effects<GroupEffect> = Effects()
    private var outcomes: [(outcome: GroupOutcome, client: UInt64)] = []
    private var inspector: GroupInspector = GroupInspector()
    private var generator: SeededGenerator
    private let configuration: Configuration
    private unowned let node: SingleThreadedNode

    package init(in node: SingleThreadedNode, _ configuration: Configuration, seed: UInt64) {
        self.node = node
        self.configuration = configuration
        generator = SeededGenerator(seed: ~seed)
        searches = HostedSearches(in: node)
        plane = GroupPlane(own: node.id, limits: configuration.limits, seed: seed)
        adopt(node.view)
    }

    /// Handles an event of a client, and all that follows from it in the node.
    package func serve(_ event: GroupEvent, at now: Instant, into effects: inout Effects<NodeEffect>) {
        node.readClock(at: now)
        post(event)
        node.handleInternalEvents(at: now, into: &effects)
    }

    /// Returns the outcomes of requests since the last call.
    package func takeOutcomes() -> [(outcome: GroupOutcome, client: UInt64)] { exchange(&outcomes, with: []) }

    package func inspect(_ group: ByteBuffer) -> GroupInspection {
        inspector.inspect(group, in: node.reader, under: node.view, by: plane, at: node.now)
    }

    func post(_ event: GroupEvent) { node.inbox.emit(.group(event)) }

    func post(_ response: KeyResponse, client: UInt64) {
        let number = client ^ Self.callBit
        let result: StoreResult = configuration.keys.result(of: response)
        guard let (call, group) = calls.removeValue(forKey: number) else { return post(.stored(result, call: number)) }
        guard let search = PageSearch(after: response, to: call, of: group) else {
            return post(.stored(result.mindingLoss(after: call, of: group, in: node.view.ring), call: number))
        }
        node.inbox.emit(.search(search, call: number))
    }

    func post(_ response: ListResponse, client: UInt64) {
        post(.stored(configuration.keys.result(of: response), call: client ^ Self.callBit))
    }

    func post(question frame: Frame, of peer: NodeID, over connection: UInt32) throws(DecodingFailure) {
        var payload: ByteBuffer = frame.payload
        let caller: GroupCaller = GroupCaller(node: peer, connection: connection, requestID: frame.requestID)
        post(.asked(try GroupQuestion(decoding: &payload), by: caller))
    }

    func post(answer frame: Frame, of peer: NodeID) {
        var payload: ByteBuffer = frame.payload
        let answer: GroupAnswer? = frame.header.flags.contains(.failure) ? nil : try? GroupAnswer(decoding: &payload)
        post(answer.map { .answered($0, by: peer) } ?? .lost(peer))
    }

    func adopt(_ view: ClusterView) {
        post(view.reachOfGroups)
        post(.placementChanged { [keys = configuration.keys] in view.runners(forHead: keys.head(of: $0)) })
    }

    func perform(_ batch: GroupBatch) {
        let result: BatchResult = batch.perform(interpreter: configuration.interpreter(batch.group)) { [self] name in
            page(name, of: batch.group)
        } isStored: { [node] name in
            StoredGroup(batch.group, in: node.reader, tokenSpace: node.view.ring.tokenSpace).has(name)
        }
        post(.ran(result))
    }

    /// Draws which programs are brief, and which pages are in memory.
    private func performIfQuick(_ batch: GroupBatch) -> BatchResult? {
        let isBrief: Bool = generator.chance(1, in: 2)
        return batch.performIfQuick(isBrief: { _ in isBrief }, interpreter: configuration.interpreter(batch.group)) {
            [self] name in generator.chance(1, in: 8) ? nil : page(name, of: batch.group)
        }
    }

    private func page(_ name: PageName, of group: ByteBuffer) -> ByteBuffer? {
        let key: ByteBuffer = configuration.keys.page(name, of: group)
        let token: UInt64 = node.view.ring.tokenSpace.token(of: key).value
        return (try? node.reader.read(token: token, key: key)).flatMap(GroupKeys.value)
    }

    func handle(_ event: GroupEvent, at now: Instant, into effects: inout Effects<NodeEffect>) {
        var event: GroupEvent = event
        if case .requested(let request, let group, let client) = event {
            event = .requested(node.view.timed(request, for: group), group: group, client: client)
        }
        plane.receive(event, at: now, into: &planeEffects)
        planeEffects.drain { execute($0, at: now, into: &effects) }
    }

    func expire(at now: Instant, into effects: inout Effects<NodeEffect>) {
        plane.expire(at: now, into: &planeEffects)
        planeEffects.drain { execute($0, at: now, into: &effects) }
    }

    private func execute(_ effect: GroupEffect, at now: Instant, into effects: inout Effects<NodeEffect>) {
        switch effect {
        case .reply(let outcome, let client):
            outcomes.append((outcome, client))
        case .ask(let question, let peer):
            effects.emit(.ask(node.question(.group, question.call, question.encode), of: peer, lane: Self.lane))
        case .answer(let answer, let caller):
            node.answer(.group, .reply, caller.requestID, over: caller.connection, into: &effects, answer.encode)
        case .run(let batch):
            if let result = performIfQuick(batch) { return post(.ran(result)) }
            node.begin(.runGroup(batch), at: now, into: &effects)
        case .store(let call, let group, let number, let reserve):
            switch configuration.keys.request(for: call, of: group, reserve: reserve) {
            case .key(let request):
                calls[number] = (call, group)
                node.begin(request, client: number | Self.callBit, at: now, into: &effects)
            case .listing(let request): node.inbox.emit(.control(.list(request, request: number | Self.callBit)))
            }
        }
    }
}
