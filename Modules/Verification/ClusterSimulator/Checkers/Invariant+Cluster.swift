import Histories

/// The rules whose checks look into the nodes.
extension Invariant {
    package static let ofClusters: [Invariant] =
        [
            .ownersAlike, .ownersAreTold, .enoughCopies, .holdersMeet, .newHoldersHaveAll, .answeredInTime,
            .membershipConverges, .deadAreUnreachable, .membershipGrows, .operatorsDecide, .incarnationsGrow,
            .hintsAreConfirmed, .samePlacement, .zonesDistinct, .comesToRest, .goodput, .roomIsReclaimed, .starts,
            .answeredWritesAreOver, .plansAreKept, .departuresAreSafe, .formerMembersStayGone, .seatsAreInherited,
            .evictionsAreSafe, .digestsAreRight, .repairConverges, .gaugeIsExact, .reapedStaysGone,
            .onlyTombstonesAreReaped, .tombstonesAreReaped, .quarantineHasACause, .quarantineKeepsValues,
            .listingsAreComplete, .handoversAreComplete, .damageIsNotAbsence, .intactIsServed, .damageHealsOrIsNamed,
            .backupsKeepWrites, .restoresReviveNothing, .votesAreUnique, .ballotsOutliveReaping, .accessIsOnAMajority,
            .tokensAreKept, .revocationsHold, .plaintextStaysOff, .nobodyIsLockedOut, .ledgersComeToRest,
            .goodputHolds, .politeClientsAreServed, .tokensShareEqually, .overloadEnds, .stopsFailNoWrite,
            .feedsAreComplete, .feedsResume, .sickMembersArePassedOver, .requestsTakeShortestWays,
            .onlyOperatorsGiveUpData, .waitCoversMissedWrites, .atomicKeysNeedMajority,
        ] + ofSites + ofGroups + ofTables + ofStreams + ofArchives + ofCaches

    static let ofGroups: [Invariant] = [
        .groupsAreLinearizable, .programsRunOnce, .headsHaveTheirPages, .groupsLeaveNothing, .waitersAreServed,
        .delaysAreOutlasted, .absenceCostsNoSpace, .wholeStateIsKept, .pinsKnowTheChanges, .pinsYieldToClients,
        .restartsCostWhatChanged,
    ]
    static let ofTables: [Invariant] = [
        .tablesAreSerializable, .repetitionsCountOnce, .firstTriesCount, .indexesEqualTables, .tablesLeaveNothing,
        .tablesAreRestoredWhole, .firstTableFixesShards, .triggersMissNothing,
        .jobsAreTakenOnce, .watchesHold, .keysExpireOnTime, .followersApplyOnce,
        .troubleIsReported, .lossIsNotAbsence, .lossHasAWayOut, .fullStoresDrain, .reserveIsKept,
        .standbysHaveOnePoint, .expiryAwaitsPromotion, .standbysTakeOver, .rolesReachAll,
    ]
    static let ofStreams: [Invariant] = [
        .streamsReplayTables, .changesAreRecordedOnce, .streamsHaveOneOrder, .gapsAreTold, .streamsLast,
        .streamsAreBounded, .streamsLeaveNothing,
    ]
    static let ofArchives: [Invariant] = [
        .pointsAreOfOneInstant, .pointsHaveTheKeys, .archivesVerify, .windowIsKept, .archiveStatusIsTrue,
        .gapsAreTrue, .pointsAreOfWholeClusters, .healthIsTrue, .waitsCoverWrites, .archivesCatchUp,
        .archivesLeaveNothing,
    ]
    static let ofCaches: [Invariant] = [.onlyCachedValuesGo, .cachesMakeRoom, .cachesKeepWhatFits]

    /// All rules that the simulator checks.
    package static let all = ofHistories + ofClusters

