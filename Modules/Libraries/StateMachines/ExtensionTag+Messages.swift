// One list for all messages, so that no number is given twice.
extension ExtensionTag {
    /// In a `MembershipExchange`: the sender's clock and the members' common time, 8 bytes each.
    package static let clocks = ExtensionTag(rawValue: 1)
    /// In a pulled batch: the partitions that are damaged at the sender.
    package static let damagedPartitions = ExtensionTag(rawValue: 2)
    /// In `NodeStatistics`: the number of damaged records, a varint.
    package static let damagedRecords = ExtensionTag(rawValue: 3)
    /// In a failure: the members that did not reply, with their names.
    package static let missingMembers = ExtensionTag(rawValue: 4)
    /// In a failure: the request needs more replicas than there are.
    package static let unattainable = ExtensionTag(rawValue: 5)
    /// In a replica's failure: its copy is damaged. The field is empty.
    package static let damagedCopy = ExtensionTag(rawValue: 6)
    /// In `NodeStatistics`: the number of deleted keys, a varint.
    package static let tombstones = ExtensionTag(rawValue: 7)
    /// In `NodeStatistics`: the rate at which the node received partitions, a varint.
    package static let inboundRate = ExtensionTag(rawValue: 8)
    /// In `NodeStatistics`: how many partitions the node has to receive or hand over, a varint.
    package static let partitionsToMove = ExtensionTag(rawValue: 9)
    /// In `NodeStatistics`: the size of each partition, a varint for each. In a request for them, the field is empty.
    package static let partitionSizes = ExtensionTag(rawValue: 10)
    /// In a pull: the entries that the requesting node has already.
    package static let knownEntries = ExtensionTag(rawValue: 11)
    /// In `NodeStatistics`: the summary of anti-entropy. In a request for it, the field is empty.
    package static let repair = ExtensionTag(rawValue: 12)
    /// In a read, a store or a `MembershipExchange`: the reap generation, a varint.
    package static let generation = ExtensionTag(rawValue: 13)
    /// In `NodeStatistics`: the summary of reaping.
    package static let reaping = ExtensionTag(rawValue: 14)
    /// In `NodeStatistics`: the number of read repairs, a varint.
    package static let readRepairs = ExtensionTag(rawValue: 15)
    /// In `NodeStatistics`: the number of quarantined keys, a varint.
    package static let quarantinedKeys = ExtensionTag(rawValue: 16)
    /// In `NodeStatistics`: the size of the log on disk, a varint.
    package static let diskBytes = ExtensionTag(rawValue: 17)
    /// In `NodeStatistics`: the `LoadSummary`.
    package static let load = ExtensionTag(rawValue: 18)
    /// In the store of a write: it has no context, so the replica is to report what it lacks. The field is empty.
    package static let asksForUnseen = ExtensionTag(rawValue: 19)
    /// In a client's request or a request to a replica: a `TraceCarrier`.
    package static let trace = ExtensionTag(rawValue: 20)
    /// In `NodeStatistics`: the number of partitions that bulk copies have brought, a varint.
    package static let partitionsCopied = ExtensionTag(rawValue: 21)
    /// In `NodeStatistics`: the problems that the node has found at itself.
    package static let problems = ExtensionTag(rawValue: 22)
    /// In the survey of a store: whether it has registers, 1 byte, and the epoch that all shards of its node use.
    package static let registers = ExtensionTag(rawValue: 23)
    /// In a pull: the fingerprint of the owners and holders of its partitions, 8 bytes.
    package static let placement = ExtensionTag(rawValue: 24)
    /// In a `MembershipExchange`, without content: the sender is catching up.
    package static let catchingUp: ExtensionTag = ExtensionTag(rawValue: 25)
    /// In the exchange of an atomic operation, without content: a promise must leave the room for deletes free.
    package static let leavesReserve: ExtensionTag = ExtensionTag(rawValue: 26)
    /// In the answer of a replica that abstains or has failed, without content: its disk is too full.
    package static let lacksRoom: ExtensionTag = ExtensionTag(rawValue: 27)
    /// In a failure that is `invalid` or `storage`: which failure its text stands for, 1 byte.
    package static let failureCode: ExtensionTag = ExtensionTag(rawValue: 28)
    /// In the survey of a store, without content: it has had an object of a group.
    package static let groups: ExtensionTag = ExtensionTag(rawValue: 29)
    /// In a read of a replica: the hash of the reader's own copy, 8 bytes.
    package static let knownHash: ExtensionTag = ExtensionTag(rawValue: 30)
    /// In `NodeStatistics`: the number of keys that the node has expired early, a varint.
    package static let expiredEarly: ExtensionTag = ExtensionTag(rawValue: 31)
    /// In `NodeStatistics`: the recent requests for each database and for the busiest tables.
    package static let usage: ExtensionTag = ExtensionTag(rawValue: 32)
    /// In the reply to a `MembershipExchange`: the sender's `Vitals`.
    package static let vitals: ExtensionTag = ExtensionTag(rawValue: 33)
    /// In the request of a `MembershipExchange`: a `SickNote`.
    package static let sickNote: ExtensionTag = ExtensionTag(rawValue: 34)
    /// In `NodeStatistics`: the room for new values on the disk, a varint.
    package static let freeBytes: ExtensionTag = ExtensionTag(rawValue: 35)
    /// In `NodeStatistics`: the settings that all members should share.
    package static let sharedSettings: ExtensionTag = ExtensionTag(rawValue: 36)
    /// In the reply to a `MembershipExchange`: the sender's `--evict-after`.
    package static let evictAfter: ExtensionTag = ExtensionTag(rawValue: 37)
    /// In the answer of a replica that is busy, without content: the write has not seen all of its copy.
    package static let unseen: ExtensionTag = ExtensionTag(rawValue: 38)
    /// In the answer of a replica that abstains, without content: its store has lost records of unknown keys.
    package static let lacksRecords: ExtensionTag = ExtensionTag(rawValue: 39)
    /// In `NodeStatistics`: a `ZoneBacklog` for each zone for which writes wait.
    package static let backlogs: ExtensionTag = ExtensionTag(rawValue: 40)
    /// In `NodeStatistics`: 1 byte, which is 1 if the node reads or writes with local quorums by default.
    package static let usesLocalQuorums: ExtensionTag = ExtensionTag(rawValue: 41)
    /// In a forwarded atomic operation: the ID of the node whose site has to take part, 16 bytes.
    package static let origin: ExtensionTag = ExtensionTag(rawValue: 47)
    /// In a `RoutingTable`: the zone of each member.
    package static let zones: ExtensionTag = ExtensionTag(rawValue: 48)
    /// In a `RangeScan`: the hashes of the copies that the asker has, 8 bytes each.
    package static let knownCopies: ExtensionTag = ExtensionTag(rawValue: 49)
}
