import ConnectionAdmission
import Coordinator
import HTTPServing
import NIOHTTP1
import NodeGate
import StateMachines
import Synchronization

extension HTTPAPI {
    /// Serves a batch. Passes the results to `send` in the order of the operations, and returns the last of them.
    ///
    /// Operations on the same key run in order, each after the previous one was answered; operations on different keys
    /// run concurrently. None starts while `send` waits for the client. A batch is not a transaction.
    ///
    /// Throws if the task is cancelled because the connection has ended. The remaining operations are not started then.
    func batch(_ body: ByteBuffer, in client: RequestContext, send: PartSender) async throws -> Reply {
        let operations: [Result<BatchOperation.Parsed, Problem>]
        do throws(Problem) {
            operations = try self.operations(in: body)
        } catch {
            return Reply(error.notApplied())
        }
        var schedule = BatchSchedule(
            keys: operations.map { try? $0.get().key }, concurrency: configuration.batchConcurrency,
            byteLimit: configuration.batchBacklogByteLimit)
        let unsent = UnsentResults(countedIn: answers)
        // One task takes all results, because a task for each operation would cost more than a request of its own. The
        // schedule bounds the stream's buffer.
        let (stream, finished) = AsyncStream.makeStream(of: (place: Int, result: ByteBuffer).self)
        var results = stream.makeAsyncIterator()
        var part = Reply(.ok)
        part.fields[.contentType] = "application/json"
        part.body.writeStaticString("[")
        for _ in operations.indices {
            try Task.checkCancellation()
            while let place = schedule.startNext(hasRoom: answers.haveRoom) {
                start(operations[place], in: client) { answer in
                    let result = answer.json
                    unsent.change(by: result.readableBytes)
                    finished.yield((place, result))
                }
            }
            guard let next = await results.next() else { throw CancellationError() }
            schedule.finish(next.place, with: next.result)
            while let (place, result) = schedule.takeNext() {
                if place > 0 { part.body.writeStaticString(",") }
                part.body.writeImmutableBuffer(result)
                unsent.change(by: -result.readableBytes)
                if part.body.readableBytes >= configuration.batchPartByteCount {
                    try await send(part)
                    part.body = ByteBuffer()
                }
            }
        }
        part.body.writeStaticString("]")
        return part
    }

    private func start(
        _ operation: Result<BatchOperation.Parsed, Problem>, in client: RequestContext,
        completion: @escaping @Sendable (BatchAnswer) -> Void
    ) {
        switch operation {
        case .success(let parsed):
            withinTraceLimit { serve(parsed, in: client, completion: completion) }
        case .failure(let problem):
            completion(BatchAnswer(problem))
        }
    }

    private func serve(
        _ operation: BatchOperation.Parsed, in client: RequestContext,
        completion: @escaping @Sendable (BatchAnswer) -> Void
    ) {
        let (key, wallClock) = (operation.key, configuration.wallClock)
        do {
            switch operation {
            case .get(let get, let resolution):
                let time = timeBeforeStrictRead(get)
                try gate.admit(.get(get), in: client).serve { response in
                    completion(BatchAnswer(response, key: key, as: resolution, at: time, now: wallClock()))
                }
            case .write(let write) where write.isPlain:
                try gate.admit(.put(write.put), in: client).serve { [put = write.put] response in
                    completion(BatchAnswer(WriteAnswer(content: .init(response, to: put)), key: key, now: wallClock()))
                }
            case .write(let write):
                WriteRunner.run(write, at: gate, in: client) { completion(BatchAnswer($0, key: key, now: wallClock())) }
            }
        } catch {
            completion(BatchAnswer(Problem(error, isWrite: operation.isWrite)))
        }
    }

    private func operations(in body: ByteBuffer) throws(Problem) -> [Result<BatchOperation.Parsed, Problem>] {
        try BatchReader.operations(in: body, limit: configuration.batchOperationLimit).map { operation in
            do throws(Problem) {
                return .success(try operation.parse(limits: configuration, valueByteLimit: gate.valueByteLimit))
            } catch {
                return .failure(error.notApplied(operation.isWrite))
            }
        }
    }
}

/// The results of one batch that its connection does not have yet. They count as unread responses until it has them,
/// or until the batch has ended.
private final class UnsentResults: Sendable {
    private let total: UnreadAnswers
    private let byteCount = Atomic(0)

    init(countedIn total: UnreadAnswers) {
        self.total = total
    }

    deinit {
        total.change(by: -byteCount.load(ordering: .relaxed))
    }

    func change(by bytes: Int) {
        byteCount.add(bytes, ordering: .relaxed)
        total.change(by: bytes)
    }
}
