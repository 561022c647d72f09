import Coordinator
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import RPCFraming
import RedisCommands
import StateMachines
import Synchronization

extension LocalNodeService: QueryService, PollService {
    func begin(
        _ query: KeyQuery, reading reader: @escaping Reader, completion: @escaping @Sendable (QueryAnswer) -> Void
    ) -> OpenQuery {
        let number: UInt64 = lastQuery.add(1, ordering: .relaxed).newValue
        inBatch {
            $0.queries.begin(query, for: QueryRunner.Client(read: reader, completion: completion), number: number)
        } stopped: {
            completion(.failed(.stopped))
        }
        return OpenQuery {
            self.inBatch {
                $0.queries.cancel(number)
            } stopped: {
            }
        }
    }

    func publish(_ message: ChannelMessage, completion: @escaping @Sendable (Result<Int, RequestFailure>) -> Void) {
        inBatch {
            $0.channels.publish(message, in: $0.machine.view, over: $0.peers, completion: completion)
        } stopped: {
            completion(.failure(.stopped))
        }
    }

    func addReceiver(_ receiver: @escaping Receiver) {
        inBatch {
            $0.channels.receivers.append(receiver)
        } stopped: {
        }
    }

    func poll(_ question: RedisQuestion, completion: @escaping @Sendable (PollResult) -> Void) {
        inBatch {
            $0.channels.polls.begin(question, in: $0.machine.view, over: $0.peers, completion: completion)
        } stopped: {
            completion(PollResult(failure: .stopped))
        }
    }

    func addRespondent(_ respondent: @escaping Respondent) {
        inBatch {
            $0.channels.polls.respondents.append(respondent)
        } stopped: {
        }
    }

    /// Ends the queries of all clients, because the node stops.
    func endQueries() {
        inBatch {
            $0.queries.beginStop()
        } stopped: {
        }
    }

    private func inBatch(_ body: @escaping @Sendable (ControlRunner) -> Void, stopped: () -> Void) {
        onControlLoop {
            body(self.control)
            self.control.finishBatch()
        } stopped: { _ in
            stopped()
        }
    }
}

/// What reaches the queries and the channels from other threads.
extension ControlRunner {
    func receive(query event: QueryEvent) {
        eventLoop.execute {
            self.queries.handle(event)
            self.finishBatch()
        }
    }

    func answer(_ question: RedisQuestion, for caller: ControlCaller) {
        eventLoop.execute {
            let answer: RedisAnswer = self.channels.polls.answer(question)
            self.answer(caller, kind: .redis) { buffer in answer.encode(into: &buffer) }
        }
    }

    /// Publishes the notifications about keys that have expired.
    func publish(_ messages: [StepOutput.Message]) {
        eventLoop.execute {
            for message in messages {
                self.channels.publish(
                    ChannelMessage(channel: message.channel, payload: message.payload, for: .atomic),
                    in: self.machine.view, over: self.peers
                ) { _ in }
            }
            self.finishBatch()
        }
    }

    /// Passes another node's message to this node's subscribers, and answers with their number.
    func deliver(_ message: ChannelMessage, for caller: ControlCaller) {
        eventLoop.execute {
            let count: Int = self.channels.deliver(message)
            self.answer(caller, kind: .channel) { buffer in buffer.writeNumber(count) }
        }
    }
}
