import KeyQueries
import NIOCore
import RedisCommands
import StateMachines

/// The patterns that have subscribers, by their literal prefixes. A message only meets those whose prefix it has.
struct PatternIndex {
    /// The maximum number of different patterns.
    static let countLimit: Int = 4096
    /// The maximum ``ChannelPattern/cost`` of the patterns that one message meets. They are matched on the event loop
    /// of the control plane, which must not fall behind with gossip.
    static let costLimit: Int = 1024

    private struct Entry {
        let pattern: ChannelPattern
        var mailboxes: Set<Mailbox>
    }

    private var byPrefix: [ByteBuffer: [Entry]] = [:]
    /// The lengths of the prefixes in ascending order, and the number of patterns with each.
    private var lengths: [(length: Int, count: Int)] = []
    private(set) var count: Int = 0

    /// All patterns, in no order.
    var entries: [RedisAnswer.Entry] {
        byPrefix.values.joined().map { RedisAnswer.Entry(name: $0.pattern.text, count: $0.mailboxes.count) }
    }

    mutating func add(_ mailbox: Mailbox, to pattern: ChannelPattern) throws(CommandError) {
        if let index = index(of: pattern) {
            byPrefix[pattern.prefix]?[index].mailboxes.insert(mailbox)
            return
        }
        guard count < Self.countLimit else {
            throw CommandError(
                .refused, "the clients of a node subscribe to at most \(Self.countLimit) different patterns")
        }
        guard pattern.cost == 0 || pattern.cost + cost(near: pattern.prefix) <= Self.costLimit else {
            throw CommandError(
                .refused,
                "this node has too many patterns that may match the same channels: "
                    + "use a longer literal prefix, or a pattern whose only wildcard is a final *")
        }
        byPrefix[pattern.prefix, default: []].append(Entry(pattern: pattern, mailboxes: [mailbox]))
        changeCount(ofLength: pattern.prefix.readableBytes, by: 1)
    }

    mutating func remove(_ mailbox: Mailbox, from pattern: ChannelPattern) {
        guard let index = index(of: pattern) else { return }
        byPrefix[pattern.prefix]?[index].mailboxes.remove(mailbox)
        guard byPrefix[pattern.prefix]?[index].mailboxes.isEmpty == true else { return }
        byPrefix[pattern.prefix]?.remove(at: index)
        if byPrefix[pattern.prefix]?.isEmpty == true { byPrefix[pattern.prefix] = nil }
        changeCount(ofLength: pattern.prefix.readableBytes, by: -1)
    }

    /// Calls `body` with each pattern that matches a channel, and with its subscribers.
    func forEachMatch(of channel: ByteBuffer, _ body: (ByteBuffer, Set<Mailbox>) -> Void) {
        for (length, _) in lengths {
            guard let prefix = channel.getSlice(at: channel.readerIndex, length: length) else { return }
            for entry in byPrefix[prefix] ?? [] where entry.pattern.matches(channel) {
                body(entry.pattern.text, entry.mailboxes)
            }
        }
    }

    private func index(of pattern: ChannelPattern) -> Int? {
        byPrefix[pattern.prefix]?.firstIndex { $0.pattern.text == pattern.text }
    }

    /// Returns the cost of all patterns that a channel with this prefix may meet.
    private func cost(near prefix: ByteBuffer) -> Int {
        byPrefix.reduce(0) { sum, group in
            guard group.key.begins(with: prefix) || prefix.begins(with: group.key) else { return sum }
            return group.value.reduce(sum) { $0 + $1.pattern.cost }
        }
    }

    private mutating func changeCount(ofLength length: Int, by change: Int) {
        count += change
        let index: Int = lengths.firstIndex { $0.length >= length } ?? lengths.count
        if index == lengths.count || lengths[index].length != length { lengths.insert((length, 0), at: index) }
        lengths[index].count += change
        if lengths[index].count == 0 { lengths.remove(at: index) }
    }
}
