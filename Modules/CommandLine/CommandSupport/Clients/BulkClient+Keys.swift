import ClusterClient
import Coordinator
import StateMachines

extension BulkClient {
    /// Runs `work` for each key of a listing, and passes its results to `collect`, and each finished page to `finish`.
    ///
    /// `work` returns `nil` if its read finds no value. Such a key was either deleted since, or is still on its way
    /// from a fallback to its owners. So it is tried again while the listing has it, and is a failure in the end.
    /// Returns the names of the members that the listing lacked.
    @discardableResult
    package func forEachKey<Output: Sendable>(
        from first: ListRequest, on console: Console,
        work: @escaping @Sendable (ByteBuffer) async throws(CommandFailure) -> Output?,
        collect: (Output) throws(CommandFailure) -> Void, finish: (KeyPage) throws(CommandFailure) -> Void
    ) async throws(CommandFailure) -> [String] {
        var request = first
        return try await forEachPage(from: first, on: console) { (page) async throws(CommandFailure) in
            var keys = page.keys
            var policy: RetryPolicy = .brief
            while true {
                var absent: Set<ByteBuffer> = []
                try await forEach(keys) { (key) async throws(CommandFailure) in
                    (key: key, output: try await work(key))
                } collect: { (result) throws(CommandFailure) in
                    if let output = result.output { try collect(output) } else { absent.insert(result.key) }
                }
                keys = try await listed(among: absent, from: request, before: page.next)
                guard let key = keys.first else { break }
                // The pause lets a fallback deliver the key.
                guard await policy.pause() else {
                    throw CommandFailure(
                        .cannotServe,
                        "\(Key(bytes: key).quoted) is listed, but has not reached its owners. Run toystore wait first.")
                }
            }
            try finish(page)
            request.cursor = page.next ?? 0
            return true
        }
    }

    /// Returns those of the keys that a listing has from the request's cursor up to `end`.
    private func listed(
        among keys: Set<ByteBuffer>, from first: ListRequest, before end: UInt64?
    ) async throws(CommandFailure) -> [ByteBuffer] {
        var request = first
        var found: [ByteBuffer] = []
        while !keys.isEmpty {
            let page = try await page(for: request)
            found += page.keys.filter(keys.contains)
            guard let next = page.next, end.map({ next < $0 }) ?? true else { break }
            request.cursor = next
        }
        return found
    }
}
