extension RunOptions {
    /// Draws the faults of a system that can happen on a network.
    func plan(for system: any SystemUnderTest, on network: any TestNetwork) -> [PlannedFault] {
        let length = Int64(seconds) * 1_000_000_000
        let drawn = FaultPlan(
            seed: seed, hosts: nodes, laterHosts: schedule?.laterHosts ?? FaultKind.join.limit, length: length,
            kinds: schedule?.kinds ?? faults, among: system.faults, on: network.capabilities,
            omitting: omissions.contains)
        let changes = schedule?.changes(hosts: nodes, length: length, lossyHost: drawn.lossyHost) ?? []
        return (drawn.faults + changes.filter { !omissions.contains($0.number, of: $0.kind) })
            .map { sites?.adjusted($0, hosts: nodes, length: length) ?? $0 }
            .sorted { $0.begin < $1.begin }
    }
}
