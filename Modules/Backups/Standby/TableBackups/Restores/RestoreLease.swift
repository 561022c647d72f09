import ClusterArchive
import GroupSnapshots
import StateMachines
import TableItems

/// A row of the logbook that a node keeps changing while it runs restores, so that no other repeats its work.
struct RestoreLease {
    private let context: TableBackupContext
    private let id: UInt64
    /// The row as it was last read, and since when it has been the same.
    private var row: ByteBuffer?
    private var since: Instant = .zero

    init(_ context: TableBackupContext) {
        self.context = context
        id = context.scheduler.draw()
    }

    var isHeldElsewhere: Bool {
        row != nil && !isOwn && context.scheduler.now < since.advanced(by: context.limits.leaseTime)
    }

    private var isOwn: Bool { row?.begins(with: id.packed) == true }

    mutating func note(_ read: ByteBuffer?) {
        if read != row { since = context.scheduler.now }
        row = read
    }

    func renew() {
        var value = ByteBuffer()
        value.pack(id, context.scheduler.draw())
        store(value)
    }

    func release() { if isOwn { store(nil) } }

    private func store(_ value: ByteBuffer?) {
        var write = LogbookWrite()
        write.set(LogbookTag.restoreLease.key, to: value)
        context.logbook.write(write) { _ in }
    }
}
