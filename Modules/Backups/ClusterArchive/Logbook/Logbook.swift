import GroupSnapshots
import RowGroups
import StateMachines
import TableItems

/// The group in which a cluster decides what its archive has. Any node can use it. A read does not create the group.
/// A write that fails may still be applied.
package struct Logbook {
    package static let group: ByteBuffer = ByteBuffer(string: "archive/logbook")

    package let scheduler: any Scheduler
    private let groups: any GroupPort

    package init(groups: any GroupPort, scheduler: any Scheduler) {
        self.groups = groups
        self.scheduler = scheduler
    }

    package func report(then next: @escaping ArchiveCompletion<LogbookReport>) {
        let tags: [LogbookTag] = [.status, .problem, .baseOrder, .adoptionOrder, .pointOrder, .pointAnswer, .candidate]
        read(tags.map(\.range), then: next) { (rows) throws(ArchiveFailure) in try LogbookReport(rows) }
    }

    /// Gives the times at which a table can be restored, or `nil` if there are none or the last point lacks the table.
    package func window(ofTable id: UInt64, then next: @escaping ArchiveCompletion<ClosedRange<UInt64>?>) {
        read([LogbookTag.status.range, LogbookTag.windows.range], then: next) { (rows) throws(ArchiveFailure) in
            guard let status = try rows.records(.status, as: ArchiveStatus.self).first else { return nil }
            let spans = try rows.records(.windows, as: [TableSpan].self).first
            return status.window(of: spans?.first { $0.table == id }?.span)
        }
    }

    /// Asks for a point or a confirmation that begins after this call, and gives the number of the order.
    package func orderPoint(then next: @escaping ArchiveCompletion<Int>) {
        let found: ArchiveCompletion<LogbookRows> = unlessFailed(next) { (stored) throws(ArchiveFailure) in
            let number = (try stored.records(.pointOrder, as: Int.self).first ?? 0) + 1
            var order = LogbookWrite()
            order.expect(LogbookTag.pointOrder.key, toBe: stored[.pointOrder])
            order.set(LogbookTag.pointOrder.key, to: number.packed)
            // After a conflict, another order with this number was made during the call, which serves as well.
            write(order) { next($0.map { _ in number }) }
        }
        rows([.pointOrder], then: found)
    }

    /// Takes the next step of a wait.
    package func report(for wait: PointWait, then next: @escaping ArchiveCompletion<LogbookReport>) {
        guard wait.request == .orderPoint else { return report(then: next) }
        orderPoint(then: unlessFailed(next) { _ in report(then: next) })
    }

    package func hasPoint(for order: Int, then next: @escaping ArchiveCompletion<Bool>) {
        read([LogbookTag.pointAnswer.range], then: next) { (rows) throws(ArchiveFailure) in
            try rows.records(.pointAnswer, as: Int.self).contains { $0 >= order }
        }
    }

    /// Asks the archiver to break all parts, so that later points need none of the earlier files.
    package func orderBase(then next: @escaping ArchiveCompletion<Void>) {
        var order = LogbookWrite()
        order.set(LogbookTag.baseOrder.key, to: ByteBuffer())
        write(order) { next($0.map { _ in () }) }
    }

    /// Allows an archiver with this place to go on with what it finds there, if that contradicts the logbook. A damaged
    /// logbook is cleared.
    package func orderAdoption(of place: String, then next: @escaping ArchiveCompletion<Void>) {
        findDamage(
            from: LogbookTag.version.key,
            then: unlessFailed(next) { (isDamaged: Bool) in
                var order = LogbookWrite()
                if isDamaged { order.cleared = [.all] }
                order.set(LogbookTag.adoptionOrder.key, to: place.packed)
                write(order) { next($0.map { _ in () }) }
            })
    }

    /// Reads some ranges, and gives what `decode` makes of them.
    package func read<Value>(
        _ ranges: [KeyRange], then next: @escaping ArchiveCompletion<Value>,
        decode: @escaping (LogbookRows) throws(ArchiveFailure) -> Value
    ) {
        let found: ArchiveCompletion<[ChangedRow]> = unlessFailed(next) { (rows) throws(ArchiveFailure) in
            next(.success(try decode(LogbookRows(rows: rows))))
        }
        perform(GroupRequest(program: LogbookProgram.read(ranges).packed, isRead: true), then: found)
    }

    package func write(_ write: LogbookWrite, then next: @escaping ArchiveCompletion<LogbookWrite.Answer>) {
        perform(GroupRequest(program: LogbookProgram.write(write).packed), then: next)
    }

    package func rows(_ tags: [LogbookTag], then next: @escaping ArchiveCompletion<LogbookRows>) {
        read(tags.map(\.range), then: next) { $0 }
    }

    private func findDamage(from key: ByteBuffer, then next: @escaping ArchiveCompletion<Bool>) {
        groups.perform(ScrubProgram.request(from: key), on: Self.group) { outcome in
            switch outcome {
            case .done(let rest):
                if rest.readableBytes > 0 { findDamage(from: rest, then: next) } else { next(.success(false)) }
            case .notApplied(let failure), .unknown(let failure):
                next(failure.kind == .damaged ? .success(true) : .failure(.unusableLogbook(failure.reason)))
            }
        }
    }

    private func perform<Answer: Packable>(_ request: GroupRequest, then next: @escaping ArchiveCompletion<Answer>) {
        groups.perform(request, on: Self.group) { outcome in
            switch outcome {
            case .done(let output):
                guard let answer = try? Answer(packed: output) else { return next(.failure(.laterLogbook)) }
                next(.success(answer))
            case .notApplied(let failure), .unknown(let failure):
                next(.failure(failure.kind == .damaged ? .damagedLogbook : .unusableLogbook(failure.reason)))
            }
        }
    }
}
