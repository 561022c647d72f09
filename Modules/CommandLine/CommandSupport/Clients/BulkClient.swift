import ClusterBackup
import ClusterClient
import Coordinator
import KeyQueries
import StateMachines
import Synchronization

/// Sends the requests of a command that works on many keys: several at a time, and again if they fail for a moment.
package struct BulkClient: Sendable {
    private final class Progress: Sendable {
        let hasAnswered: Atomic<Bool>

        init(_ hasAnswered: Bool) { self.hasAnswered = Atomic(hasAnswered) }
    }

    /// The number of keys that are worked on at a time, which also limits the values in memory.
    private static let concurrency = 32
    /// The number of failures in a row from which they are worth a remark.
    package static let notableFailures: Int = 5

    package let client: ToystoreClient
    private let progress: Progress

    /// Creates a client. `hasAnswered` says that the command has reached its cluster before.
    package init(client: ToystoreClient, hasAnswered: Bool = false) {
        self.client = client
        progress = Progress(hasAnswered)
    }

    /// Runs `body` until it succeeds with an output that `isFinal` accepts, or the ``RetryPolicy`` gives up. That is
    /// brief until the cluster has answered once. `body` must be safe to repeat. `purpose` completes the error message
    /// “cannot …”.
    package func attempt<Output>(
        to purpose: @autoclosure () -> String, isBrief: Bool = false, until isFinal: (Output) -> Bool = { _ in true },
        _ body: (ToystoreClient) async throws(ClientFailure) -> Output
    ) async throws(CommandFailure) -> Output {
        let isPatient: Bool = !isBrief && progress.hasAnswered.load(ordering: .relaxed)
        var policy: RetryPolicy = isPatient ? .patient : .brief
        while true {
            do throws(ClientFailure) {
                let output: Output = try await body(client)
                progress.hasAnswered.store(true, ordering: .relaxed)
                guard !isFinal(output), await policy.pause() else { return output }
            } catch {
                let mayRestart: Bool = if case .unreachable = error { isPatient } else { false }
                guard error.isTransient || mayRestart, await policy.pause() else {
                    throw CommandFailure(error.status, "cannot \(purpose()): \(error). \(error.advice)")
                }
            }
        }
    }

    /// Runs `body` until it succeeds, or fails in a way that would end a feed.
    package func persist<Output>(
        to purpose: String, on console: Console, _ body: (ToystoreClient) async throws(ClientFailure) -> Output
    ) async throws(CommandFailure) -> Output {
        var retries: FeedRetries = FeedRetries()
        do throws(ClientFailure) {
            while true {
                do throws(ClientFailure) {
                    return try await body(client)
                } catch {
                    try await retries.pause(after: error)
                    guard retries.count == Self.notableFailures else { continue }
                    console.remark("toystore: \(error). The watch keeps trying.\n")
                }
            }
        } catch {
            throw CommandFailure(error.status, "cannot \(purpose): \(error). \(error.advice)")
        }
    }

    /// Returns the cluster's identity and its time.
    package func describeCluster() async throws(CommandFailure) -> ClusterDescription {
        try await attempt(to: "ask for the cluster's ID and time") { (client) async throws(ClientFailure) in
            try await MemberLinks.describe(through: client, timeout: client.configuration.timeout)
        }
    }

    func page(for request: ListRequest) async throws(CommandFailure) -> KeyPage {
        try await attempt(to: "list the keys") { (client) async throws(ClientFailure) in
            try await client.perform(request)
        }
    }

    /// Passes each page of a listing to `body`, until the last one or until `body` returns `false`. Then warns if
    /// members were missing, and returns their names.
    @discardableResult
    package func forEachPage(
        from first: ListRequest, on console: Console, _ body: (KeyPage) async throws(CommandFailure) -> Bool
    ) async throws(CommandFailure) -> [String] {
        var request = first
        var missing: Set<String> = []
        while true {
            let page = try await page(for: request)
            missing.formUnion(page.missing.map(\.name))
            guard try await body(page), let next = page.next else { break }
            request.cursor = next
        }
        console.remark(listedWithout: missing)
        return missing.sorted()
    }

    /// Does the same for a listing in the order of the keys.
    package func forEachPage(
        from first: RangeRequest, on console: Console, _ body: (RangePage) throws(CommandFailure) -> Bool
    ) async throws(CommandFailure) {
        var request: RangeRequest = first
        var missing: Set<String> = []
        repeat {
            let page: RangePage = try await attempt(to: "list the keys") { (client) async throws(ClientFailure) in
                try await client.perform(request)
            }
            missing.formUnion(page.missing.map(\.name))
            request.after = try body(page) ? page.next : nil
        } while request.after != nil
        console.remark(listedWithout: missing)
    }

    /// Runs `work` for each item, several at a time, and passes the results to `collect` as they arrive. After the
    /// first failure, it begins no further item.
    package func forEach<Item: Sendable, Output: Sendable>(
        _ items: [Item], work: @escaping @Sendable (Item) async throws(CommandFailure) -> Output,
        collect: (Output) throws(CommandFailure) -> Void
    ) async throws(CommandFailure) {
        @Sendable func outcome(of item: Item) async -> Result<Output, CommandFailure> {
            do throws(CommandFailure) {
                return .success(try await work(item))
            } catch {
                return .failure(error)
            }
        }
        let failure = await withTaskGroup(of: Result<Output, CommandFailure>.self) { group -> CommandFailure? in
            var waiting = items.dropFirst(Self.concurrency)
            for item in items.prefix(Self.concurrency) { group.addTask { await outcome(of: item) } }
            while let result = await group.next() {
                do throws(CommandFailure) {
                    try collect(try result.get())
                } catch {
                    group.cancelAll()
                    return error
                }
                if let item = waiting.popFirst() { group.addTask { await outcome(of: item) } }
            }
            return nil
        }
        if let failure { throw failure }
    }
}

extension Console {
    /// Warns if a listing has lacked members with these names.
    fileprivate func remark(listedWithout missing: Set<String>) {
        guard !missing.isEmpty else { return }
        let names: String = missing.sorted().joined(separator: ", ")
        remark("toystore: listed without \(names); a write that no other member has is not included.\n")
    }
}

extension ConnectionOptions {
    /// Runs `body` with a client for many requests.
    package func withBulkClient(
        on console: Console, acceptsLocalDefaults: Bool = false,
        _ body: (BulkClient) async throws(CommandFailure) -> Void
    ) async throws(CommandFailure) {
        let failure: CommandFailure? = try await withClient(
            on: console, to: "connect", acceptsLocalDefaults: acceptsLocalDefaults
        ) {
            (client) async throws(ClientFailure) in
            do throws(CommandFailure) {
                try await body(BulkClient(client: client))
                return nil
            } catch {
                return error
            }
        }
        if let failure { throw failure }
    }
}

extension MemberLinks {
    /// The nodes of `--node`, which have described the cluster.
    package var bulk: BulkClient { BulkClient(client: contact, hasAnswered: true) }
}

extension ClientFailure {
    /// Whether the same request may succeed a moment later. A precondition is that of an earlier read, which the next
    /// attempt repeats.
    package var isTransient: Bool {
        switch self {
        case .failed(.unavailable), .failed(.timeout), .failed(.busy), .failed(.preconditionFailed), .noAnswer, .busy:
            true
        case .failed, .unreachable, .malformedAnswer, .tooLarge, .cancelled, .closed, .invalid:
            false
        }
    }
}
