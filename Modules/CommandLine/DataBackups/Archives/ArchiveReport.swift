import ClusterArchive
import CommandSupport
import ProcessOutput
import Ring
import StateMachines

/// What an archive has, as text or as JSON.
package struct ArchiveReport: Encodable {
    struct Window: Encodable {
        let from: String
        let to: String

        init(_ times: ClosedRange<UInt64>) {
            from = Quantity.time(times.lowerBound)
            to = Quantity.time(times.upperBound)
        }
    }

    struct LastPoint: Encodable {
        let number: Int
        let time: String
        let whole: Bool
        /// The last time at which the cluster is known to have had this state, and the time since by this host's clock.
        let heldUntil: String
        let ageSeconds: Double
    }

    /// A part of the last point.
    package struct Part: Encodable {
        enum State: String, Encodable {
            case restorable, copying, unreadable
            /// A verification has found that the last point has lost the part, or that only earlier points have.
            case lost, damaged
        }

        let name: String
        var table: String?
        var database: Int?
        var state: State
        let window: Window?
        /// The rows of its last full copy, and their size in the archive.
        let baseRows: Int?
        let baseBytes: Int?
        /// The same for the writes and deletes since.
        let changes: Int?
        let changeBytes: Int?

        package static func all(of manifest: PointManifest, in index: PointIndex, losses: [ArchiveVerdict.Loss])
            -> [Part]
        {
            let sorted = manifest.parts.sorted { ($0.name, $0.id) < ($1.name, $1.id) }
            return sorted.map { archived -> Part in
                var part = Part(archived, in: index)
                let last: Int? = losses.last { $0.parts?.contains(archived.title) ?? true }?.points.upperBound
                if let last, let first = archived.firstRestorablePoint, first <= last, archived.isRestorable {
                    part.state = last == manifest.point.number ? .lost : .damaged
                }
                return part
            }
        }

        private init(_ part: ArchivedPart, in index: PointIndex) {
            switch part.id {
            case .tokens: name = "tokens"
            case .keys: name = "plain keys"
            case .database(let number):
                name = "atomic database \(number)"
                database = number
            case .table:
                name = "table \(part.name)"
                table = part.name
            }
            state = part.isRestorable ? .restorable : part.isReadable ? .copying : .unreadable
            window = index.window(of: part).map(Window.init)
            baseRows = part.base?.rowCount
            baseBytes = part.base?.storedBytes
            changes = part.base?.changeCount
            changeBytes = part.base?.changeBytes
        }
    }

    struct Named: Encodable {
        let id: String
        let name: String
        let table: String
        let time: String
    }

    struct Deleted: Encodable {
        let table: String
        /// The last time at which it can be restored.
        let time: String
    }

    let cluster: String
    let encrypted: Bool
    let bytes: Int
    /// The times at which everything can be restored, but for the gaps. Absent until a point is whole.
    let window: Window?
    let gaps: [Window]
    /// The points in it that the cluster has found to lack files.
    let lost: [Window]
    let points: Int
    let partialPoints: Int
    let lastPoint: LastPoint?
    /// The sites whose local writes the last point may lack. Absent if there are none.
    package var lackedSites: [String]?
    package var parts: [Part] = []
    let namedBackups: [Named]
    /// The tables that were deleted or replaced.
    let deletedTables: [Deleted]
    /// Only present after `--verify`, or if the listing lacks a file.
    package var verification: VerdictReport?

    package init(_ label: ArchiveLabel, _ index: PointIndex, bytes: Int, now: UInt64) {
        cluster = label.clusterName
        encrypted = label.isEncrypted
        self.bytes = bytes
        window = index.window.map(Window.init)
        gaps = (index.note?.gaps ?? []).map { Window($0.start...$0.end) }
        lost = (index.note?.losses ?? []).map { Window($0.first...$0.last) }
        deletedTables = (index.note?.deletedTables ?? []).map {
            Deleted(table: $0.name, time: Quantity.time($0.time))
        }
        points = index.points.count
        partialPoints = index.points.count { !$0.isWhole }
        lastPoint = index.points.last.map { point in
            let end = index.heldUntil(point)
            return LastPoint(
                number: point.number, time: Quantity.time(point.time), whole: point.isWhole,
                heldUntil: Quantity.time(end), ageSeconds: Double(now - min(end, now)) / 1000)
        }
        namedBackups = (index.note?.backups ?? []).map {
            Named(id: $0.printedID, name: $0.name, table: $0.tableName, time: Quantity.time($0.time))
        }
    }

    /// The failure of the command, if the verification has found a flaw.
    package var failure: CommandFailure? {
        guard let verification, !verification.sound else { return nil }
        let isLastLost = verification.losses.contains { $0.lastPoint == lastPoint?.number }
        return CommandFailure(
            .no,
            isLastLost
                ? "the archive is damaged. Run toystore repair --archive, so that new points need none of these files."
                : "the archive is damaged, but not its last point. If later ones are, run toystore repair --archive.")
    }

    package func text(for screen: Screen) -> String {
        var sections = [summary]
        if !parts.isEmpty { sections.append(contents.text(for: screen)) }
        if !deletedTables.isEmpty {
            var table = Table(columns: [.left, .left])
            table.add(header: ["DELETED OR REPLACED TABLE", "RESTORE IT WITH"])
            for deleted in deletedTables { table.add([deleted.table, "--at \(deleted.time)"]) }
            sections.append(table.text(for: screen))
        }
        if !namedBackups.isEmpty {
            var table = Table(columns: [.left, .left, .left, .left])
            table.add(header: ["NAMED BACKUP", "TABLE", "TIME", "ID"])
            for backup in namedBackups { table.add([backup.name, backup.table, backup.time, backup.id]) }
            sections.append(table.text(for: screen))
        }
        if let verification { sections.append(verification.text) }
        return sections.joined(separator: "\n")
    }

    private var summary: String {
        var lines: [String] = [
            "archive of cluster \(cluster), \(encrypted ? "encrypted" : "not encrypted")",
            "window: " + (window.map { "\($0.from) to \($0.to)" } ?? "none, until the first copy is complete"),
        ]
        lines += gaps.map { "gap: \($0.from) to \($0.to)" }
        lines += lost.map { "lost: \($0.from) to \($0.to)" }
        if let last = lastPoint {
            let held = last.heldUntil == last.time ? "" : "still current "
            lines.append("last point: \(last.time), \(held)\(Quantity.seconds(last.ageSeconds)) ago")
        }
        if let lackedSites { lines.append(Wording.lack(of: lackedSites, in: "the last point")) }
        let partial = partialPoints == 0 ? "" : ", \(partialPoints) of them partial"
        lines.append("size: \(Quantity.bytes(UInt64(bytes))) for \(Wording.count(points, "point"))\(partial)")
        return lines.map { $0 + "\n" }.joined()
    }

    private var contents: Table {
        func isFolded(_ part: Part) -> Bool {
            part.database != nil && part.baseRows == 0 && part.changes == 0 && part.state == .restorable
        }
        func cell(_ count: Int?) -> String { count.map { Quantity.count(UInt64($0)) } ?? "-" }
        var table = Table(columns: [.left, .left, .left, .right, .right, .right])
        table.add(header: ["PART", "STATE", "FROM", "SIZE", "BASE ROWS", "CHANGES"])
        for part in parts where !isFolded(part) {
            let bytes: Int? = part.baseBytes.map { $0 + (part.changeBytes ?? 0) }
            let size: String = bytes.map { Quantity.bytes(UInt64($0)) } ?? "-"
            let from: String = part.window?.from ?? "-"
            table.add([part.name, part.state.rawValue, from, size, cell(part.baseRows), cell(part.changes)])
        }
        let empty = parts.count(where: isFolded)
        if empty > 0 { table.add([Wording.count(empty, "empty database"), "restorable", "", "0 B", "0", "0"]) }
        return table
    }
}

