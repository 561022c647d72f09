import KeyQueries
import PlantedBugs
import Ring
import StateMachines
import Storage

/// A member's side of queries: it answers the questions of all nodes, its own included, from its store.
///
/// While consumers ask, it has the store keep a journal. While feeds do, it holds reaping back.
struct MemberDesk {
    enum Effect {
        case answer(MemberAnswer, to: QueryRequester)
        case read(StoreRead)
    }

    /// A question for the next keys of the log, while there are none.
    private struct Tail {
        let position: LogPosition
        let requester: QueryRequester
        let end: Instant
    }

    /// How long the journal is kept after its last reader.
    private static let journalTime: Duration = .seconds(60)
    private static let tailLimit: Int = 4096

    private let reader: ObjectReader
    private let configuration: FeedConfiguration
    private let readLimit: Int
    /// The ID of this run in the positions that it gives out.
    private let boot: UInt64
    private var hold: ReapHold
    private var journalEnd: Instant?
    /// In the order of their ends.
    private var tails: [Tail] = []
    private var runningReads: Int = 0

    init(_ reader: ObjectReader, configuration: FeedConfiguration, readLimit: Int, boot: UInt64, at now: Instant) {
        (self.reader, self.configuration, self.readLimit, self.boot) = (reader, configuration, readLimit, boot)
        hold = ReapHold(history: configuration.history)
        // The store keeps the position of a hold, but not its time, so a start renews it for a whole history.
        if reader.changes.reapableThrough != .max { hold.noteRead(upTo: reader.changes.reapableThrough, at: now) }
    }

    var nextDeadline: Instant? { hold.nextLapse.orEarlier(journalEnd).orEarlier(tails.first?.end) }

    mutating func serve(
        _ question: MemberQuestion, for requester: QueryRequester, in ring: HashRing, at now: Instant,
        into effects: inout Effects<Effect>
    ) {
        switch question {
        case .scan(let scan, let epoch):
            guard epoch == ring.epoch, scan.partitions.capacity == ring.configuration.partitions else {
                return effects.emit(.answer(.differentView(ring.epoch), to: requester))
            }
        case .read(let read):
            // No consumer gets a position in this run before a later start can recognize it.
            if noteReader(isFeed: true, at: now), isSound,
                let page = LogReading(read, of: reader, boot: boot).fromJournal(byteLimit: LogReading.byteLimit)
            {
                return effects.emit(.answer(Self.stamped(.read(page), by: ring), to: requester))
            }
        case .tail(let position, let isForFeeds):
            _ = noteReader(isFeed: isForFeeds, at: now)
            guard let position, position.boot == boot, isSound, tails.count < Self.tailLimit,
                position.sequence == reader.changes.end, reader.changes.watch(beyond: position.sequence)
            else { return effects.emit(.answer(keys(after: position), to: requester)) }
            return tails.append(
                Tail(position: position, requester: requester, end: now.advanced(by: configuration.heartbeat)))
        }
        guard runningReads < readLimit else { return effects.emit(.answer(.busy, to: requester)) }
        runningReads += 1
        effects.emit(.read(StoreRead(requester: requester, question: question, boot: boot, space: ring.tokenSpace)))
    }

    /// Passes on what the store has read.
    mutating func finish(
        _ answer: MemberAnswer, for requester: QueryRequester, in ring: HashRing, into effects: inout Effects<Effect>
    ) {
        runningReads -= 1
        effects.emit(.answer(Self.stamped(answer, by: ring), to: requester))
    }

    mutating func logGrew(into effects: inout Effects<Effect>) {
        for tail in exchange(&tails, with: []) { effects.emit(.answer(keys(after: tail.position), to: tail.requester)) }
    }

    mutating func expire(at now: Instant, into effects: inout Effects<Effect>) {
        while let tail = tails.first, tail.end <= now {
            effects.emit(.answer(keys(after: tails.removeFirst().position), to: tail.requester))
        }
        if hold.expire(at: now) { reader.changes.reapableThrough = hold.sequence }
        if let end = journalEnd, end <= now {
            journalEnd = nil
            reader.changes.keepJournal(byteLimit: 0)
        }
    }

    /// Whether the store has all its records, and may show them.
    private var isSound: Bool { reader.isComplete && !reader.isSuspended }

    /// Prepares the store for a reader. Returns whether positions in this run are valid after a restart.
    private mutating func noteReader(isFeed: Bool, at now: Instant) -> Bool {
        if journalEnd == nil { reader.changes.keepJournal(byteLimit: configuration.journalByteCount) }
        journalEnd = now.advanced(by: Self.journalTime)
        guard isFeed else { return false }
        hold.noteRead(upTo: reader.changes.end, at: now)
        if !PlantedBug.feedHoldsNothing.isPlanted { reader.changes.reapableThrough = hold.sequence }
        return reader.changes.name(boot: boot)
    }

    private func keys(after position: LogPosition?) -> MemberAnswer {
        guard isSound else { return .failed }
        guard let position, position.boot == boot,
            let journal = reader.changes.journal(after: position.sequence, byteLimit: LogReading.byteLimit)
        else {
            return .tail(nil, LogPosition(boot: boot, sequence: reader.changes.end))
        }
        var (keys, last, byteCount): ([ByteBuffer], UInt64, Int) = ([], position.sequence, 0)
        let isWhole: Bool = journal.allSatisfy { entry in
            keys.append(entry.key)
            (last, byteCount) = (entry.sequence, byteCount + entry.key.readableBytes + 16)
            return byteCount < LogReading.byteLimit
        }
        return .tail(keys, LogPosition(boot: boot, sequence: isWhole ? journal.end : last))
    }

    /// Adds the present epoch: under a later ring than the requester's, this node may have dropped partitions.
    private static func stamped(_ answer: MemberAnswer, by ring: HashRing) -> MemberAnswer {
        switch answer {
        case .scanned(var scanned):
            scanned.epoch = ring.epoch
            return .scanned(scanned)
        case .read(var page):
            page.epoch = ring.epoch
            return .read(page)
        case .tail, .differentView, .busy, .failed:
            return answer
        }
    }
}
