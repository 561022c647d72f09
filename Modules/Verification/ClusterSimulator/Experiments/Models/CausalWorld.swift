import Causality
import StateMachines

/// The copies and clients of one key: the real objects, each with the history that it should represent.
package struct CausalWorld: Sendable {
    /// One replica's object, and the events that have reached it.
    package struct Copy: Equatable, Sendable {
        /// The real object.
        package var object: Object
        /// The events that the object should represent.
        package var known: EventSet

        /// Creates a copy, by default an empty one.
        package init(object: Object = Object(), known: EventSet = 0) {
            self.object = object
            self.known = known
        }
    }

    /// The state of a client since its last read or write.
    package struct Client: Sendable {
        /// The real context.
        package var context = CausalContext()
        /// The events that the context should represent.
        package var seen: EventSet = 0
    }

    /// What a write replaces: what its client has seen, nothing, or everything in the copy.
    package enum Seeing: CaseIterable, Sendable {
        case held, nothing, everythingHere
    }

    /// The events so far.
    package var history = CausalHistory()
    /// The copy of each replica.
    package var copies: [Copy]
    /// The clients.
    package var clients: [Client]
    /// The dot of each event.
    package private(set) var dots: [Dot] = []
    /// Dots that were issued to more than one event.
    package private(set) var reissued: [Dot] = []

    /// Creates empty copies, and clients that have seen nothing.
    package init(copies: Int, clients: Int) {
        self.copies = Array(repeating: Copy(), count: copies)
        self.clients = Array(repeating: Client(), count: clients)
    }

    /// Lets a client read a copy.
    package mutating func read(_ client: Int, from copy: Copy) {
        clients[client] = Client(context: copy.object.context, seen: history.seen(copy.known))
    }

    /// Lets a client write to a copy. The client's context changes only if `isAcknowledged` is true.
    package mutating func write(
        _ client: Int, to copy: inout Copy, as actor: ActorID, seeing: Seeing, isDelete: Bool = false,
        isAcknowledged: Bool = true
    ) {
        let seen: WriteContext
        let replaced: EventSet
        switch seeing {
        case .held: (seen, replaced) = (.seen(clients[client].context), clients[client].seen)
        case .nothing: (seen, replaced) = (.seen(CausalContext()), 0)
        case .everythingHere: (seen, replaced) = (.everythingHere, history.seen(copy.known))
        }
        let number = history.count
        let event = history.append(replacing: replaced)
        // The timestamp is the number of the event, so that it identifies a tombstone too.
        let dot = copy.object.write(
            isDelete ? .tombstone : .value(ByteBuffer(integer: UInt8(number)), contentType: ""),
            timestamp: HybridTimestamp(rawValue: UInt64(number)), seeing: seen, as: actor)
        copy.known |= event
        if dots.contains(dot) {
            reissued.append(dot)
        }
        dots.append(dot)
        if isAcknowledged {
            let before = seeing == .held ? clients[client].seen : 0
            clients[client] = Client(context: seen.following(dot), seen: before | event)
        }
    }

    /// Merges the copy of one replica into that of another.
    package mutating func merge(_ source: Int, into target: Int) {
        merge(copies[source], into: target)
    }

    /// Merges a copy into that of a replica.
    package mutating func merge(_ source: Copy, into target: Int) {
        copies[target].object.merge(source.object)
        copies[target].known |= source.known
    }

    /// Returns the events that are siblings of an object.
    package func live(_ object: Object) -> EventSet {
        object.siblings.reduce(0) { $0 | 1 << $1.timestamp.rawValue }
    }

    /// Returns how a copy differs from the history that it should represent, or `nil` if it does not.
    package func difference(_ copy: Copy) -> String? {
        if let broken = copy.object.brokenInvariant {
            return broken
        }
        let live = live(copy.object)
        if live != history.live(copy.known) || copy.object.siblings.count != live.nonzeroBitCount {
            return "reads \(Self.list(live)) instead of \(Self.list(history.live(copy.known)))"
        }
        let seen = history.seen(copy.known)
        for (number, dot) in dots.enumerated() where copy.object.context.contains(dot) != (seen >> number & 1 == 1) {
            return "\(copy.object.context) is wrong about event \(number), \(dot); it should contain \(Self.list(seen))"
        }
        return nil
    }

    private static func list(_ events: EventSet) -> [Int] {
        (0..<CausalHistory.capacity).filter { events >> $0 & 1 == 1 }
    }
}

extension Object {
    /// The first invariant of the representation that is violated, or `nil`.
    package var brokenInvariant: String? {
        if let broken = context.brokenInvariant {
            return broken
        }
        if zip(siblings, siblings.dropFirst()).contains(where: { $0.dot >= $1.dot }) {
            return "siblings are not sorted: \(siblings.map(\.dot))"
        }
        if let lost = siblings.first(where: { !context.contains($0.dot) }) {
            return "sibling \(lost.dot) is not in \(context)"
        }
        return nil
    }
}

extension CausalContext {
    /// The first invariant of the representation that is violated, or `nil`.
    package var brokenInvariant: String? {
        if zip(vector.entries, vector.entries.dropFirst()).contains(where: { $0.actor >= $1.actor }) {
            return "vector is not sorted: \(self)"
        }
        if zip(cloud, cloud.dropFirst()).contains(where: { $0 >= $1 }) {
            return "cloud is not sorted: \(self)"
        }
        if cloud.contains(where: { $0.counter <= vector[$0.actor] + 1 })
            || vector.entries.contains(where: { $0.counter == 0 })
        {
            return "context is not compact: \(self)"
        }
        return nil
    }
}
