import PlantedBugs
import StateMachines

/// Decides when the requests of a node's clients begin, and which are refused. <doc:LoadControl> has the rules.
package struct AdmissionQueue: Sendable {
    /// What becomes of a new demand.
    package enum Decision: Hashable, Sendable {
        case begin(Ticket)
        /// An effect will tell. If the connection has its share of waiting work, it should not read further requests.
        case wait(Ticket, hasShare: Bool)
        case refuse
    }

    /// What becomes of a demand that has waited.
    package enum Effect: Hashable, Sendable {
        case begin(Ticket)
        case refuse(Ticket)

        package var ticket: Ticket {
            switch self {
            case .begin(let ticket), .refuse(let ticket): ticket
            }
        }
    }

    /// The time between two calls of ``tick(at:into:)``.
    package static let tickInterval: Duration = .milliseconds(10)
    /// The time after which a refused client should try again, in milliseconds.
    package static let retryAfterMilliseconds: Int = 1000
    /// The time for which a body keeps its room, in nanoseconds. A client that sends slowly must not block others.
    private static let bodyTime: Int64 = 100_000_000
    /// The most room that a body keeps, in bytes.
    private static let bodyByteLimit: Int = 1 << 20

    private struct Connection {
        var pauses: Pauses = Pauses()
        /// The work that it has got beyond its share. It is negative if a body has waited already.
        var debt: Int = 0
        var lastValueBytes: Int = 0
        /// The body that it is reading.
        var body: Ticket?
    }

    private var connections: SlotTable<Connection> = SlotTable(capacity: 1 << 30)
    private var window: ServiceWindow
    private var room: WaitingRoom = WaitingRoom()
    private var price: PausePrice = PausePrice()
    private var bodyEnds: DeadlineQueue = DeadlineQueue()
    private let byteLimit: Int
    private var bytesInService: Int = 0
    private var costInReserve: Int = 0
    private var lastNumber: UInt64 = 0

    /// Creates a queue whose waiting demands take about `byteLimit` bytes at most, and those in service a quarter.
    package init(eventLoops: Int, byteLimit: Int) {
        window = ServiceWindow(eventLoops: eventLoops)
        self.byteLimit = byteLimit
    }

    package var waitingCount: Int { room.count }
    package var connectionCount: Int { connections.count }
    /// The work in service, in units of a small request.
    package var inService: Int { window.inService }
    /// The work that may be in service, in units of a small request.
    package var limit: Int { window.limit }
    /// Whether the threads of this node have too much work. It tells the nodes that it answers.
    package var isCongested: Bool { window.isCongested }
    /// Whether ``tick(at:into:)`` has anything to do.
    package var needsTicks: Bool { room.count > 0 || bodyEnds.count > 0 }

    /// Adds a connection.
    package mutating func open() -> SlotID {
        guard let id = connections.insert(Connection()) else { preconditionFailure("2³⁰ connections are open") }
        return id
    }

    /// Removes a connection, and refuses what it has waiting. What is in service still has to leave.
    package mutating func close(_ id: SlotID, into effects: inout [Effect]) {
        guard connections.contains(id) else { return }
        endBody(of: id, at: .zero)
        connections.remove(id)
        for ticket in room.takeAll(of: id) { effects.append(.refuse(ticket)) }
    }

    /// Returns how many small requests a connection may read before it enters them: those that complete its last turn.
    package func seriesLimit(of id: SlotID) -> Int {
        isShortOfMemory ? 1 : WaitingRoom.runCost - room.cost(of: id) % WaitingRoom.runCost
    }

    /// Decides about a new demand. A read or a write that begins has to ``leave(_:valueBytes:at:)``.
    ///
    /// Of several requests, a refusal is for the first, and a ticket for the first few. The others have to enter again.
    package mutating func enter(_ demand: Demand, from id: SlotID, at now: Instant) -> Decision {
        guard let connection = connections[id] else { return .refuse }
        let byteCount: Int =
            switch demand.kind {
            case .read: connection.lastValueBytes
            case .write: demand.byteCount
            case .body: min(demand.byteCount, Self.bodyByteLimit)
            }
        lastNumber += 1
        var ticket = Ticket(connection: id, number: lastNumber, arrival: now, kind: demand.kind, byteCount: byteCount)
        ticket.itemCount = demand.itemCount
        // What was announced includes the framing, so the write is a little smaller.
        let followsBody: Bool = demand.kind == .write && connection.body.map { 2 * byteCount >= $0.byteCount } == true
        ticket.isInReserve = followsBody && connection.body?.isInReserve == true
        if followsBody || demand.kind == .body { endBody(of: id, at: now) }
        price.note(room.count > 0 ? connection.pauses.idleTime(at: now) : 0, cost: ticket.cost, at: now)
        let pause: Int64 = connection.pauses.hasAlwaysPaused ? price.lasting : price.nanoseconds
        let hasPaused: Bool =
            connections.change(id) { followsBody ? $0.pauses.goOn() : $0.pauses.begin(at: now, price: pause) } ?? false
        // Small requests pass those that only wait because too many bytes are in service.
        if !followsBody, !fits(ticket) || room.count > 0 && !(ticket.isSmall && room.first.map(fits) == false) {
            let passes: Bool =
                hasPaused && costInReserve + ticket.cost <= window.limit / 4 && !PlantedBug.pausesDoNotCount.isPlanted
            if connection.pauses.hasAlwaysPaused, ticket.isSmall {
                window.noteSteadyClient(after: connection.pauses.idleTime(at: now), passes: passes, at: now)
            }
            guard passes else { return queue(ticket, for: demand, of: connection, hasPaused: hasPaused) }
            ticket.isInReserve = true
        }
        if connection.debt != 0 { connections.change(id) { $0.debt = 0 } }
        if !hasPaused { extend(&ticket, to: min(demand.count, window.limit - window.inService)) }
        begin(ticket, at: now)
        return .begin(ticket)
    }

    /// Notes that a request has its response, and the size of the values in that.
    package mutating func leave(_ ticket: Ticket, valueBytes: Int, at now: Instant) {
        release(ticket, at: now)
        if ticket.kind == .read { connections.change(ticket.connection) { $0.lastValueBytes = valueBytes } }
    }

    /// Notes that a thread has ended a turn. After that of an event loop, begins the demands that have room now.
    package mutating func end(_ turn: Turn, lasting nanoseconds: Int64, at now: Instant, into effects: inout [Effect]) {
        window.note(turn, lasting: nanoseconds, at: now)
        // Otherwise the window would grow while all event loops are in the middle of long turns.
        if case .eventLoop = turn { tick(at: now, into: &effects) }
    }

    /// Refuses the demands that have waited too long, and begins those that have room now.
    package mutating func tick(at now: Instant, into effects: inout [Effect]) {
        window.adjust(at: now)
        guard needsTicks else { return }
        while let index = bodyEnds.popExpired(at: now), let id = connections.id(at: index) {
            connections.change(id) { $0.debt = -($0.body?.cost ?? 0) }
            endBody(of: id, at: now)
        }
        for ticket in room.takeExpired(at: now) {
            for _ in 0..<ticket.count { noteRefusal(of: ticket.connection, at: now) }
            effects.append(.refuse(ticket))
        }
        while let first = room.first, fits(first) {
            let (run, debt) = room.takeRun()
            connections.change(first.connection) { $0.debt = debt }
            for ticket in run {
                begin(ticket, at: now)
                effects.append(.begin(ticket))
            }
        }
    }

    private var isShortOfMemory: Bool { room.byteCount > byteLimit / 2 }

    /// Adds further requests to the ticket of a connection that has not paused. They would get the same decision.
    private mutating func extend(_ ticket: inout Ticket, to count: Int) {
        guard count > 1, ticket.isSmall else { return }
        ticket.count = count
        let now = ticket.arrival
        for _ in 1..<count {
            price.note(0, cost: 1, at: now)
            connections.change(ticket.connection) { [price] in $0.pauses.begin(at: now, price: price.nanoseconds) }
        }
    }

    private func fits(_ ticket: Ticket) -> Bool {
        window.hasRoom && (ticket.isSmall || bytesInService < byteLimit / 4)
            || PlantedBug.windowAdmitsEverything.isPlanted
    }

    /// Returns whether there is no memory for a demand to wait, or it would probably wait in vain.
    private func isHopeless(_ ticket: Ticket, for demand: Demand, hasPaused: Bool) -> Bool {
        // Large requests leave half of the memory to small ones.
        let memory: Int = ticket.isSmall || ticket.kind != .write ? byteLimit : byteLimit / 2
        if !room.hasMemory(for: ticket, of: demand.principal, within: memory) { return true }
        guard !hasPaused || !ticket.isSmall, let earlier = room.ticket(before: ticket.cost, of: demand.principal) else {
            return false
        }
        return earlier.arrival.nanoseconds(to: ticket.arrival) > demand.patience / 2
    }

    private mutating func queue(
        _ ticket: Ticket, for demand: Demand, of connection: Connection, hasPaused: Bool
    ) -> Decision {
        var ticket = ticket
        let (id, now) = (ticket.connection, ticket.arrival)
        // A pipeline that is under way is slowed instead.
        if connection.pauses.outstanding == 0, connection.debt >= 0,
            isHopeless(ticket, for: demand, hasPaused: hasPaused)
        {
            noteRefusal(of: id, at: now)
            return .refuse
        }
        // A client that pauses does not wait a whole round if others have filled the reserve.
        let lead: Int = connections[id]?.pauses.lead ?? 0
        let debt: Int = hasPaused && ticket.isSmall ? -lead : connection.debt
        if !hasPaused, demand.count > 1 { extend(&ticket, to: min(demand.count, seriesLimit(of: id))) }
        room.add(
            ticket, of: demand.principal, debt: debt, until: now.advanced(byNanoseconds: demand.patience))
        connections.change(id) { $0.debt = 0 }
        let share: Int = max(WaitingRoom.runCost, 2 * window.limit / room.lineCount)
        return .wait(ticket, hasShare: room.cost(of: id) >= share || isShortOfMemory)
    }

    /// Ends a demand. The time until its client may try again does not count as a pause.
    private mutating func noteRefusal(of id: SlotID, at now: Instant) {
        let idleFrom: Instant = now.advanced(by: .milliseconds(2 * Self.retryAfterMilliseconds))
        connections.change(id) { $0.pauses.end(idleFrom: idleFrom) }
    }

    private mutating func begin(_ ticket: Ticket, at now: Instant) {
        window.add(ticket.totalCost)
        bytesInService += ticket.count * ticket.byteCount
        if ticket.isInReserve { costInReserve += ticket.cost }
        guard ticket.kind == .body else { return }
        endBody(of: ticket.connection, at: now)
        connections.change(ticket.connection) { $0.body = ticket }
        bodyEnds.set(now.advanced(byNanoseconds: Self.bodyTime), for: ticket.connection.index)
    }

    private mutating func endBody(of id: SlotID, at now: Instant) {
        guard case let body?? = connections.change(id, { $0.body.take() }) else { return }
        bodyEnds.remove(id.index)
        release(body, at: now)
    }

    private mutating func release(_ ticket: Ticket, at now: Instant) {
        window.add(-ticket.cost)
        bytesInService -= ticket.byteCount
        if ticket.isInReserve { costInReserve -= ticket.cost }
        connections.change(ticket.connection) { $0.pauses.end(idleFrom: now) }
    }
}
