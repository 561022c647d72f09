import StateMachines
import TableEngine
import TableItems

/// What the clients of streams have sent and seen.
struct StreamHistory {
    struct Time {
        let instant: Int64
        /// The slowest clock, in milliseconds since 1970.
        let wall: UInt64
    }

    struct Reply {
        let request: StreamRequest
        let outcome: TableOutcome
        let began: Int64
        let ended: Time
        /// Whether a store has been full, so that records may have gone early.
        let followsFullStore: Bool
    }

    let limits: TableLimits
    /// The most milliseconds by which a clock is ahead of the slowest.
    let clockError: UInt64
    /// When each stream was asked for, and when it first had a cause to end. Neither is iterated.
    var beginnings: [UInt64: Time] = [:]
    var endings: [UInt64: Time] = [:]
    /// In the order of their arrival.
    var replies: [Reply] = []

    /// Returns whether any clock can have shown before a reply that some milliseconds have passed.
    func mayHavePassed(_ age: UInt64, since wall: UInt64, before reply: Reply) -> Bool {
        reply.ended.wall + clockError > wall + age
    }
}

extension TableOutcome {
    var streamAnswer: StreamAnswer? { if case .success(.stream(let answer)) = self { answer } else { nil } }
}

extension TableStream {
    var hasEnded: Bool { phase == .disabling || phase == .disabled }
}

extension StreamRecord {
    /// The position of the record before it.
    var start: UInt64 { position &- UInt64(note.packed.readableBytes) }
}
