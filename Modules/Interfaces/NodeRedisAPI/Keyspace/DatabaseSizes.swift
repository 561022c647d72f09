import Coordinator
import NIOCore
import RedisCommands
import Synchronization

/// The number of keys in each database, for `INFO`. Thread-safe.
///
/// The members only count all of their keys together. So this lists one page, which is either complete or a sample.
final class DatabaseSizes: Sendable {
    /// How long `INFO` waits for the page, in nanoseconds. Clients send it when they connect.
    private static let timeout: Int64 = 250_000_000
    /// How long a sample is used, in milliseconds.
    private static let lifetime: UInt64 = 10_000

    /// The keys of each database in the last page. Without a page, all keys count as those of database 0.
    private let last = Mutex<(counts: [Int], validUntil: UInt64)>(([1], 0))

    /// Returns the command that goes on with the size of each database.
    ///
    /// - Parameters:
    ///   - total: The number of keys that the members report.
    ///   - mayList: Whether the client may list all keys.
    ///   - now: The time in milliseconds since 1970.
    ///   - next: Makes the next round.
    func command(total: Int, mayList: Bool, at now: UInt64, then next: @escaping ([Int]) -> Command) -> Command {
        guard mayList, now >= last.withLock({ $0.validUntil }) else { return next(shares(of: total)) }
        var listing = Listing(of: nil, options: RequestOptions())
        listing.request.options.timeout = Self.timeout
        let query = Command.Query.list(listing) { response in
            guard case .success(let page) = response else { return next(self.shares(of: total)) }
            var counts = Array(repeating: 0, count: Database.count)
            for key in page.keys { counts[Database.of(key).number] += 1 }
            if !page.keys.isEmpty {
                self.last.withLock { [counts] in $0 = (counts, page.next == nil ? 0 : now + Self.lifetime) }
            }
            return next(page.next == nil ? counts : self.shares(of: total))
        }
        return .query(query)
    }

    private func shares(of total: Int) -> [Int] {
        let counts = last.withLock { $0.counts }
        let scale = Double(total) / Double(counts.reduce(0, +))
        return counts.map { Int(exactly: (Double($0) * scale).rounded()) ?? .max }
    }
}
