import DequeModule
import PlantedBugs
import StateMachines

/// The demands that wait. Principals take turns, and within each one its connections. A connection's demands keep their
/// order.
struct WaitingRoom {
    /// The work that a connection may begin in one turn. Fewer requests of a pipeline would each need their own write
    /// to the socket.
    static let runCost: Int = 32
    /// The memory that a request takes beside its key and value, in bytes.
    private static let overhead: Int = 1 << 10

    private struct Entry {
        let ticket: Ticket
        let latest: Instant
    }

    private struct Line {
        let principal: UInt64
        var entries: Deque<Entry> = []
        var cost: Int = 0
    }

    private(set) var count: Int = 0
    /// The memory that the demands take, in bytes.
    private(set) var byteCount: Int = 0
    /// By the indices of the connections. These tables are only looked up, never iterated.
    private var lines: [UInt32: Line] = [:]
    private var connections: [UInt64: ConnectionOrder] = [:]
    private var byteCounts: [UInt64: Int] = [:]
    private var principals: PrincipalOrder = PrincipalOrder()
    /// For each line, a time before which none of its demands has waited too long.
    private var alarms: DeadlineQueue = DeadlineQueue()

    var lineCount: Int { lines.count }

    /// The demand that is next.
    var first: Ticket? { principals.first.flatMap(first(of:)) }

    /// Returns the memory that a demand takes while it waits, in bytes.
    private static func size(of ticket: Ticket) -> Int {
        ticket.count * (overhead + (ticket.kind == .write ? ticket.byteCount : 0))
    }

    /// Returns whether a demand fits within a limit on all, or within its principal's share of that.
    func hasMemory(for ticket: Ticket, of principal: UInt64, within limit: Int) -> Bool {
        guard let own = byteCounts[principal] else { return true }
        return byteCount + Self.size(of: ticket) <= limit || own + Self.size(of: ticket) <= limit / byteCounts.count
    }

    /// Returns the work that waits in the line of a connection.
    func cost(of connection: SlotID) -> Int { lines[connection.index]?.cost ?? 0 }

    /// Returns the next demand of a principal, if a new line with this much work would come after it.
    func ticket(before cost: Int, of principal: UInt64) -> Ticket? {
        connections[principal]?.isBehindFirst(cost) == true ? first(of: principal) : nil
    }

    /// Adds a demand. `debt` is the work that its connection has got beyond its share.
    mutating func add(_ ticket: Ticket, of principal: UInt64, debt: Int, until latest: Instant) {
        let (index, principal) = (ticket.connection.index, PlantedBug.tokensShareOneTurn.isPlanted ? 0 : principal)
        if lines[index] == nil {
            if connections[principal] == nil { principals.add(principal) }
            connections[principal, default: ConnectionOrder()].add(index, cost: debt + ticket.cost)
        }
        lines[index, default: Line(principal: principal)].entries.append(Entry(ticket: ticket, latest: latest))
        lines[index]?.cost += ticket.totalCost
        (count, byteCount) = (count + ticket.count, byteCount + Self.size(of: ticket))
        byteCounts[principal, default: 0] += Self.size(of: ticket)
        if alarms.deadline(of: index).map({ latest < $0 }) ?? true { alarms.set(latest, for: index) }
    }

    /// Removes the demands of the next turn. Returns them, and the debt of their connection if it has no further ones.
    mutating func takeRun() -> (tickets: [Ticket], debt: Int) {
        guard let principal = principals.first, let index = connections[principal]?.first,
            var line = lines.removeValue(forKey: index)
        else { return ([], 0) }
        var (run, cost): ([Ticket], Int) = ([], 0)
        while let next = line.entries.first?.ticket, run.isEmpty || cost + next.totalCost <= Self.runCost {
            line.entries.removeFirst()
            run.append(next)
            cost += next.totalCost
        }
        // The place of the line was for its first request.
        let debt: Int = cost - (run.first?.cost ?? 0)
        principals.chargeFirst(cost)
        connections[principal]?.advance(by: cost)
        if let next = line.entries.first { connections[principal]?.add(index, cost: debt + next.ticket.cost) }
        putBack(line, at: index, without: run)
        return (run, line.entries.isEmpty ? debt : 0)
    }

    /// Removes the demands that have waited too long.
    mutating func takeExpired(at now: Instant) -> [Ticket] {
        var expired: [Ticket] = []
        while let index = alarms.popExpired(at: now) { expired += take(at: index, dueBy: now) }
        return expired
    }

    /// Removes all demands of a connection.
    mutating func takeAll(of connection: SlotID) -> [Ticket] {
        take(at: connection.index, dueBy: .distantFuture)
    }

    private func first(of principal: UInt64) -> Ticket? {
        connections[principal]?.first.flatMap { lines[$0]?.entries.first?.ticket }
    }

    private mutating func take(at index: UInt32, dueBy time: Instant) -> [Ticket] {
        guard var line = lines.removeValue(forKey: index) else { return [] }
        let taken: [Ticket] = line.entries.filter { $0.latest <= time }.map(\.ticket)
        line.entries.removeAll { $0.latest <= time }
        if let next = line.entries.lazy.map(\.latest).min() { alarms.set(next, for: index) }
        putBack(line, at: index, without: taken)
        return taken
    }

    private mutating func putBack(_ line: Line, at index: UInt32, without taken: [Ticket]) {
        var line: Line = line
        for ticket in taken {
            line.cost -= ticket.totalCost
            byteCounts[line.principal]? -= Self.size(of: ticket)
            (count, byteCount) = (count - ticket.count, byteCount - Self.size(of: ticket))
        }
        guard line.entries.isEmpty else { return lines[index] = line }
        alarms.remove(index)
        connections[line.principal]?.remove(index)
        guard connections[line.principal]?.isEmpty == true else { return }
        (connections[line.principal], byteCounts[line.principal]) = (nil, nil)
        principals.remove(line.principal)
    }
}
