import Coordinator
import StateMachines

extension KeyValueStore {
    /// Performs reads concurrently, and returns their results in the same order. Each succeeds or fails by itself, and
    /// has its own time limit.
    public func perform(_ requests: [GetRequest]) async -> [Result<ReadResult, ClientFailure>] {
        await results(of: requests) { request async throws(ClientFailure) in try await perform(request) }
    }

    /// Performs writes and deletes concurrently, and returns their results in the same order. The batch is not atomic,
    /// and writes of the same key are applied in any order.
    public func perform(_ requests: [PutRequest]) async -> [Result<WriteResult, ClientFailure>] {
        await results(of: requests) { request async throws(ClientFailure) in try await perform(request) }
    }

    /// Reads several keys concurrently, and returns their results in the same order. Throws if any read fails.
    public func get(
        keys: [String], options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> [ReadResult] {
        try await perform(keys.map { GetRequest(key: ByteBuffer(string: $0), options: options) })
            .map { result throws(ClientFailure) in try result.get() }
    }

    /// Writes several texts concurrently, and returns the results by key. Each succeeds or fails by itself.
    public func put(
        _ values: [String: String], timeToLive: Duration? = nil, options: RequestOptions = RequestOptions()
    ) async -> [String: Result<WriteResult, ClientFailure>] {
        let results = await results(of: Array(values)) { entry async throws(ClientFailure) in
            try await put(entry.value, for: entry.key, timeToLive: timeToLive, options: options)
        }
        return Dictionary(uniqueKeysWithValues: zip(values.keys, results))
    }

    /// The most requests of one batch in flight, so that a large batch does not overload the nodes.
    private static var batchWindow: Int { 128 }

    private func results<Item: Sendable, Output: Sendable>(
        of items: [Item], _ body: @escaping @Sendable (Item) async throws(ClientFailure) -> Output
    ) async -> [Result<Output, ClientFailure>] {
        await withTaskGroup(of: (Int, Result<Output, ClientFailure>).self) { group in
            var results = [Result<Output, ClientFailure>?](repeating: nil, count: items.count)
            for (index, item) in items.enumerated() {
                if index >= Self.batchWindow, let (done, result) = await group.next() { results[done] = result }
                group.addTask {
                    do throws(ClientFailure) {
                        return (index, .success(try await body(item)))
                    } catch {
                        return (index, .failure(error))
                    }
                }
            }
            for await (done, result) in group { results[done] = result }
            return results.compactMap { $0 }
        }
    }
}
