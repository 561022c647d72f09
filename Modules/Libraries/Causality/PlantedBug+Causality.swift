import PlantedBugs

extension PlantedBug {
    /// A node that has lost its record of a key continues as the same actor, so its new dots are taken for old ones
    /// (riak_kv#679, #847).
    package static var dotsWithoutEpochs: PlantedBug { PlantedBug() }
    /// Of concurrent values, only the one with the latest wall-clock time is kept (scylladb#7082; this project's
    /// predecessor in Go).
    package static var clockDecidesBetweenSiblings: PlantedBug { PlantedBug() }
    /// Version vectors are pruned to a few entries (riak_core#613, riak_kv#283, #1866).
    package static var clocksArePruned: PlantedBug { PlantedBug() }
    /// The context that a write returns covers siblings that the client has not read (version vectors with one entry
    /// per server).
    package static var answerCoversTheUnseen: PlantedBug { PlantedBug() }
    /// Each node uses its own wall clock to decide whether a value has expired.
    package static var ownClockDecidesExpiry: PlantedBug { PlantedBug() }
    /// Each node uses its own wall clock to decide whether the bytes of an expired value can be removed.
    package static var ownClockDecidesWhatShrinks: PlantedBug { PlantedBug() }
    /// A node that starts takes its own clock for that of a majority, until it has read one.
    package static var startVouchesForOwnClock: PlantedBug { PlantedBug() }
    /// Of two clocks that disagree, the earlier one counts as right, although a third member is down.
    package static var disputedTimeIsTrusted: PlantedBug { PlantedBug() }
    /// Of an even number of clocks, the earlier half decides, such as the clocks of one of two sites.
    package static var halfOfTheClocksDecide: PlantedBug { PlantedBug() }
    /// A tombstone wins against a value that its delete had not seen (weaviate#12361).
    package static var tombstoneBeatsUnseenValue: PlantedBug { PlantedBug() }
    /// A vote removes the siblings that it replaces before it is chosen.
    package static var voteReplacesAtOnce: PlantedBug { PlantedBug() }
}
