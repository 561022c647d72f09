import Causality
import Coordinator
import StateMachines

/// Requests and their records.
extension Workload {
    private func requestOptions(for key: Int, strict: Bool) -> RequestOptions {
        var result = RequestOptions()
        result.timeout = options.timeout
        result.sloppy = options.sloppy && !strict
        if sessionKeys.contains(key) || history.keys[key].model == .raced && options.races.isPlain {
            result.read = .quorum
            result.write = .quorum
            result.sloppy = !strict
        } else if !strict {
            result.read = options.read
            result.write = options.write
        } else {
            result.read = options.strictRead
            result.write = options.strictWrite
            result.sloppy = options.strictCountsFallbacks
        }
        return result
    }

    /// Lets the ``auditor`` read a key from all of its owners.
    package mutating func audit(_ key: Int, at node: Int, in cluster: some ClusterUnderTest) {
        var options = RequestOptions()
        options.read = .all
        options.sloppy = false
        options.timeout = self.options.timeout
        let number = begin(.read, auditor, key, node, options, cluster)
        history.operations[number].overwritten = history.keys[key].overwritten
        history.operations[number].seenReplaced = history.keys[key].seenReplaced
        cluster.submit(.get(GetRequest(key: history.keys[key].key, options: options)), operation: number, to: node)
    }

    mutating func read(_ client: Int, _ key: Int, _ node: Int, strict: Bool, _ cluster: some ClusterUnderTest) {
        var options = requestOptions(for: key, strict: strict)
        options.primaryRead = drawPrimaryRead()
        if strict {
            count(.strictRead)
        }
        let number = begin(.read, client, key, node, options, cluster)
        if options.isAtomicRead(of: replicas) {
            let known = clients[client].knowledge[key]
            history.operations[number].session = sessionClients.contains(client) ? known.session : known.strictSession
            history.operations[number].overwritten = history.keys[key].overwritten
            history.operations[number].seenReplaced = history.keys[key].seenReplaced
        }
        history.operations[number].settled = history.keys[key].settled(
            meeting: (options.read ?? .quorum).resolved(owners: replicas), of: replicas)
        var request: GetRequest = GetRequest(key: history.keys[key].key, options: options)
        request.isStrictForRegisters = drawRedisForm(for: client)
        cluster.submit(.get(request), operation: number, to: node)
    }

    mutating func write(
        _ client: Int, _ key: Int, _ node: Int, _ seeing: WriteContext, past: WriteSet,
        unnamed: CausalContext? = nil, isDelete: Bool = false, strict: Bool = false, _ cluster: some ClusterUnderTest
    ) {
        var options = requestOptions(for: key, strict: strict)
        let number = history.keys[key].writes.count
        let (precondition, returnsObject) = drawConditions(of: number, key, seeing, by: client, &options)
        var value: ByteBuffer?
        var elements = WriteSet()
        if !isDelete {
            var text = history.keys[key].text(of: number, by: client)
            if history.keys[key].model == .set {
                elements = clients[client].knowledge[key].elements
                elements.insert(number)
                text += " of \(elements.count) elements"
            }
            var bytes = ByteBuffer(string: text)
            if self.options.largeValueRarity > 0, clients[client].generator.chance(1, in: self.options.largeValueRarity)
            {
                count(.largeValue)
                bytes.writeImmutableBuffer(largePadding)
            } else {
                bytes.writeImmutableBuffer(padding)
            }
            value = bytes
        } else {
            count(.delete)
        }
        var timeToLive: UInt64 = 0
        if value != nil, history.keys[key].model == .register, self.options.expiryRarity > 0,
            clients[client].generator.chance(1, in: self.options.expiryRarity)
        {
            count(.expiringWrite)
            timeToLive = UInt64(clients[client].generator.logUniform(1000...120_000))
        }
        if value != nil, history.keys[key].model == .register, timeToLive == 0, self.options.hasShortLives {
            timeToLive = shortLife(of: number, key)
            if timeToLive > 0 { count(.expiringWrite) }
        }
        let operation = begin(.write(number), client, key, node, options, cluster)
        let isBlind = seeing == .everythingHere
        clients[client].sent = if case .seen(let context) = seeing { context } else { CausalContext() }
        history.keys[key].writes.append(
            Write(
                operation: operation, client: client, value: value, past: past,
                unnamed: past.isEmpty && seeing == .seen(CausalContext())
                    ? CausalContext() : unnamed ?? clients[client].knowledge[key].unnamed,
                context: clients[client].sent, isBlind: isBlind, elements: elements,
                began: cluster.now,
                isStrict: !options.sloppy && options.write != .one, timeToLive: timeToLive,
                copies: (options.write ?? .quorum).resolved(owners: replicas), session: session(of: client)))
        history.keys[key].writes[number].precondition = precondition
        if isBlind, [.none, .present].contains(precondition), options.isMajorityWrite(of: replicas) {
            history.keys[key].writes[number].replaces = history.keys[key].settled(
                meeting: QuorumSize.quorum.resolved(owners: replicas), of: replicas)
            history.keys[key].writes[number].follows = clients[client].knowledge[key].strictlyRead
        }
        if isDelete, isBlind, drawRedisForm(for: client) {
            let deletion: CountedDelete = CountedDelete(of: history.keys[key].key)
            (clients[client].deletion, history.keys[key].writes[number].precondition) = (deletion, .present)
            return cluster.submit(deletion.first, operation: operation, to: node)
        }
        let content: Sibling.Content = value.map { .value($0, contentType: "text/plain") } ?? .tombstone
        var put: PutRequest = PutRequest(
            key: history.keys[key].key, content: content, seeing: seeing, precondition: precondition,
            expiry: timeToLive == 0 ? .never : .after(milliseconds: timeToLive), returnsObject: returnsObject,
            options: options)
        put.isPlain = precondition != .none
        cluster.submit(.put(put), operation: operation, to: node)
    }

