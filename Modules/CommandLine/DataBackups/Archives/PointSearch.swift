import ClusterArchive
import CommandSupport
import Standby
import StateMachines

/// Finds the one point from which a restore takes everything.
struct PointSearch {
    struct Found {
        let manifest: PointManifest
        let parts: [ArchivedPart]
        let report: PointReport
        /// Whether tables keep their time to live. For an earlier time they do not, since it may have been the mistake.
        let keepsExpiry: Bool
    }

    let archive: OpenArchive
    /// The cluster's time, in milliseconds since 1970.
    let now: UInt64

    /// Returns the newest point that has all of some scopes, and is not after a time.
    func point(for scopes: [PointScope], at wanted: PastTime?) async throws -> Found {
        var chosen = try await choose(for: scopes, at: knownTime(for: wanted))
        let shortfalls = chosen.compactMap(\.shortfall)
        while chosen.contains(where: { $0.manifest.point != chosen[0].manifest.point }) {
            chosen = try await choose(for: scopes, at: chosen.map(\.manifest.point.time).min())
        }
        let index = try await archive.index()
        if let refusal = chosen[0].refusal(of: wanted?.milliseconds(at: now), in: index) { throw refusal }
        let manifest = chosen[0].manifest
        var reason: PointReport.Reason?
        if !shortfalls.isEmpty || wanted == nil && manifest.isOverdue(after: chosen[0].heldUntil, at: now) {
            reason = shortfalls.allSatisfy { $0 == .outage } ? .outage : .partialPoints
        }
        let report = PointReport(
            manifest.point, of: archive.label, heldUntil: chosen[0].heldUntil, olderBecause: reason)
        let ids = Set(chosen.flatMap(\.parts).map(\.id))
        return Found(
            manifest: manifest, parts: manifest.parts.filter { ids.contains($0.id) }, report: report,
            keepsExpiry: wanted == nil)
    }

    /// Returns the point with which a whole restore goes on. Throws if a time is given that has another.
    func point(of claim: RestoreClaim, at wanted: PastTime?) async throws -> Found {
        if let wanted {
            let found = try await point(for: [.everything], at: wanted)
            try claim.check(found.manifest.point)
            return found
        }
        let chosen: ChosenPoint
        do {
            chosen = try await choose(for: [.everything], at: claim.time)[0]
        } catch let failure as ArchiveFailure where failure.kind == .outsideWindow {
            throw CommandFailure(.no, "\(claim.sentence), which has left the archive's window. Use a new cluster.")
        }
        let report = PointReport(
            chosen.manifest.point, of: archive.label, heldUntil: chosen.heldUntil, olderBecause: .earlierRestore)
        return Found(manifest: chosen.manifest, parts: chosen.parts, report: report, keepsExpiry: claim.keepsExpiry)
    }

    func point(ofBackup name: String, of table: String) async throws -> Found {
        let backups: [NamedBackup] = try await archive.index().note?.backups ?? []
        let named = backups.filter { $0.tableName == table && ($0.name == name || $0.printedID == name) }
        guard let backup = named.first, named.count == 1 else {
            throw CommandFailure(
                named.isEmpty ? .no : .usage,
                "\(named.count) backups of the table \(table) have the name or ID “\(name)”. See toystore archive.")
        }
        let manifest: PointManifest = try await archive.run { $0.manifest(of: backup.point, then: $1) }
        guard let part = manifest[.table(backup.tableID)] else {
            throw ArchiveFailure(.damaged, "the point of the backup lacks its table")
        }
        let report = PointReport(
            manifest.point, of: archive.label, heldUntil: manifest.point.time, olderBecause: nil,
            namedBackup: backup.printedID)
        return Found(manifest: manifest, parts: [part], report: report, keepsExpiry: false)
    }

    /// The window of a healthy archive ends a little before the present. Its end stands for the times in between.
    private func knownTime(for wanted: PastTime?) async throws -> UInt64? {
        guard let time = wanted?.milliseconds(at: now) else { return nil }
        let index = try await archive.index()
        guard let last = index.points.last, let end = index.end, end < time, time <= now else { return time }
        let manifest: PointManifest = try await archive.run { $0.manifest(of: last.number, then: $1) }
        return manifest.isOverdue(after: end, at: time) ? time : end
    }

    private func choose(for scopes: [PointScope], at time: UInt64?) async throws -> [ChosenPoint] {
        var chosen: [ChosenPoint] = []
        for scope in scopes {
            do {
                let point: ChosenPoint = try await archive.run {
                    ChosenPoint.choose(for: scope, at: time, in: $0, then: $1)
                }
                chosen.append(point)
            } catch let failure as ArchiveFailure where failure.kind == .outsideWindow {
                guard case .table(let name) = scope else { throw failure }
                guard let last = try? await lastTime(of: name, before: time) else {
                    throw (try? await unknown(name, at: time)) ?? failure
                }
                let text = Quantity.time(last)
                throw CommandFailure(
                    .no, "the table \(name) was deleted after \(text). To restore it, give --at \(text)")
            }
        }
        return chosen
    }

    /// Returns the failure that names the tables at a time, unless one of them has the name.
    private func unknown(_ name: String, at time: UInt64?) async throws -> (any Error)? {
        let index = try await archive.index()
        guard let point = index.points.last(where: { $0.time <= time ?? .max }) else { return nil }
        let manifest: PointManifest = try await archive.run { $0.manifest(of: point.number, then: $1) }
        let names: [String] = manifest.parts.map(\.name).filter { !$0.isEmpty }.sorted()
        guard !names.contains(name), !manifest.contents.isCatalogueUnreadable else { return nil }
        let others =
            names.isEmpty
            ? "there were no tables"
            : "there were \(names.prefix(20).joined(separator: ", "))\(names.count > 20 ? " and more" : "")"
        return CommandFailure(
            .no,
            "the table \(name) did not exist at \(Quantity.time(point.time)), when \(others). Correct the name, or choose another time."
        )
    }

    /// Returns the last time at which a table that is gone could be restored. Unless the note has that, it looks back
    /// in growing steps, and then bisects, so it can miss a table whose life was short compared to its age.
    private func lastTime(of name: String, before time: UInt64?) async throws -> UInt64? {
        let table = PointScope.table(named: name)
        let points: [PointName] = try await archive.index().points.filter { $0.time <= time ?? .max }.reversed()
        func part(at distance: Int) async throws -> ArchivedPart? {
            let manifest: PointManifest = try await archive.run { $0.manifest(of: points[distance].number, then: $1) }
            return manifest.parts(in: table).first
        }
        guard !points.isEmpty, try await part(at: 0) == nil else { return nil }
        let noted: DeletedTable? = try await archive.index().note?.deletedTables.first { $0.name == name }
        if let noted, noted.time <= time ?? .max { return noted.time }
        var absent = 0
        var present = points.count
        var last: Int?
        while absent + 1 < present {
            let distance = min(absent + 1 + absent / 4, (absent + present) / 2)
            if let found = try await part(at: distance) {
                present = distance
                last = found.lastRestorablePoint
            } else {
                absent = distance
            }
        }
        return points.first { $0.number == last }?.time
    }
}

extension RestoreClaim {
    fileprivate var sentence: String {
        "a restore into this cluster has begun with the point of \(Quantity.time(time))"
    }

    func check(_ point: PointName) throws(CommandFailure) {
        guard point.time != time else { return }
        throw CommandFailure(
            .usage,
            "\(sentence), and two points must not be mixed. Run the command without --at to complete that restore, "
                + "or use a new cluster.")
    }
}

extension NamedBackup {
    var printedID: String { String(id, radix: 16) }
}
