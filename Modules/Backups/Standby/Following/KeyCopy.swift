import Causality
import ClusterArchive
import Coordinator
import GroupSnapshots
import KeyQueries
import PlantedBugs
import ReplicaSync
import StateMachines

/// Brings the plain keys of a point into a standby. A load also removes the keys that the point lacks.
final class KeyCopy {
    private let part: PartCopy
    private let delivery: KeyDelivery
    /// The key up to which a load has removed the others.
    private var cursor: RangeCursor?

    init(_ part: PartCopy) {
        self.part = part
        delivery = KeyDelivery(at: part.pass, through: part.link)
    }

    /// Whether a point may have been given up, whose keys a single member can have.
    private var needsAllMembers: Bool { part.plan.origin == nil }

    /// Reads all rows of the plain keys, and gives the size of the largest value.
    static func largestValue(in reader: PartReader, atLeast known: Int = 0, then next: @escaping ArchiveCompletion<Int>)
    {
        let read: ArchiveCompletion<[ChangedRow]> = unlessFailed(next) { rows in
            guard !rows.isEmpty else { return next(.success(known)) }
            var largest = known
            for case var bytes? in rows.map(\.value) where bytes.readableBytes > largest {
                let siblings: [Sibling] = (try? Object(decoding: &bytes))?.siblings ?? []
                for case .value(let value, _) in siblings.map(\.content) { largest = max(largest, value.readableBytes) }
            }
            largestValue(in: reader, atLeast: largest, then: next)
        }
        reader.read(then: read)
    }

    func run(then next: @escaping FollowCompletion<Void>) {
        guard part.isLoad, !PlantedBug.reloadKeepsAbsentKeys.isPlanted else {
            return part.forEachBatch(then: next) { self.store($0, then: $1) }
        }
        guard needsAllMembers else { return load(then: next) }
        let settled = onSuccess(else: next) { self.load(then: next) }
        part.link.askEachMember(.follow(.awaitMerges, pass: part.pass), for: \.asDone, then: settled)
    }

    private func load(then next: @escaping FollowCompletion<Void>) {
        let stored = onSuccess(else: next) { self.removeKeys(before: nil, except: [], then: next) }
        part.forEachBatch(then: stored) { [self] rows, done in
            let removed = onSuccess(else: done) { self.store(rows, then: done) }
            removeKeys(before: rows.last?.key, except: Set(rows.map(\.key)), then: removed)
        }
    }

    /// Removes deleted keys too, because an interrupted removal may have reached only one replica.
    private func removeKeys(
        before end: ByteBuffer?, except kept: Set<ByteBuffer>, then next: @escaping FollowCompletion<Void>
    ) {
        let options = RequestOptions(read: needsAllMembers ? .all : .quorum)
        let request = RangeRequest(end: end, limit: part.link.limits.listedKeys, after: cursor, options: options)
        let read: (ApplyAnswer) -> ApplyResult<ListedRange> = {
            self.needsAllMembers ? $0.asPageOfAllMembers : $0.asPage
        }
        part.link.ask(.follow(.listKeys(request), pass: part.pass), for: read) { [self] result in
            guard let page = result.value(else: next) else { return }
            cursor = page.next ?? RangeCursor(key: end, changes: nil)
            let surplus = page.entries.filter { !kept.contains($0.key) }.map { ChangedRow(key: $0.key, value: nil) }
            let goOn = onSuccess(else: next) { self.removeKeys(before: end, except: kept, then: next) }
            store(surplus, then: page.next == nil ? next : goOn)
        }
    }

    private func store(_ rows: [ChangedRow], then next: @escaping FollowCompletion<Void>) {
        var entries: [TransferEntry] = []
        do throws(DecodingFailure) {
            for row in rows {
                var object = Object()
                if var bytes = row.value { object = try Object(decoding: &bytes) }
                entries.append(TransferEntry(key: row.key, object: object))
            }
        } catch {
            let reason = "this release cannot read a plain key of the archive (\(error)): use a later one"
            return next(.failure(.archive(ArchiveFailure(.invalid, reason))))
        }
        delivery.store(entries, then: next)
    }
}
