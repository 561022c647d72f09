import ClusterMessages
import Coordinator
import RedisCommands

/// `DBSIZE`: counts the keys of a listing. If that is long, its beginning is a sample, because tokens are uniform.
struct KeyCount {
    /// The maximum number of pages that are read.
    static let pageLimit = 64

    private var listing: Listing
    private var count = 0
    private var pages = 0

    init(_ listing: Listing) {
        self.listing = listing
    }

    func command() -> Command {
        listing.page(then: proceed)
    }

    private func proceed(after page: KeyPage) -> Command {
        var rest = self
        (rest.count, rest.pages) = (count + page.keys.count, pages + 1)
        guard let next = page.next else { return .reply(.integer(rest.count)) }
        rest.listing = listing.from(next)
        guard rest.pages == Self.pageLimit else { return rest.command() }
        return Self.askMembers { [count = rest.count] in
            .integer(Self.estimate(from: count, before: next, reported: $0))
        }
    }

    /// Extrapolates the number of keys before a token to all tokens.
    ///
    /// The number that the members report includes other databases and expired keys. If it is within four standard
    /// deviations, there are few of these or none, and it is the better one.
    static func estimate(from count: Int, before token: UInt64, reported: Int?) -> Int {
        let scale = Double(UInt64.max) / Double(token)
        let estimate = Double(count) * scale
        if let reported, abs(Double(reported) - estimate) <= 4 * Double(count).squareRoot() * scale { return reported }
        return Int(exactly: estimate.rounded()) ?? .max
    }

    private static func askMembers(then reply: @escaping (Int?) -> Reply) -> Command {
        .query(.status(asksMembers: true) { .reply(reply($0.estimatedKeyCount)) })
    }
}

extension ClusterStatus {
    /// The number of keys in the cluster: the average of the partitions that the answering members hold, times the
    /// number of partitions. It is `nil` if these members hold none.
    var estimatedKeyCount: Int? {
        let holders = members.filter { $0.answered && $0.partitionsHeld > 0 }
        let keys = holders.reduce(0) { $0 + Double($1.keys) }
        let held = holders.reduce(0) { $0 + Double($1.partitionsHeld) }
        return Int(exactly: (keys * Double(partitions) / held).rounded())
    }
}
