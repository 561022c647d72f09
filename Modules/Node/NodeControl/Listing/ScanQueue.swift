import StateMachines

/// Limits the scans that a node has in flight at each member. Further ones wait here, in their order.
///
/// Answers to scans are large, and share a connection with exchanges of the membership, transfers and reaping. A scan
/// is in flight until it is answered or has failed, even if its page has ended without it. So a member that hangs does
/// not collect requests.
struct ScanQueue<Scan> {
    private struct Line {
        var inFlight = 0
        var waiting: [(scan: Scan, ticket: ListingTicket)] = []
    }

    private let flightLimit: Int
    private let waitingLimit: Int
    /// The members with a scan in flight, and the member of each such scan. Never iterated.
    private var lines: [NodeID: Line] = [:]
    private var nodes: [ListingTicket: NodeID] = [:]

    init(configuration: ListingConfiguration) {
        flightLimit = max(configuration.scansPerMember, 1)
        waitingLimit = configuration.pageLimit
    }

    /// Adds a scan, and returns whether it may be sent now. `isWanted` tells whether a page still waits for a scan.
    mutating func add(
        _ scan: Scan, _ ticket: ListingTicket, for node: NodeID, isWanted: (ListingTicket) -> Bool
    ) -> Bool {
        var line = lines.removeValue(forKey: node) ?? Line()
        defer { lines[node] = line }
        guard line.inFlight < flightLimit else {
            // Each page wants one scan of a member at most, so this keeps the line within its limit.
            if line.waiting.count >= waitingLimit { line.waiting.removeAll { !isWanted($0.ticket) } }
            line.waiting.append((scan, ticket))
            return false
        }
        line.inFlight += 1
        nodes[ticket] = node
        return true
    }

    /// Ends a scan that was in flight, and returns the one to send in its place.
    mutating func finish(_ ticket: ListingTicket, isWanted: (ListingTicket) -> Bool) -> Scan? {
        guard let node = nodes.removeValue(forKey: ticket), var line = lines.removeValue(forKey: node) else {
            return nil
        }
        defer { if line.inFlight > 0 { lines[node] = line } }
        while !line.waiting.isEmpty {
            let next = line.waiting.removeFirst()
            guard isWanted(next.ticket) else { continue }
            nodes[next.ticket] = node
            return next.scan
        }
        line.inFlight -= 1
        return nil
    }
}
