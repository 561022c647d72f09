import Causality
import RowGroups
import StateMachines
import TableItems

/// Reads entries of streams from the catalogue.
struct FindStreams: Step {
    static let kind: StepKind = .findStreams
    static let isRead: Bool = true

    let keys: KeyRange

    func run(in context: StepContext) throws(GroupFailure) -> [TableStream] { try context.values(in: keys) }
}

/// Marks the streams whose logs are closed, and forgets old ones. Returns some that have yet to be closed.
struct TidyStreams: Step {
    static let kind: StepKind = .tidyStreams
    static let isRead: Bool = true
    private static let closingLimit: Int = 16

    /// `nil` for all tables.
    let table: String?
    let closed: [UInt64]

    func run(in context: StepContext) throws(GroupFailure) -> [TableStream] {
        let age = context.limits.recordAge
        var closing: [TableStream] = []
        var disabled: [TableStream] = []
        for var stream: TableStream in try context.values(in: StreamName.keys(of: table)) {
            switch stream.phase {
            case .disabling where closed.contains(stream.id):
                stream.phase = .disabled
                stream.endTime = context.time.latest ?? .max
                try context.streams.store(stream)
            case .disabling:
                closing.append(stream)
            case .disabled:
                // The clock was unchecked, or has gone back.
                if let now = context.time.latest, stream.endTime > now + age {
                    stream.endTime = now
                    try context.streams.store(stream)
                }
                disabled.append(stream)
            case .enabling, .enabled: break
            }
        }
        if table == nil, !disabled.isEmpty { try forgetOldest(of: disabled, in: context) }
        // At random, so that streams which keep failing do not hold up the others.
        var generator = SeededGenerator(seed: context.rows.seed)
        return Array(closing.shuffled(using: &generator).prefix(Self.closingLimit))
    }

    /// Forgets the streams that have expired, and further ones if there are too many. Their logs expire by themselves.
    private func forgetOldest(of disabled: [TableStream], in context: StepContext) throws(GroupFailure) {
        let excess = try context.rows.count(in: RowKeys.all(.stream)) - context.limits.streamCount
        for (place, stream) in disabled.sorted(by: { $0.endTime < $1.endTime }).enumerated() {
            let hasExpired = context.hasPassed(context.limits.recordAge, since: stream.endTime)
            guard place < excess || hasExpired, context.rows.hasRoom else { return }
            try context.rows.remove(stream.name.key)
        }
    }
}

/// Replaces a stream whose log and outboxes do not fit together. Returns whether the outboxes are of no more use.
struct BreakStream: Step {
    static let kind: StepKind = .breakStream
    static let isRead: Bool = true

    let stream: UInt64

    func run(in context: StepContext) throws(GroupFailure) -> Bool {
        let tables: [Table] = try context.values(in: RowKeys.all(.item))
        guard let table = tables.first(where: { $0.openStream?.id == stream }) else {
            return try !context.streams.all().contains { $0.id == stream && $0.phase == .disabling }
        }
        try context.changeState { $0.version += 1 }
        var generator = SeededGenerator(seed: context.rows.seed)
        let renewed = try context.streams.renew(in: table, from: &generator)
        try context.rows.set(LookUp.key(of: table.schema.name), to: renewed.packed)
        return false
    }
}

extension FindStreams {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(keys: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(keys) }
}

extension TidyStreams {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(table: buffer.unpack(), closed: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(table, closed) }
}

extension BreakStream {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream) }
}
