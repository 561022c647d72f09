import ConnectionAdmission
import Coordinator
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import RedisCommands

// Messages, and the confirmations of subscriptions. They go straight to the output, between two replies.
extension RedisConnection {
    /// The size of the messages that one turn writes, in bytes. The commands of a subscriber get their turn too.
    private static let messageBatchBytes: Int = 256 << 10
    /// The time after which a connection looks again whether there is room for a large message.
    private static let roomDelay: TimeAmount = .milliseconds(50)

    /// Why a connection has stopped to write messages.
    private enum MessageStop {
        case empty, byteLimit
        /// The next one is large, and too many answers are unread. Each connection writes a copy of its own.
        case noRoom
    }

    /// Publishes a message, and later calls `finish` with the reply, on the event loop.
    func publish(
        _ message: ChannelMessage, by caller: Requester?, on eventLoop: any EventLoop,
        finish: @escaping (Reply, RequestFailure?) -> Void
    ) {
        let bound: NIOLoopBound<(Result<Int, RequestFailure>) -> Void> = NIOLoopBound(
            { result in
                switch result {
                case .success(let count): finish(.integer(count), nil)
                case .failure(let failure): finish(Reply(failure), failure)
                }
                self.advanceSoon()
            }, eventLoop: eventLoop)
        do {
            try api.gate.publish(
                message, as: message.audience.operation(.publish, on: message.channel),
                in: RequestContext(via: .redis, by: caller)
            ) { result in
                eventLoop.execute { bound.value(result) }
            }
        } catch {
            finish(Reply(error.failure), error.failure)
        }
    }

    /// Changes the subscriptions, and writes a confirmation for each. All earlier replies have been written.
    func apply(_ change: SubscriptionChange, on eventLoop: any EventLoop) {
        let table: SubscriptionTable =
            if case .monitor = change, let port = api.atomic { port.monitors } else { api.subscriptions }
        let subscriber: Subscriber = session.subscriber ?? makeSubscriber(in: table, on: eventLoop)
        guard subscriber.table === table else {
            return pipeline.finishQuery(with: .reply(Reply(.refused, "a connection either monitors or subscribes")))
        }
        defer { session.update(subscriber) }
        switch change {
        case .monitor:
            return pipeline.finishQuery(with: .reply(monitor(as: subscriber, on: eventLoop)))
        case .add(let topics):
            for topic in topics {
                do {
                    try subscriber.add(topic)
                } catch {
                    return pipeline.finishQuery(with: .reply(.error(error.text)))
                }
                let kind: String = if case .pattern = topic { "psubscribe" } else { "subscribe" }
                push([.string(kind), .bulk(topic.name), .integer(subscriber.count)])
                // A new pattern is compared with all others.
                if case .pattern = topic { burst += 64 }
            }
        case .remove(let given, let arePatterns):
            let kind: Reply = .string(arePatterns ? "punsubscribe" : "unsubscribe")
            let names: [ByteBuffer] = given.isEmpty ? subscriber.names(ofPatterns: arePatterns) : given
            let counts: [Int] = names.map { name in
                subscriber.remove(name, isPattern: arePatterns)
                return subscriber.count
            }
            // No message of a channel follows the confirmation. The limit ends this while other channels are busy.
            let stop: MessageStop = writeMessages(from: subscriber.mailbox, byteLimit: api.mailboxByteLimit)
            guard stop != .noRoom, !subscriber.mailbox.isClosed else { return dropSubscriber() }
            for (name, count) in zip(names, counts) { push([kind, .bulk(name), .integer(count)]) }
            if names.isEmpty { push([kind, .null, .integer(subscriber.count)]) }
        }
        pipeline.finishQueryWithoutReply()
    }

    private func monitor(as subscriber: Subscriber, on eventLoop: any EventLoop) -> Reply {
        guard subscriber.count == 0 else { return .ok }
        do { try subscriber.add(.channel(AtomicPort.Notice.line.channel)) } catch { return .error(error.text) }
        eventLoop.scheduleRepeatedTask(initialDelay: AtomicPort.monitorInterval, delay: AtomicPort.monitorInterval) {
            [gate = api.gate, mailbox = subscriber.mailbox] task in
            if mailbox.isClosed { task.cancel() } else { gate.relay(AtomicPort.Notice.monitor.message()) { _ in } }
        }
        return .ok
    }

    /// Writes some of the messages that wait, if the client reads. Closes the connection if it has lost any.
    func deliverMessages(to subscriber: Subscriber, on eventLoop: any EventLoop) {
        guard !subscriber.mailbox.isClosed else { return dropSubscriber() }
        guard phase == .open, isWritable, burst < Self.burstLimit, !subscriber.awaitsRoom else { return }
        switch writeMessages(from: subscriber.mailbox, byteLimit: Self.messageBatchBytes) {
        case .empty:
            break
        case .byteLimit:
            advanceSoon()
        case .noRoom:
            subscriber.awaitsRoom = true
            eventLoop.assumeIsolated().scheduleTask(in: Self.roomDelay) {
                subscriber.awaitsRoom = false
                self.advanceSoon()
            }
        }
    }

    private func writeMessages(from mailbox: Mailbox, byteLimit: Int) -> MessageStop {
        let client: RequestContext = RequestContext(via: .redis, by: session.login.caller)
        var byteCount: Int = 0
        while byteCount < byteLimit {
            guard account.unreadAnswers.haveRoom || mailbox.nextByteCount <= Mailbox.allowance else { return .noRoom }
            guard let delivery = mailbox.next() else { return .empty }
            byteCount += delivery.byteCount
            burst += delivery.byteCount / 64
            let message: ChannelMessage = delivery.shared.message
            // Since the subscription, its token may have been revoked, or the client may have logged in with another.
            guard (try? api.gate.admit(message.audience.operation(.subscribe, on: message.channel), in: client)) != nil,
                message.reaches(session.login.caller)
            else { continue }
            guard message.audience != .atomicPorts else {
                Reply.status(String(buffer: message.payload)).encode(as: pipeline.writtenVersion, into: &output.buffer)
                continue
            }
            let head: [Reply] = delivery.pattern.map { [Self.patternMessage, .bulk($0)] } ?? [Self.channelMessage]
            push(head + [.bulk(message.channel), .bulk(message.payload)])
        }
        return .byteLimit
    }

    private static let channelMessage: Reply = .string("message")
    private static let patternMessage: Reply = .string("pmessage")

    /// Writes a push of RESP3, which is an array in RESP2.
    private func push(_ elements: [Reply]) {
        let (start, version): (Int, ProtocolVersion) = (output.buffer.writerIndex, pipeline.writtenVersion)
        Reply.array(elements).encode(as: version, into: &output.buffer)
        if version == .resp3 { output.buffer.setInteger(UInt8(ascii: ">"), at: start) }
    }

    private func makeSubscriber(in table: SubscriptionTable, on eventLoop: any EventLoop) -> Subscriber {
        let bound: NIOLoopBound<RedisConnection> = NIOLoopBound(self, eventLoop: eventLoop)
        let mailbox: Mailbox = Mailbox(byteLimit: api.mailboxByteLimit, within: api.waitingMessages) {
            eventLoop.execute { bound.value.advanceSoon() }
        }
        return Subscriber(with: mailbox, in: table)
    }

    private func dropSubscriber() {
        api.observer?(.dropped(.memory))
        api.configuration.warn("a Redis connection is closed: its unread messages take too much memory")
        session.endSubscriptions()
        close()
    }
}
