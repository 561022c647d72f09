import ClusterBackup
import ClusterClient
import CommandSupport
import Coordinator
import StateMachines

/// Writes the keys of an import: different keys at the same time, and the lines of one key in their order.
package struct ImportRun {
    /// What has happened to a line.
    private enum Event: Sendable {
        case done(ImportedKey.Outcome)
        /// The cluster would reject this line again, but it may take the others.
        case rejected(line: Int, CommandFailure)
    }

    /// Applies puts of one key that exceed the limits of writes. The text completes the error message “cannot …”.
    package typealias Merge = @Sendable ([PutRequest], _ purpose: String) async throws(CommandFailure) -> Void

    private let bulk: BulkClient
    private let merge: Merge
    private let replaces: Bool
    private let options: RequestOptions
    package private(set) var report = ImportReport()

    package init(bulk: BulkClient, replaces: Bool, options: RequestOptions, merge: @escaping Merge) {
        self.bulk = bulk
        self.merge = merge
        self.replaces = replaces
        self.options = options
    }

    /// Writes all keys of an export, and shows the progress. `skip` is the number of lines that the reader skips.
    package mutating func write(from reader: inout ExportReader, skipping skip: Int, on console: Console)
        async throws(CommandFailure)
    {
        let file = reader.file
        var progress: BulkProgress?
        defer { progress?.clear() }
        while true {
            let doneLines = max(skip, reader.lineCount)
            let advice = doneLines > 0 ? "Continue the import with --skip \(doneLines)." : "You can repeat the import."
            console.ifInterrupted(say: advice)
            guard let keys = try reader.nextKeys() else { return }
            try await write(keys, advice: advice)
            // The estimate begins after the first keys, because skipped lines take hardly any time.
            progress = progress ?? BulkProgress(on: console, from: file.readPart ?? 0)
            progress?.show("\(reader.lineCount) lines imported", part: file.readPart)
        }
    }

    /// Writes a portion of keys. `advice` says how to continue after a failure that is not that of one line.
    mutating func write(_ keys: [ImportedKey], advice: String) async throws(CommandFailure) {
        var rejections: [(line: Int, failure: CommandFailure)] = []
        do throws(CommandFailure) {
            // The clock of this machine may be wrong, and would then drop values that are still alive.
            let mayExpire = keys.contains { $0.values.contains { $0.expiresMilliseconds != nil } }
            var time: UInt64 = 0
            if mayExpire { time = try await bulk.describeCluster().time }
            let lists = Dictionary(grouping: keys, by: \.key).values.sorted { $0[0].line < $1[0].line }
            try await bulk.forEach(lists) { [self, time] (lines) async throws(CommandFailure) -> [Event] in
                var events: [Event] = []
                for line in lines { events.append(try await write(line, at: time)) }
                return events
            } collect: { (events) throws(CommandFailure) in
                for event in events {
                    switch event {
                    case .done(let outcome): report.count(outcome)
                    case .rejected(let line, let failure): rejections.append((line, failure))
                    }
                }
            }
        } catch {
            throw error.adding(advice)
        }
        if let first = rejections.min(by: { $0.line < $1.line }) { throw first.failure }
    }

    private func write(_ key: ImportedKey, at time: UInt64) async throws(CommandFailure) -> Event {
        let purpose = "write \(Key(bytes: key.key).quoted) of line \(key.line)"
        if key.exceedsLimitsOfWrites {
            let (puts, outcome) = try await bulk.attempt(to: purpose) { (client) async throws(ClientFailure) in
                try await key.plan(for: client, replacing: replaces, options: options, at: time)
            }
            do throws(CommandFailure) {
                if !puts.isEmpty { try await merge(puts, purpose) }
                return .done(outcome)
            } catch {
                let cause: String = "\(error.text) The line has more values than a client may write to one key."
                return .rejected(line: key.line, ExportReader.failure(ofLine: key.line, cause, status: error.status))
            }
        }
        return try await bulk.attempt(to: purpose) { (client) async throws(ClientFailure) -> Event in
            do throws(ClientFailure) {
                return .done(try await key.write(to: client, replacing: replaces, options: options, at: time))
            } catch {
                switch error {
                case .tooLarge, .invalid, .failed(.tooLarge), .failed(.invalid), .failed(.tooManySiblings),
                    .failed(.denied), .failed(.timeIsDisputed), .failed(.valueIsStructured):
                    let cause = "cannot \(purpose): \(error). \(error.advice)"
                    return .rejected(
                        line: key.line, ExportReader.failure(ofLine: key.line, cause, status: error.status))
                default: throw error
                }
            }
        }
    }
}

/// The numbers of keys by what an import did with them. A key counts once for each of its lines.
package struct ImportReport: Encodable {
    package var imported = 0
    /// Those of the imported keys that had other values.
    package var withSiblings = 0
    package var unchanged = 0
    package var expired = 0
    var withoutValue = 0
    /// The fields that mean nothing to an import, with the number of lines that have each. Absent if there are none.
    package var ignoredFields: [String: Int]?

    package init(imported: Int = 0, withSiblings: Int = 0, unchanged: Int = 0, expired: Int = 0) {
        (self.imported, self.withSiblings, self.unchanged, self.expired) = (imported, withSiblings, unchanged, expired)
    }

    mutating func count(_ outcome: ImportedKey.Outcome) {
        switch outcome {
        case .written(let hasOtherValues):
            imported += 1
            withSiblings += hasOtherValues ? 1 : 0
        case .unchanged: unchanged += 1
        case .expired: expired += 1
        case .empty: withoutValue += 1
        }
    }

    package var text: String {
        let notes = [
            (withSiblings, "of them beside other values, as siblings"), (unchanged, "already there"),
            (expired, "expired"), (withoutValue, "without a value"),
        ]
        let details = notes.filter { $0.0 > 0 }.map { "; \(Quantity.count(UInt64($0.0))) \($0.1)" }
        return "imported \(Quantity.keys(imported))\(details.joined())\n"
    }
}
