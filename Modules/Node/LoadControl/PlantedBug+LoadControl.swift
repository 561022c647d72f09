import PlantedBugs

extension PlantedBug {
    /// Every request of a client begins at once, however many are in service.
    package static var windowAdmitsEverything: PlantedBug { PlantedBug() }
    /// The limit on the work in service does not grow, even if requests only wait for distant replicas.
    package static var windowNeverGrows: PlantedBug { PlantedBug() }
    /// A node goes on admitting requests for a hot key, although its coordinator has too much work.
    package static var congestionOfPeersIsIgnored: PlantedBug { PlantedBug() }
    /// A client that pauses waits behind those that do not.
    package static var pausesDoNotCount: PlantedBug { PlantedBug() }
    /// A client that always pauses waits behind greedy ones whose machine has stalled once.
    package static var stalledClientsPassAsSteady: PlantedBug { PlantedBug() }
    /// Connections take turns whatever their tokens, so a token with more connections gets more.
    package static var tokensShareOneTurn: PlantedBug { PlantedBug() }
}
