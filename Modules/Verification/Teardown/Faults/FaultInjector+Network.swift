/// Faults of the network, and changes of addresses.
extension FaultInjector {
    /// Changes what happens to packets.
    func disturbNetwork(_ fault: PlannedFault) async {
        links.begin(fault)
        begin(fault, "\(describe(fault)) for \(fault.durationText)")
        await applyLinks()
        await last(fault)
        links.end(fault)
        await applyLinks()
        finish(fault, "the network recovers")
    }

    private func describe(_ fault: PlannedFault) -> String {
        let names = names(fault.hosts)
        switch fault.kind {
        case .partition:
            let partition = Partition(fault)
            return (partition.isOnlyForConnections ? "TCP is blocked " : "packets are blocked ")
                + (partition.isOneWay ? "from \(names) to the others" : "between \(names) and the others")
                + (partition.bridge.map { ", except for \(TestHost.name(of: $0))" } ?? "")
        case .blockedDatagrams:
            return "UDP is blocked \(fault.parameter != 0 ? "to" : "to and from") \(names)"
        case .resets: return "connections of \(names) are reset"
        case .loss: return "\(Double(fault.parameter >> 1) / 1e4) % of the packets of \(names) are lost"
        case .duplication: return "\(Double(fault.parameter >> 1) / 1e4) % of the packets of \(names) arrive twice"
        default: return "packets of \(names) are up to \((fault.parameter >> 1) / 1_000_000) ms late"
        }
    }

    /// Sets the rules between all hosts to what the faults in progress do together.
    func applyLinks() async {
        let hosts = await bed.hosts.indices
        // Nothing is awaited from here on, so the rules are those of the latest change.
        apply(links, to: bed.network, hosts)
    }

    private func apply(_ links: LinkFaults, to network: some TestNetwork, _ hosts: Range<Int>) {
        let clients = type(of: network).clients
        for sender in [clients] + hosts {
            for receiver in [clients] + hosts where sender != receiver {
                network.setRules(
                    links.rules(from: sender, to: receiver, clients: clients), from: sender, to: receiver)
            }
        }
    }

    /// Ends nodes, and starts them at other addresses.
    func move(_ fault: PlannedFault) async throws {
        guard !isMoving, !fault.hosts.contains(where: hasFullDisk) else { return }
        isMoving = true
        defer { isMoving = false }
        let names = names(fault.hosts)
        let isSwap = fault.parameter != 0 && fault.hosts.count == 2
        begin(fault, isSwap ? "\(names): their addresses are swapped" : "\(names): moved to other addresses")
        await hold(fault.hosts, by: .kill)
        do {
            let addresses = await bed.hosts.map(\.address)
            for host in fault.hosts {
                try await bed.move(host, to: nil)
            }
            if isSwap {
                try await bed.move(fault.hosts[0], to: addresses[fault.hosts[1]])
                try await bed.move(fault.hosts[1], to: addresses[fault.hosts[0]])
            }
        } catch {
            await release(fault.hosts)
            throw error
        }
        await last(fault)
        await release(fault.hosts)
        finish(fault, await started(fault.hosts, "started at other addresses"))
    }
}
