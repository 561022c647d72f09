import Causality
import Coordinator
import NIOCore
import RedisCommands

/// What a command that only reads tells about a key.
enum Reading {
    /// The value if it is a string. A collection is an error for `GET`, and null for `MGET`.
    case string(rejectsCollections: Bool)
    /// The reply of a command for the value.
    indirect case command(ValueCommand, [ByteBuffer])
    /// An array with the replies of several such commands.
    indirect case commands(ReadOnlyTransaction)
    case siblings
    /// The bytes of the key and of all of its values.
    case size(ofKey: Int)

    /// Describes the object of a read. Times are in milliseconds since 1970.
    ///
    /// - Parameters:
    ///   - object: What the read has returned.
    ///   - latest: The index of its value at the time `sent`.
    ///   - sent: A time before the node got the read, by which values count as expired. Only the node may find a value
    ///     expired later than that, because it then makes sure that no slow renewal brings the value back.
    ///   - now: Returns the current time, from which a time to live counts.
    func reply(for object: Object, latest: Int?, at sent: UInt64, now: () -> UInt64) -> Reply {
        switch self {
        case .string(let rejectsCollections):
            guard let latest, case .value(let bytes, let type) = object.siblings[latest].content else { return .null }
            if type.isEmpty || ValueKind(contentType: type) == .string { return .bulk(bytes) }
            return rejectsCollections ? .wrongType : .null
        case .command(let command, let arguments):
            var state = ProgramState(reading: latest.map { object.siblings[$0] }, at: now())
            return command.run(arguments, on: &state)
        case .commands(let transaction):
            return transaction.reply(for: ProgramState(reading: latest.map { object.siblings[$0] }, at: now()))
        case .siblings:
            return .array(object.isDeleted(at: sent) ? [] : Self.siblings(of: object.ended(at: sent)))
        case .size(let keyBytes):
            return latest == nil ? .null : .integer(keyBytes + object.valueByteCount)
        }
    }

    /// Describes each sibling, beginning with the one that `GET` returns.
    private static func siblings(of object: Object) -> [Reply] {
        object.siblings.sorted { ($0.timestamp, $0.dot) > ($1.timestamp, $1.dot) }.map { sibling in
            .fields([
                "value": .optional(sibling.value),
                "written": .integer(Int(clamping: sibling.timestamp.milliseconds)),
                "expires": .integer(sibling.expiry == 0 ? -1 : Int(clamping: sibling.expiry)),
            ])
        }
    }
}

extension ProgramState {
    /// Creates the state for commands that only read. Its time is not later than the expiry of the value.
    init(reading sibling: Sibling?, at now: UInt64) {
        guard let sibling, case .value(let bytes, let contentType) = sibling.content else {
            self.init(nil, wall: now, valueByteLimit: 0)
            return
        }
        self.init(
            Value(bytes, contentType: contentType, expiry: sibling.expiry),
            wall: sibling.expiry == 0 ? now : min(now, sibling.expiry), valueByteLimit: 0)
    }
}

extension Object {
    /// The size of the values of all siblings, in bytes.
    var valueByteCount: Int { siblings.reduce(0) { $0 + ($1.value?.readableBytes ?? 0) } }
}

extension Sibling {
    /// The value, or `nil` for a tombstone.
    var value: ByteBuffer? {
        if case .value(let bytes, _) = content { bytes } else { nil }
    }
}
