import PlantedBugs

/// How many owners of a partition each zone can have. The bounds are as even as the sizes of the zones allow.
///
/// If there are at least as many zones as replicas, a zone has no owner or one. Otherwise no zone has two more owners
/// than another, unless all members of the smaller one are owners.
struct ZoneBounds {
    /// For each zone: the minimum number of owners of a partition.
    let lower: [Int]
    /// For each zone: the maximum number of owners of a partition.
    let upper: [Int]

    /// Computes the bounds of zones with so many members. `replicas` must not exceed their sum.
    init(sizes: [Int], replicas: Int) {
        // The smallest number of owners per zone that suffices for all replicas.
        var height = 0
        while sizes.reduce(0, { $0 + min($1, height) }) < replicas {
            height += 1
        }
        let slack: Int = PlantedBug.sitesGetUnequalShares.isPlanted && height > 2 ? 1 : 0
        lower = sizes.map { min($0, max(0, height - 1)) }
        upper = sizes.map { min($0, height + slack) }
    }
}
