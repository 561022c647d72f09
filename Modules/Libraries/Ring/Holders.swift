/// The holders of each partition by member index, in ascending order: the inverse of the members' holdings.
struct Holders {
    /// For each partition, the index of its first holder in `members`; then the end of the last ones.
    private var starts: [Int]
    private var members: [MemberIndex]

    /// Creates the table in O(partitions + holdings). Holdings for another number of partitions are ignored.
    init(_ records: [Member], partitions: Int) {
        starts = [Int](repeating: 0, count: partitions + 1)
        for record in records where record.holdings.capacity == partitions {
            for partition in record.holdings {
                starts[Int(partition.index) + 1] += 1
            }
        }
        for partition in 0..<partitions {
            starts[partition + 1] += starts[partition]
        }
        members = [MemberIndex](repeating: 0, count: starts[partitions])
        var next = starts
        for (index, record) in records.enumerated() where record.holdings.capacity == partitions {
            for partition in record.holdings {
                members[next[Int(partition.index)]] = MemberIndex(index)
                next[Int(partition.index)] += 1
            }
        }
    }

    subscript(partition: Int) -> ArraySlice<MemberIndex> {
        members[starts[partition]..<starts[partition + 1]]
    }
}
