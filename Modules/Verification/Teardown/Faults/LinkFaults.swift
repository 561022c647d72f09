/// The faults of the network that are in progress, and what they do together.
struct LinkFaults: Equatable, Sendable {
    private(set) var faults: [PlannedFault] = []
    private let sites: SiteLayout?

    /// Creates a network without faults. The way between sites takes time even then.
    init(sites: SiteLayout? = nil) {
        self.sites = sites
    }

    /// Adds a fault.
    mutating func begin(_ fault: PlannedFault) {
        faults.append(fault)
    }

    /// Removes a fault.
    mutating func end(_ fault: PlannedFault) {
        faults.removeAll { $0 == fault }
    }

    /// The rules for packets from one host to another. `clients` is the number that stands for all clients.
    func rules(from sender: Int, to receiver: Int, clients: Int) -> LinkRules {
        var healthy: LinkRules = .none
        if let sites, sender != clients, receiver != clients, sites.site(of: sender) != sites.site(of: receiver) {
            healthy.latency = SiteLayout.latency
        }
        return faults.reduce(into: healthy) { rules, fault in
            let next = Self.rules(of: fault, from: sender, to: receiver, clients: clients)
            rules.blocksDatagrams = rules.blocksDatagrams || next.blocksDatagrams
            rules.blocksConnections = rules.blocksConnections || next.blocksConnections
            rules.resetsConnections = rules.resetsConnections || next.resetsConnections
            rules.loss = max(rules.loss, next.loss)
            rules.duplication = max(rules.duplication, next.duplication)
            rules.delayed = max(rules.delayed, next.delayed)
            rules.longestDelay = max(rules.longestDelay, next.longestDelay)
        }
    }

    private static func rules(
        of fault: PlannedFault, from sender: Int, to receiver: Int, clients: Int
    ) -> LinkRules {
        let concernsClients = sender == clients || receiver == clients
        let concernsHosts = fault.hosts.contains(sender) || fault.hosts.contains(receiver)
        var rules = LinkRules.none
        switch fault.kind {
        case .partition where !concernsClients:
            return Partition(fault).rules(from: sender, to: receiver)
        case .blockedDatagrams where !concernsClients:
            let isOneWay = fault.parameter != 0
            rules.blocksDatagrams = isOneWay ? fault.hosts.contains(receiver) : concernsHosts
        case .resets where concernsHosts && (!concernsClients || fault.parameter != 0):
            rules.resetsConnections = true
        case .loss where concernsHosts && (!concernsClients || fault.parameter & 1 != 0):
            rules.loss = Double(fault.parameter >> 1) / 1e6
        case .duplication where concernsHosts && (!concernsClients || fault.parameter & 1 != 0):
            rules.duplication = Double(fault.parameter >> 1) / 1e6
        case .delay where concernsHosts && (!concernsClients || fault.parameter & 1 != 0):
            (rules.delayed, rules.longestDelay) = (0.2, fault.parameter >> 1)
        default:
            break
        }
        return rules
    }
}
