import Causality
import ClusterArchive
import DynamoProtocol
import GroupSnapshots
import TableEngine
import TableItems

/// The calls about what the archive keeps of a live table.
struct RecoveryWork {
    let call: DeskCall
    let name: String

    private var keptDays: Int { Int(call.context.settings.retention.components.seconds / 86_400) }

    func describe() {
        call.lookUp(name) { table, _ in
            if let table { describe(table, awaitsWindow: false) } else { call.fail(.tableNotFound(name)) }
        }
    }

    func update(to days: Int?, by edit: @escaping TableRequest.Edit) {
        if let days, days > keptDays {
            return call.fail(
                "ValidationException",
                "RecoveryPeriodInDays is \(days), but the archive keeps \(keptDays) whole days: "
                    + "leave it out, or start the nodes with --archive-keep \(days)d")
        }
        call.edit(name, by: edit) { outcome in
            if case .failure(.refused(let error)) = outcome, error.kind == .notFound {
                return call.fail(.tableNotFound(name))
            }
            call.take(outcome) { table, _ in describe(table, awaitsWindow: true) }
        }
    }

    /// Deletes a table once the archive has what was asked of it. A logbook that fails does not prevent that.
    func deleteTable(by edit: @escaping TableRequest.Edit) {
        let delete: () -> Void = {
            call.edit(name, by: edit) { outcome in call.take(outcome) { call.finish(.table($0, sizes: $1)) } }
        }
        call.lookUp(name) { table, _ in
            guard let table, table.hasItems, (try? edit(table)) != nil else { return delete() }
            awaitBackups(of: table.schema.id) {
                if table.hasRecovery { call.awaitPoint(with: table.schema.id) { _ in delete() } } else { delete() }
            }
        }
    }

    private func awaitBackups(of table: UInt64, then next: @escaping () -> Void) {
        call.backups.list { result in
            let entries = (try? result.get()) ?? []
            guard entries.contains(where: { $0.order.tableID == table && $0.state == .pending }) else { return next() }
            if call.isPatient { return call.pause { awaitBackups(of: table, then: next) } }
            call.fail("ResourceInUseException", "A backup of \(name) is being created: wait for it, or delete it")
        }
    }

    private func describe(_ table: Table, awaitsWindow: Bool) {
        let answer: (ClosedRange<UInt64>?) -> Void = { exact in
            let window: ClosedRange<UInt64>? = exact?.toWholeSecond
            // A write that follows this answer must not be in a point before the window's end.
            let rest: UInt64 = min(window?.upperBound.since(call.context.scheduler.time.wall) ?? 0, 1000)
            call.context.scheduler.after(.milliseconds(rest)) {
                call.finish(.recovery(table, window: window, keptDays: keptDays))
            }
        }
        guard table.hasRecovery else { return answer(nil) }
        let read = call.step { (window: ClosedRange<UInt64>?) in
            if window == nil, awaitsWindow { return call.awaitPoint(with: table.schema.id, then: answer) }
            answer(window)
        }
        call.logbook.window(ofTable: table.schema.id, then: read)
    }
}

extension ClosedRange<UInt64> {
    /// The window with its end rounded up. Some SDKs drop the milliseconds of a time, and would get the point before.
    var toWholeSecond: ClosedRange<UInt64> { lowerBound...(upperBound + 999) / 1000 * 1000 }
}
