import ClusterArchive
import StateMachines
import TableEngine
import TableItems

/// What takes a standby from one whole point to a later one.
struct PointPlan {
    let target: PointManifest
    /// The target in the standby's record.
    let point: StandbyPoint
    /// The point that the standby has, or `nil` if it may have anything.
    let origin: PointManifest?

    var pass: Int { point.pass(loadsAll: origin == nil) }

    /// Returns whether a record has begun this plan.
    func isBegun(in record: StandbyRecord) -> Bool { record.pass == pass && record.applying?.describes(target) == true }

    /// The names of the tables that the standby has, if those are known.
    var presentTables: [String]? { origin.map(Self.tables) }

    /// Returns those of some tables that the target lacks.
    func surplus(among names: [String]) -> [String] {
        let wanted = Set(Self.tables(of: target))
        return names.filter { !wanted.contains($0) }
    }

    func isRedefined(_ part: ArchivedPart) -> Bool { origin?[part.id]?.definition != part.definition }

    /// Returns for each part whether its changes suffice. Those that the standby has `lost` are loaded anew.
    func selections(lost: Set<PartID>) throws(ArchiveFailure) -> [PartSelection] {
        var selections: [PartSelection] = []
        for part in target.parts {
            let isLoaded = try needsLoad(part) || lost.contains(part.id)
            selections.append(PartSelection(part.id, changesAfter: isLoaded ? nil : origin?.point.number))
        }
        return selections
    }

    private func needsLoad(_ part: ArchivedPart) throws(ArchiveFailure) -> Bool {
        let old: ArchivedPart? = origin?[part.id]
        if case .table = part.id, isRedefined(part), try part.table().schema != old?.table().schema { return true }
        guard let origin, old != nil else { return true }
        return !part.isUnbroken(after: origin.point.number)
    }

    private static func tables(of manifest: PointManifest) -> [String] {
        manifest.parts.filter { $0.id >= .table(0) }.map(\.name)
    }
}