/// What the verification of an archive has found.
package struct VerdictReport: Encodable {
    /// Consecutive points that cannot be restored in full. A time is absent if its manifest is.
    struct Loss: Encodable {
        let firstPoint: Int
        let lastPoint: Int
        let from: String?
        let to: String?
        /// The time of the last point before them that can be restored whole.
        let lastSound: String?
        /// Absent if all parts are lost.
        let parts: [String]?
    }

    let sound: Bool
    let flaws: [String]
    let losses: [Loss]
    let lostBackups: [String]

    package init(_ verdict: ArchiveVerdict, _ index: PointIndex) {
        func time(of number: Int) -> String? {
            index.points.first { $0.number == number }.map { Quantity.time($0.time) }
        }
        let reasons: [ArchiveFailure] = verdict.flaws + verdict.losses.map(\.reason) + verdict.lostBackups.map(\.reason)
        sound = verdict.isSound
        flaws = Set(reasons.map(\.description)).sorted()
        let spans: [LostSpan] = index.spans(of: verdict.losses) + (index.note?.losses ?? [])
        losses = verdict.losses.map { loss in
            let start: UInt64 = index.spans(of: [loss]).first?.first ?? 0
            return Loss(
                firstPoint: loss.points.lowerBound, lastPoint: loss.points.upperBound,
                from: time(of: loss.points.lowerBound),
                to: time(of: loss.points.upperBound),
                lastSound: index.lastSoundPoint(before: start, despite: spans).map { Quantity.time($0.time) },
                parts: loss.parts)
        }
        lostBackups = verdict.lostBackups.map(\.backup.name)
    }

    var text: String {
        guard !sound else { return "all files were read, and each point has all that it needs\n" }
        var lines = flaws
        for loss in losses {
            let from = loss.from ?? "point \(loss.firstPoint)"
            let to = loss.to ?? "point \(loss.lastPoint)"
            lines.append("lost from \(from) to \(to): \(loss.parts?.joined(separator: ", ") ?? "everything")")
        }
        if let time = losses.last?.lastSound { lines.append("the last whole point before that: --at \(time)") }
        lines += lostBackups.map { "lost: the named backup \($0)" }
        return lines.map { $0 + "\n" }.joined()
    }
}