    package static let ownersAlike = Invariant(
        "ownersAlike", "in the end all owners have identical copies of a partition, and no other node has any")
    package static let ownersAreTold = Invariant(
        "ownersAreTold",
        "in a cluster at rest every owner has each write whose coordinator is still running, without read repair")
    /// It asks for no more copies than the members to which an operator has shrunk the cluster.
    package static let enoughCopies = Invariant(
        "enoughCopies", "at every moment an acknowledged write is on W disks, less those that were lost")
    package static let holdersMeet = Invariant(
        "holdersMeet", "any R holders of a partition include one that knows each acknowledged strict write")
    package static let newHoldersHaveAll = Invariant(
        "newHoldersHaveAll",
        "a node that becomes a holder of a partition has every strict write acknowledged before it became one")
    /// It leaves out a host that is down or cannot commit, and an owner that has not been one in its own ring all the
    /// time.
    package static let handoversAreComplete = Invariant(
        "handoversAreComplete",
        "a former owner stops holding a partition only after every owner has the acknowledged writes that it had")
    /// It leaves out quarantined values, if damage has hit the records of a store's last two generations.
    package static let damageIsNotAbsence = Invariant(
        "damageIsNotAbsence",
        "however many disks are damaged, an acknowledged value is not read as absent before an operator gives it up")
    /// It leaves out quarantined values, if damage has hit the records of a store's last two generations. It also
    /// leaves out reaped deletes if three disks are damaged or lost, and a record that was given up as unreadable if
    /// another disk has an older one.
    package static let intactIsServed = Invariant(
        "intactIsServed", "in the end each write or delete is served that some disk had intact, or could read later")
    package static let damageHealsOrIsNamed = Invariant(
        "damageHealsOrIsNamed",
        "reads, reaping and departures go on after damage, or a member names a way out, and that works")
    package static let answeredInTime = Invariant(
        "answeredInTime", "a running node answers each request by its deadline")
    static let atomicKeysNeedMajority: Invariant = Invariant(
        "atomicKeysNeedMajority", "a plain write needs a majority if an owner that takes part knows of an atomic write")
    package static let stopsFailNoWrite: Invariant = Invariant(
        "stopsFailNoWrite", "the orderly stop of a node fails no write of the other nodes' clients")
    package static let membershipConverges = Invariant(
        "membershipConverges", "in the end every member sees every other")
    package static let deadAreUnreachable = Invariant(
        "deadAreUnreachable", "ten seconds after a process has ended, every node reports its member as unreachable")
    package static let membershipGrows = Invariant(
        "membershipGrows", "what a running node knows about the members only grows")
    package static let operatorsDecide = Invariant(
        "operatorsDecide",
        "a member that waits owns nothing until an operator admits it, and one that was told to leave does not stay "
            + "unless an operator cancels that")
    package static let plansAreKept = Invariant(
        "plansAreKept",
        "a plan that a node confirms is on its disk, was made for its members, and has only accepted risks")
    /// The holders are not checked after a disk has lost data.
    package static let departuresAreSafe = Invariant(
        "departuresAreSafe",
        "no member leaves unnoticed; unless an operator accepts it, N remain, and every partition has a holder")
    package static let formerMembersStayGone = Invariant(
        "formerMembersStayGone", "a member that has left or was removed never owns partitions again")
    package static let seatsAreInherited = Invariant(
        "seatsAreInherited",
        "a replacement keeps the seat of the member that it replaces, and no two members have the same")
    package static let evictionsAreSafe = Invariant(
        "evictionsAreSafe",
        "a member is evicted only by a majority that has missed it for the whole time, and has its writes")
    package static let onlyOperatorsGiveUpData: Invariant = Invariant(
        "onlyOperatorsGiveUpData",
        "while the disks of a write's quorum exist, and no operator has given them up, the write is not lost")
    package static let waitCoversMissedWrites: Invariant = Invariant(
        "waitCoversMissedWrites",
        "a wait for a returned member ends under load, and every owner then has the earlier writes")
    package static let digestsAreRight = Invariant(
        "digestsAreRight", "the digest that an index keeps for a partition is that of its entries")
    /// Not checked in runs without anti-entropy.
    package static let repairConverges = Invariant(
        "repairConverges",
        "in a cluster at rest, anti-entropy gives all owners the merge of their copies, without any read")
    /// Not checked in runs without anti-entropy. Under load, it needs
    /// comparisons that settle for 128 ms, and stores that neither reject writes nor have lost data.
    package static let gaugeIsExact = Invariant(
        "gaugeIsExact",
        "each owner counts exactly the keys that differ in a cluster at rest, and the cluster within 1 % under load")
    /// It leaves out reads with R=1 at a restored or damaged node, and reads at a former member.
    package static let reapedStaysGone = Invariant(
        "reapedStaysGone", "no member in service stores or shows a value that a reaped tombstone has covered")
    package static let onlyTombstonesAreReaped = Invariant(
        "onlyTombstonesAreReaped", "a key is reaped only if all of its values were deleted or have expired")
    package static let tombstonesAreReaped = Invariant(
        "tombstonesAreReaped", "in a cluster at rest, all tombstones are reaped")
    /// It leaves out members that join in a run with a lost disk. No other rule asks for the writes in copies that were
    /// given up.
    package static let quarantineHasACause = Invariant(
        "quarantineHasACause", "a store gives up copies only if its disk has failed, or its node was not a member")
    /// Not checked while another host is down.
    package static let quarantineKeepsValues = Invariant(
        "quarantineKeepsValues", "a value that a store gives up is in its quarantine, unless another store knows it")
    /// A strict write counts if R + W > N. A sloppy one counts if fewer than W members are missing from the page, and
    /// the owners have not changed.
    package static let listingsAreComplete = Invariant(
        "listingsAreComplete",
        "a page has each key whose write was acknowledged before it and not deleted, and none whose delete was")
    /// The consumer's knowledge is not checked after a disk has lost data. Its final map is not checked after two have,
    /// or while a store is incomplete.
    package static let feedsAreComplete: Invariant = Invariant(
        "feedsAreComplete",
        "a consumer that has caught up knows each acknowledged write, and its map ends equal to the cluster's")
    /// Not checked after a disk has lost data, if the owners change, or if the cursor has a possible gap.
    package static let feedsResume: Invariant = Invariant(
        "feedsResume", "neither a pause within the history nor members that are down make a consumer list again")
    package static let incarnationsGrow = Invariant(
        "incarnationsGrow",
        "no node has seen a higher incarnation of a member than the member itself, and a member's incarnation never "
            + "falls"
    )
    package static let hintsAreConfirmed = Invariant(
        "hintsAreConfirmed", "a hint is dropped only after its owner has the write")
    package static let samePlacement = Invariant("samePlacement", "equal memberships give equal placements")
    package static let zonesDistinct = Invariant(
        "zonesDistinct", "the owners of a partition are in different zones, if there are enough zones")
    /// If a damaged node holds a partition that has too few holders, an operator may have to use `--accept-loss` first.
    package static let comesToRest = Invariant("comesToRest", "in the end no hints, strays or work are left")
    /// Failed conditions and too many siblings do not count, nor do reads with R=all that meet a damaged copy. At rest,
    /// these reads succeed too, unless the key is lost. It takes 20 requests in ten seconds to check this rule.
    package static let goodput = Invariant(
        "goodput", "ten seconds after the faults have ended, at least 95 % of the requests succeed")
    package static let roomIsReclaimed = Invariant(
        "roomIsReclaimed", "on a nearly full disk, compaction goes on and frees what deletes have released")
    package static let answeredWritesAreOver = Invariant(
        "answeredWritesAreOver",
        "no write is applied after its client was answered, not even if the outcome was unknown")
    package static let backupsKeepWrites = Invariant(
        "backupsKeepWrites",
        "a backup has each write and delete that was acknowledged before it, and its values can be read once restored")
    package static let restoresReviveNothing = Invariant(
        "restoresReviveNothing",
        "a restore brings no deleted key back into its own cluster, and another one with keys of its own refuses it")
    package static let votesAreUnique = Invariant(
        "votesAreUnique", "no place in the order of a key's votes has two writes, and no dot in a vote has two values")
    package static let ballotsOutliveReaping = Invariant(
        "ballotsOutliveReaping", "the ballots that follow the reaping of a key are not below that of its record")
    package static let accessIsOnAMajority: Invariant = Invariant(
        "accessIsOnAMajority",
        "a token, a revocation or the requirement of TLS is on a majority of the disks when it is acknowledged")
    package static let tokensAreKept: Invariant = Invariant(
        "tokensAreKept", "in the end an acknowledged token is valid at every member, unless an operator has revoked it")
    /// A node that has heard from a majority also knows the revocation, unless joins or restores have left that on a
    /// minority of the disks.
    package static let revocationsHold: Invariant = Invariant(
        "revocationsHold",
        "in the end an acknowledged revocation holds at every member, and a running node never takes one back")
    /// A node whose disk was restored to one that allows plaintext is exempt until it has caught up.
    package static let plaintextStaysOff: Invariant = Invariant(
        "plaintextStaysOff", "once no member allows plaintext, no node allows it again, not even a new one")
    package static let nobodyIsLockedOut: Invariant = Invariant(
        "nobodyIsLockedOut", "during the switch to TLS and a rotation of the secret, any two members can connect")
    /// They may go on sending while a member has no secret.
    package static let ledgersComeToRest: Invariant = Invariant(
        "ledgersComeToRest", "in the end all members have the same ledger on disk, and stop sending it")
    package static let sickMembersArePassedOver: Invariant = Invariant(
        "sickMembersArePassedOver",
        "soon after a disk hangs or slows down, or a link breaks, all nodes serve quickly, and one is not ready")
    package static let requestsTakeShortestWays: Invariant = Invariant(
        "requestsTakeShortestWays",
        "a request takes no more round trips than it needs, keeps its order, and does not wait for a far member")
    package static let goodputHolds: Invariant = Invariant(
        "goodputHolds",
        "a flood gets at least 0.7 of the puts that the peak gets, and at most 1 % fail without a refusal")
    package static let politeClientsAreServed: Invariant = Invariant(
        "politeClientsAreServed", "beside a flood, a client that pauses succeeds within twice its latency at the peak")
    package static let tokensShareEqually: Invariant = Invariant(
        "tokensShareEqually", "greedy tokens get equal shares within 10 %, however many connections they have")
    package static let overloadEnds: Invariant = Invariant(
        "overloadEnds", "a flood makes no member suspect another, and latency is back 5 s after it")
    package static let groupsAreLinearizable: Invariant = Invariant(
        "groupsAreLinearizable", "the programs of a group are linearizable, and a pin keeps its rows")
    package static let programsRunOnce: Invariant = Invariant(
        "programsRunOnce", "a request for a group writes at most once, and as its outcome says")
    package static let headsHaveTheirPages: Invariant = Invariant(
        "headsHaveTheirPages", "every page that a head names is stored")
    package static let groupsLeaveNothing: Invariant = Invariant(
        "groupsLeaveNothing", "in the end a group has no other page, and no session, pin or draft")
    package static let pinsKnowTheChanges: Invariant = Invariant(
        "pinsKnowTheChanges", "a snapshot pin is current until the next write, and a comparison finds what differs")
    package static let pinsYieldToClients: Invariant = Invariant(
        "pinsYieldToClients", "snapshots hold a write only briefly, and archive pins free their pages on a full disk")
    package static let wholeStateIsKept: Invariant = Invariant(
        "wholeStateIsKept", "a member keeps its last whole state of a group until it has a newer one")
    package static let waitersAreServed: Invariant = Invariant(
        "waitersAreServed", "programs that wait for a row get it in the order of their arrival")
    package static let delaysAreOutlasted: Invariant = Invariant(
        "delaysAreOutlasted", "waiters outlast an outage, and all commands a runner that is at work")
    package static let absenceCostsNoSpace: Invariant = Invariant(
        "absenceCostsNoSpace", "while a member is away, the others' stores do not grow with the writes to a group")
    package static let restartsCostWhatChanged: Invariant = Invariant(
        "restartsCostWhatChanged", "the restart of a member does not make the cluster read a large group that is idle")
    package static let tablesAreSerializable: Invariant = Invariant(
        "tablesAreSerializable", "transactions, writes and reads of items and indexes are strictly serializable")
    package static let repetitionsCountOnce: Invariant = Invariant(
        "repetitionsCountOnce", "the repetitions of a named write get the reply of the one that was applied")
    package static let firstTriesCount: Invariant = Invariant(
        "firstTriesCount", "first tries that share a name are all applied, except for one that a retry has overtaken")
    package static let indexesEqualTables: Invariant = Invariant(
        "indexesEqualTables", "in the end each index has exactly the entries of its table")
    package static let tablesAreRestoredWhole: Invariant = Invariant(
        "tablesAreRestoredWhole", "a restore replaces a table by a whole one at one instant, and undoes no later write")
    package static let triggersMissNothing: Invariant = Invariant(
        "triggersMissNothing", "one copy of a trigger at a time delivers each record in order, or reports the gap")
    package static let firstTableFixesShards: Invariant = Invariant(
        "firstTableFixesShards", "all tables and nodes use the number of shards of the first table or draft")
    package static let tablesLeaveNothing: Invariant = Invariant(
        "tablesLeaveNothing", "in the end there is no intent, record, receipt, expired item or row of a dropped table")
    package static let streamsReplayTables: Invariant = Invariant(
        "streamsReplayTables", "each old image is the new image before it, and the records give their table")
    package static let changesAreRecordedOnce: Invariant = Invariant(
        "changesAreRecordedOnce", "an enabled stream has one record for each change, and no other")
    package static let streamsHaveOneOrder: Invariant = Invariant(
        "streamsHaveOneOrder", "all readers see the same records, with rising positions and times, and one end")
    package static let gapsAreTold: Invariant = Invariant(
        "gapsAreTold", "a reader of a stream is told exactly if its next record is gone")
    package static let streamsLast: Invariant = Invariant(
        "streamsLast", "no stream ends or is replaced, and no record goes, without a cause")
    package static let streamsAreBounded: Invariant = Invariant(
        "streamsAreBounded", "a full outbox throttles writes, and a log does not grow on full disks")
    package static let streamsLeaveNothing: Invariant = Invariant(
        "streamsLeaveNothing", "at rest the outboxes are empty, and in the end nothing is left of a closed stream")
    package static let jobsAreTakenOnce: Invariant = Invariant(
        "jobsAreTakenOnce", "a job of a queue or a set is never lost, and only one client takes it")
    package static let watchesHold: Invariant = Invariant(
        "watchesHold", "of the transactions that have watched one value of a key, at most one changes it")
    package static let keysExpireOnTime: Invariant = Invariant(
        "keysExpireOnTime", "a key of a database lasts until its expiry, and in the end no expired one is stored")
    package static let followersApplyOnce: Invariant = Invariant(
        "followersApplyOnce", "a database that follows a Redis applies each of its commands once, and expires nothing")
    package static let troubleIsReported: Invariant = Invariant(
        "troubleIsReported", "the upkeep reports work that keeps failing, and nothing once the faults are over")
    package static let lossIsNotAbsence: Invariant = Invariant(
        "lossIsNotAbsence", "rows that all owners have lost are reported, and count as absent only by consent")
    package static let lossHasAWayOut: Invariant = Invariant(
        "lossHasAWayOut", "damaged data can be cleared, deleted, exported and restored, and what is left stays")
    package static let fullStoresDrain: Invariant = Invariant(
        "fullStoresDrain", "with full disks or full memory, workers take and finish jobs, and deletes work")
    package static let reserveIsKept: Invariant = Invariant(
        "reserveIsKept", "a full store refuses producers, and in the end also workers that keep their results")
    package static let pointsAreOfOneInstant: Invariant = Invariant(
        "pointsAreOfOneInstant", "the tables and databases of a point or a snapshot are of one instant of its making")
    /// It does not ask for writes after a disk has lost data, nor for those since the last point whose feed has heard
    /// all members.
    package static let pointsHaveTheKeys: Invariant = Invariant(
        "pointsHaveTheKeys", "a point has each strict write from before it began, and none from after its time")
    package static let archivesVerify: Invariant = Invariant(
        "archivesVerify", "at any time the points form one line and have all of their files, and no file changes")
    package static let windowIsKept: Invariant = Invariant(
        "windowIsKept", "the window begins with a whole point older than the retention, and named backups stay")
    package static let healthIsTrue: Invariant = Invariant(
        "healthIsTrue",
        "if the health check has passed for a while, the latest point restores and is as young as it says, and a standby can be promoted"
    )
    package static let waitsCoverWrites: Invariant = Invariant(
        "waitsCoverWrites", "when a wait for the archive ends, a whole point has all writes from before it")
    package static let gapsAreTrue: Invariant = Invariant(
        "gapsAreTrue", "an accepted time gives a state of shortly before it, and a quick takeover leaves no gap")
    package static let pointsAreOfWholeClusters: Invariant = Invariant(
        "pointsAreOfWholeClusters", "an archive offers no point of a standby, or of a cluster that lacked partitions")
    package static let archiveStatusIsTrue: Invariant = Invariant(
        "archiveStatusIsTrue", "the status of an archive names only what is in the bucket, and reports an outage")
    /// Not checked while a store is damaged.
    package static let archivesCatchUp: Invariant = Invariant(
        "archivesCatchUp", "after the faults a whole point equals the cluster, and then no data is uploaded")
    package static let archivesLeaveNothing: Invariant = Invariant(
        "archivesLeaveNothing", "in the end the bucket has only the files of the last point and of named backups")
    package static let standbysHaveOnePoint: Invariant = Invariant(
        "standbysHaveOnePoint", "a standby has exactly the point that it reports, and no late request changes that")
    package static let expiryAwaitsPromotion: Invariant = Invariant(
        "expiryAwaitsPromotion", "items and the keys of databases expire after a standby's promotion, and not before")
    package static let standbysTakeOver: Invariant = Invariant(
        "standbysTakeOver", "after the faults, a standby catches up, can be promoted, and then serves clients")
    package static let rolesReachAll: Invariant = Invariant(
        "rolesReachAll", "each member learns the cluster's role, and a new one has it from its start")
    package static let onlyCachedValuesGo: Invariant = Invariant(
        "onlyCachedValuesGo", "early expiry neither deletes nor hides a lasting value or a key with a register")
    package static let cachesMakeRoom: Invariant = Invariant(
        "cachesMakeRoom", "without faults a cache refuses no write, and a value goes at all of its replicas")
    package static let cachesKeepWhatFits: Invariant = Invariant(
        "cachesKeepWhatFits", "a cache keeps most of its room filled, with the values that expire last")
    package static let starts = Invariant("starts", "a node starts on a disk that works")
}