    /// Draws the precondition of a write, PW and DW, and whether the response has the object.
    ///
    /// It has a generator of its own, so that the other draws are the same in all runs.
    private mutating func drawConditions(
        of write: Int, _ key: Int, _ seeing: WriteContext, by client: Int, _ options: inout RequestOptions
    ) -> (Precondition, returnsObject: Bool) {
        guard self.options.hasConditions, history.keys[key].model != .raced else { return (.none, false) }
        var generator = SeededGenerator(seed: seed ^ 0xc0_4d17 ^ UInt64(key) << 32 ^ UInt64(write) << 8)
        if generator.chance(1, in: 4) { options.primaryWrite = .one }
        if self.options.isDurable, generator.chance(1, in: 4) { options.durableWrite = options.write }
        let returnsObject = generator.chance(1, in: 3)
        var precondition = Precondition.none
        if history.keys[key].model == .register, generator.chance(1, in: 3) {
            switch seeing {
            case .seen(let context) where !context.isEmpty: precondition = .unchanged(since: context)
            default: precondition = generator.chance(1, in: 2) ? .absent : .present
            }
            if seeing == .everythingHere, let known = clients[client].knowledge[key].context, !known.isEmpty,
                generator.chance(1, in: 3)
            {
                precondition = .unchanged(since: known)
            }
            count(.conditionalWrite)
        }
        if options.primaryWrite != nil, generator.chance(1, in: 2) { options.primaryWrite = .quorum }
        if returnsObject { count(.returnedObject) }
        return (precondition, returnsObject)
    }

    /// Draws PR of the next read, with a generator of its own.
    private func drawPrimaryRead() -> QuorumSize? {
        guard options.hasConditions else { return nil }
        var generator = SeededGenerator(seed: seed ^ 0x9_4ead ^ UInt64(history.operations.count) << 24)
        return generator.chance(1, in: 4) ? (generator.chance(1, in: 2) ? .one : .quorum) : nil
    }

    /// Returns the time to live of a value in a run of short lives, in milliseconds; 0 if it does not expire.
    ///
    /// It has a generator of its own, so that the other draws are the same in all runs.
    private func shortLife(of write: Int, _ key: Int) -> UInt64 {
        var generator = SeededGenerator(seed: seed ^ 0x11_fe ^ UInt64(key) << 32 ^ UInt64(write) << 8)
        return generator.chance(1, in: 2) ? UInt64(generator.logUniform(1000...10_000)) : 0
    }

    private mutating func begin(
        _ kind: Operation.Kind, _ client: Int, _ key: Int, _ node: Int, _ options: RequestOptions,
        _ cluster: some ClusterUnderTest
    ) -> Int {
        let number = history.operations.count
        history.operations.append(
            Operation(
                kind: kind, key: key, client: client, node: node, life: cluster.life(of: node), options: options,
                began: cluster.now))
        history.keys[key].operations.append(number)
        (clients[client].operation, clients[client].deletion) = (number, nil)
        // Longer than the node's own deadline, so that a response in time is seen.
        cluster.setTimer(.giveUp(operation: number), after: self.options.timeout + 500_000_000)
        return number
    }
}
