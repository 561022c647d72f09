import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// The receipts of a shard, in two generations. The older one goes as a whole, so that expiry costs no write for each.
struct Receipts {
    private typealias Row = (key: ByteBuffer, receipt: Receipt)

    let context: StepContext

    private var generation: UInt64 { context.state.generation }
    private var replies: KeptReplies { KeptReplies(context: context) }

    /// Returns the receipt of the request that this one repeats. A first try gets it only once, so it must not go on
    /// after a step that may have got it.
    ///
    /// - Parameter knowsLatestTable: Whether the step's version was checked. Only then is another table an earlier one.
    func receipt(of name: RequestName?, knowsLatestTable: Bool = false) throws(GroupFailure) -> Receipt? {
        guard let name else { return nil }
        if name.content != nil, let row = try find(name.digest) { return try answer(from: row, to: name) }
        guard let invocation = name.invocation, var row = try find(invocation) else { return nil }
        guard let scope = name.scope else { return try answer(from: row, to: name) }
        // A stored receipt without details may be that of a retry.
        var details =
            row.receipt.details
            ?? Receipt.Details(space: scope.space, wasApplied: row.receipt.wasApplied, awaitsFirstTry: true)
        if knowsLatestTable, scope.endsWithTable, details.space != scope.space {
            for own in context.generations { try store(nil, under: RowKeys.key(.receipt, own, rest: invocation)) }
            return nil
        }
        if !name.isRetry {
            guard details.awaitsFirstTry || PlantedBug.firstAttemptsShareReceipt.isPlanted else {
                context.sharesInvocation = true
                return nil
            }
            details.awaitsFirstTry = PlantedBug.retryAbsorbsAllFirstAttempts.isPlanted
            row.receipt.details = details
            try store(row.receipt, under: row.key)
        }
        return try answer(from: row, to: name)
    }

    /// Returns whether a name without a token has any receipt, and leaves that as it is.
    func contains(_ name: RequestName) throws(GroupFailure) -> Bool {
        try find(name.digest) != nil && !PlantedBug.seriesIgnoresReceipts.isPlanted
    }

    func add(_ results: [ActionResult], of name: RequestName?) throws(GroupFailure) {
        if let name { try add(results, wasApplied: true, of: name, under: name.digest) }
    }

    /// Keeps the rejection of a retry, so that a delayed first try is not applied after it. Also keeps that of a first
    /// try which shares its invocation, so that its retry does not get the success of the other request.
    func add(rejection results: [ActionResult], of name: RequestName?) throws(GroupFailure) {
        guard let name, let invocation = name.invocation, name.isRetry || context.sharesInvocation,
            !PlantedBug.rejectionLeavesNoReceipt.isPlanted
        else { return }
        context.addsData = true
        try add(Receipt.results(ofRejection: results), wasApplied: false, of: name, under: invocation)
    }

    func dropExpired() throws(GroupFailure) {
        guard let now = context.time.latest,
            try context.rows.count(in: RowKeys.all(.receipt)) + context.rows.count(in: RowKeys.all(.tally)) > 0
        else { return }
        if hasExpired(context.state.generationTime) {
            for tag in [RowKeys.Tag.receipt, .reply, .tally] {
                try context.rows.remove(RowKeys.all(tag).before(RowKeys.key(tag, generation)))
            }
            try context.changeState { ($0.generation, $0.generationTime) = ($0.generation &+ 1, now) }
        } else if context.state.generationTime > now + context.limits.receiptAge {
            // The clock has gone back.
            try context.changeState { $0.generationTime = now }
        }
    }

    private func find(_ digest: ByteBuffer) throws(GroupFailure) -> Row? {
        for generation in context.generations {
            let key = RowKeys.key(.receipt, generation, rest: digest)
            guard let receipt: Receipt = try context.value(for: key) else { continue }
            return hasExpired(receipt.time) ? nil : (key, receipt)
        }
        return nil
    }

    /// Returns a receipt with its results, if they are still kept, and in a form that the coordinator reads.
    private func answer(from row: Row, to name: RequestName) throws(GroupFailure) -> Receipt {
        var receipt = row.receipt
        if let details = receipt.details, let offset = details.offset {
            receipt.results = try replies.results(at: offset, in: details.space, of: row.key) ?? []
        }
        if name.scope == nil { receipt.details = nil }
        return receipt
    }

    private func add(_ results: [ActionResult], wasApplied: Bool, of name: RequestName, under digest: ByteBuffer)
        throws(GroupFailure)
    {
        let key = RowKeys.key(.receipt, generation, rest: digest)
        // Without a time that the node can vouch for, it lasts as long as its generation.
        var receipt = Receipt(time: context.time.latest ?? .max, content: name.content, results: results)
        if let scope = name.scope {
            let hasItem = scope != .catalogue && results.contains(where: \.hasItem)
            let offset = hasItem ? try replies.keepIfLarge(results, in: scope.space, of: key) : nil
            if let offset {
                if PlantedBug.fullBudgetForgetsWrite.isPlanted, offset > context.limits.keptReplyBytes { return }
                receipt.results = []
            }
            receipt.details = Receipt.Details(
                space: scope.space, wasApplied: wasApplied, awaitsFirstTry: name.isRetry, offset: offset)
        }
        try store(receipt, under: key)
        context.reportsCollision = context.sharesInvocation
    }

    private func store(_ receipt: Receipt?, under key: ByteBuffer) throws(GroupFailure) {
        let value = receipt?.packed
        let earlier = if let value { try context.rows.set(key, to: value) } else { try context.rows.remove(key) }
        if let earlier, let space = try Receipt(stored: earlier).details?.space {
            try ReceiptTally(space: space, context: context).subtract((key, earlier))
        }
        if let value, let space = receipt?.details?.space {
            try ReceiptTally(space: space, context: context).add((key, value))
        }
    }

    private func hasExpired(_ time: UInt64) -> Bool {
        context.certainTime > time && context.certainTime - time > context.limits.receiptAge
    }
}
