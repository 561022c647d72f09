import PlantedBugs

extension PlantedBug {
    /// A majority of the owners decides, although the holders are others.
    package static var atomicQuorumIgnoresHolders: PlantedBug { PlantedBug() }
    /// Any majority decides, although the site of the client uses local quorums, and has other writes.
    package static var roundSkipsSite: PlantedBug { PlantedBug() }
    /// The ballots of a key begin again after it was reaped, below those of an owner that has missed the drop.
    package static var ballotIgnoresGeneration: PlantedBug { PlantedBug() }
    /// A batch that writes nothing is answered without a vote.
    package static var refusalIsNotVoted: PlantedBug { PlantedBug() }
    /// A batch runs again without looking for its earlier attempts.
    package static var retryRunsAgain: PlantedBug { PlantedBug() }
    /// A command for the last write of a key gets a recent timestamp, and so hides what the other side of a cut wrote.
    package static var commandHidesPlainWrite: PlantedBug { PlantedBug() }
    /// An atomic write gets the present time, and hides a concurrent plain write.
    package static var atomicWriteIsStampedAnew: PlantedBug { PlantedBug() }
    /// A proposer that skips the first round overlooks the plain writes of other coordinators.
    package static var leaderIgnoresPlainWrites: PlantedBug { PlantedBug() }
    /// A proposer that skips the first round counts replicas that have promised a higher ballot since.
    package static var leadOutlivesPromise: PlantedBug { PlantedBug() }
    /// Each node decides by its own clock whether a lock has expired.
    package static var expiryIsNotVoted: PlantedBug { PlantedBug() }
    /// The result of programs is voted for, although the key has changed since they ran.
    package static var staleRunIsCast: PlantedBug { PlantedBug() }
}
