import Causality
import Coordinator
import StateMachines

/// Responses, and what clients learn from them.
extension Workload {
    /// A node has stopped: clients that wait for it get no response.
    package mutating func nodeStopped(_ node: Int, life: UInt32, in cluster: some ClusterUnderTest) {
        for client in clients.indices {
            guard let number = clients[client].operation, history.operations[number].node == node,
                history.operations[number].life == life
            else { continue }
            giveUp(number, in: cluster)
        }
    }

    /// Stops waiting for a response, if there has been none: the outcome is unknown.
    package mutating func giveUp(_ number: Int, in cluster: some ClusterUnderTest) {
        guard history.operations[number].outcome == .pending else { return }
        count(.unknownOutcome)
        end(number, .unknown, in: cluster)
        let client = history.operations[number].client
        clients[client].followUp = .nothing
        pause(client, in: cluster)
    }

    /// Handles the response to a request.
    ///
    /// Returns `false` if the client no longer waits for it, or if it is only a step of a Redis `DEL`. Then it is not a
    /// part of the history, and must not be checked.
    package mutating func handle(_ response: KeyResponse, to number: Int, in cluster: some ClusterUnderTest) -> Bool {
        guard history.operations[number].outcome == .pending,
            let final = continueDeletion(after: response, to: number, in: cluster)
        else { return false }
        record(final, to: number, in: cluster)
        return final == response
    }

    private mutating func record(_ response: KeyResponse, to number: Int, in cluster: some ClusterUnderTest) {
        let operation = history.operations[number]
        let (client, key) = (operation.client, operation.key)
        let followUp = clients[client].followUp
        clients[client].followUp = .nothing
        switch (response, operation.kind) {
        case (.written(let dot, _), .write(let write)):
            count(.written)
            end(number, .done, in: cluster)
            written(write, dot, operation)
        case (.found(let object), .read):
            count(.read)
            end(number, .done, in: cluster)
            learn(object, client, key, number)
        case (.absent, .read):
            count(.absent)
            end(number, .done, in: cluster)
            learn(Object(), client, key, number)
        case (.failed(let failure), _):
            if let mark = RequestMark(failure) { count(mark) }
            history.operations[number].failure = failure
            end(number, failure.outcome == .unknown ? .unknown : .notApplied, isAnswered: true, in: cluster)
        default:
            // A response of the wrong kind: `AnswerChecker` reports it.
            end(number, .unknown, in: cluster)
        }
        if followUp == .read, history.operations[number].outcome == .done {
            readElsewhere(client, key, in: cluster)
        } else if followUp == .race {
            react(to: history.operations[number], in: cluster)
        } else if followUp != .nothing, history.operations[number].outcome == .done,
            let node = anyNode(for: client, cluster)
        {
            count(.contextualWrite)
            let known = clients[client].knowledge[key]
            write(
                client, key, node, .seen(known.context ?? CausalContext()), past: known.past,
                isDelete: followUp == .delete, cluster)
        } else {
            pause(client, in: cluster)
        }
    }

    private mutating func end(
        _ number: Int, _ outcome: Outcome, isAnswered: Bool = false, in cluster: some ClusterUnderTest
    ) {
        history.operations[number].outcome = outcome
        history.operations[number].ended = cluster.now
        let operation = history.operations[number]
        clients[operation.client].operation = nil
        if case .write(let write) = operation.kind {
            history.keys[operation.key].writes[write].outcome = outcome
            // A write without a response may still happen at any time: its node may only read the request later.
            let isOver = outcome != .unknown || isAnswered && options.endsLateWrites
            history.keys[operation.key].writes[write].ended = isOver ? cluster.now : .max
        }
    }

    private mutating func written(_ number: Int, _ dot: Dot, _ operation: Operation) {
        let (client, key) = (operation.client, operation.key)
        // If a read has shown another dot, `AnswerChecker` has to find that.
        if history.keys[key].writes[number].dot == nil { history.keys[key].writes[number].dot = dot }
        let write = history.keys[key].writes[number]
        if let replaced = write.replaces { history.keys[key].overwritten.merge(replaced) }
        if !operation.options.sloppy {
            history.keys[key].settle(dot, at: write.copies)
        }
        clients[client].knowledge[key].session.written.insert(dot)
        if operation.options.isMajorityWrite(of: replicas) {
            clients[client].knowledge[key].strictSession.written.insert(dot)
        }
        guard history.keys[key].model != .set, history.keys[key].model != .unread else { return }
        // The client has now seen its own write, and nothing else that it was not shown.
        var known = clients[client].knowledge[key]
        if let context = known.context, clients[client].generator.chance(1, in: 3) {
            known.stale = (context, known.past, known.unnamed)
        }
        known.context = WriteContext.seen(clients[client].sent).following(dot)
        known.past = write.past
        known.past.insert(number)
        known.unnamed = write.unnamed
        clients[client].knowledge[key] = known
    }

    private mutating func learn(_ object: Object, _ client: Int, _ key: Int, _ number: Int) {
        var past = WriteSet()
        var elements = WriteSet()
        var shown: [Int] = []
        var unnamed = CausalContext()
        for sibling in object.siblings {
            var found = history.keys[key].writeOfDot[sibling.dot]
            if case .value(let bytes, _) = sibling.content, !sibling.isShrunken {
                found = history.keys[key].write(of: bytes)
            } else {
                count(.tombstoneRead)
            }
            guard let found else {
                unnamed.insert(sibling.dot)
                // It stands for the deletes and the expired values that reaping has replaced by it.
                if sibling.isRestamped { unnamed.merge(object.context) }
                continue
            }
            shown.append(found)
            joinSession(of: found, key, client)
            past.insert(found)
            past.formUnion(history.keys[key].writes[found].past)
            unnamed.merge(history.keys[key].writes[found].unnamed)
            elements.formUnion(history.keys[key].writes[found].elements)
        }
        if object.siblings.count > 1 {
            count(.siblingsRead)
        }
        history.operations[number].shown = shown
        history.operations[number].isAmbiguous = object.isAmbiguous
        history.keys[key].mostSiblings = max(history.keys[key].mostSiblings, object.siblings.count)
        // Counted for all reads; `AnswerChecker` reports them where they are violations.
        for (guarantee, _) in clients[client].knowledge[key].session.lacking(in: object.context) {
            count(RequestMark(breaking: guarantee))
        }
        clients[client].knowledge[key].session.read.merge(object.context)
        if history.operations[number].options.isAtomicRead(of: replicas) {
            clients[client].knowledge[key].strictSession.read.merge(object.context)
            for write in shown { clients[client].knowledge[key].strictlyRead.insert(write) }
        }
        guard history.keys[key].model != .singleWriter else { return }
        var known = clients[client].knowledge[key]
        if let context = known.context, clients[client].generator.chance(1, in: 3) {
            known.stale = (context, known.past, known.unnamed)
        }
        known.context = object.context
        known.past = past
        known.unnamed = unnamed
        known.elements = elements
        clients[client].knowledge[key] = known
    }
}
