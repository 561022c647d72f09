import StateMachines

/// `XREAD [COUNT count] [BLOCK milliseconds] STREAMS key … ID …`, and `XREADGROUP GROUP group consumer [NOACK] …`
struct StreamReads {
    static let all: [DatabaseCommand] = [
        .read("xread", -4, keys: (0, 0, 0), read).blocking { try Self($0).patience },
        .write("xreadgroup", -7, keys: (0, 0, 0), read).blocking { try Self($0).patience },
    ]

    private var patience: Duration?
    private var limit: Int = .max
    private var reader: (group: ByteBuffer, consumer: ByteBuffer)?
    private var needsAcknowledgement: Bool = true
    /// The indices of the keys. Their IDs follow.
    private var keys: Range<Int> = 0..<0

    private init(_ arguments: [ByteBuffer], isInScript: Bool = false) throws {
        let isForGroup: Bool = arguments[0].keyword == "xreadgroup"
        var rest: ArraySlice<ByteBuffer> = arguments[1...]
        while keys.isEmpty {
            let option: String = rest.popFirst()?.keyword ?? ""
            switch (option, rest.count) {
            case ("block", 1...) where isInScript:
                throw CommandError("\(arguments[0].excerpt) command is not allowed with BLOCK option from scripts")
            case ("block", 1...):
                patience = try DatabaseCall.patience(
                    milliseconds: rest.removeFirst().integer(orFail: "timeout is not an integer or out of range"))
            case ("count", 1...): limit = try rest.removeFirst().integer()
            case ("group", 2...) where isForGroup: reader = (rest.removeFirst(), rest.removeFirst())
            case ("noack", _) where isForGroup: needsAcknowledgement = false
            case ("group", 2...), ("noack", _):
                throw CommandError(
                    "The \(option.uppercased()) option is only supported by XREADGROUP. You called XREAD instead.")
            case ("streams", 1...) where rest.count.isMultiple(of: 2): keys = rest.indices.prefix(rest.count / 2)
            case ("streams", 1...):
                throw CommandError(
                    "Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.")
            default: throw CommandError.syntax
            }
        }
        if limit <= 0 { limit = .max }
        if isForGroup, reader == nil { throw CommandError("Missing GROUP option for XREADGROUP") }
    }

    private static func read(_ call: DatabaseCall) throws -> Reply {
        let reads: Self = try Self(call.arguments, isInScript: call.database.isInScript)
        let starts: [(key: Int, id: StreamID?)] = try reads.readyKeys(call).map {
            ($0, try reads.start(ofKey: $0, call))
        }
        var found: [Reply] = []
        for (key, id) in starts {
            if let entries = try reads.entries(ofKey: key, after: id, call) {
                found += [.bulk(call[key]), .array(entries.map(\.reply))]
            }
        }
        guard found.isEmpty else { return .keyed(found) }
        guard reads.patience != nil, call.mayWait else { return .nullArray }
        var fixed: [ByteBuffer] = call.arguments
        for case (let key, let id?) in starts where fixed[key + reads.keys.count].keyword == "$" {
            fixed[key + reads.keys.count] = id.text
        }
        call.database.wait = RowDatabase.Wait(
            values: try call.values(reads.keys), endsAtRemoval: reads.reader != nil,
            replacement: fixed == call.arguments ? nil : fixed)
        return .nullArray
    }

    /// Returns the indices of the keys to read. After a wait, that is the one which has changed.
    private func readyKeys(_ call: DatabaseCall) throws -> [Int] {
        guard let key = keys.first(where: { call[$0] == call.wakingName }) else { return Array(keys) }
        let isStream: Bool = try call.value(key).kind == .stream
        guard let reader else { return isStream ? [key] : [] }
        guard isStream else { throw CommandError("the stream key no longer exists", code: "UNBLOCKED") }
        guard try ConsumerGroup.find(reader.group, of: call.value(key).stream()) != nil else {
            throw CommandError("the consumer group this client was blocked on no longer exists", code: "NOGROUP")
        }
        return [key]
    }

    /// Returns the ID after which a stream is read; `nil` for the entries that its group has not delivered.
    private func start(ofKey key: Int, _ call: DatabaseCall) throws -> StreamID? {
        let stream: RowStream = try call.value(key).stream()
        if let reader { _ = try call.group(reader.group, ofKey: key, remark: " in XREADGROUP with GROUP option") }
        switch (call[key + keys.count].keyword, reader) {
        case ("$", nil): return stream.lastID
        case (">", _?): return nil
        case ("$", _?):
            throw CommandError(
                "The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer "
                    + "by specifying a proper ID, or use the > ID to get new messages. "
                    + "The $ ID would just return an empty result set.")
        case (">", nil):
            throw CommandError(
                "The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.")
        default:
            let id: StreamID = try StreamID(call[key + keys.count])
            return reader != nil && id == .max ? nil : id
        }
    }

    /// Returns what the reply has for a stream; `nil` if it leaves that out.
    private func entries(ofKey key: Int, after id: StreamID?, _ call: DatabaseCall) throws -> [RowStream.Entry]? {
        let stream: RowStream = try call.value(key).stream()
        guard let (name, consumer) = reader else {
            return try id.map { try stream.entries(in: $0.laterKeys, limit: limit) }.flatMap { $0.isEmpty ? nil : $0 }
        }
        var group: ConsumerGroup = try call.group(name, ofKey: key)
        let entries: [RowStream.Entry] =
            if let id { try redeliver(after: id, to: consumer, of: group, call) } else {
                try stream.entries(in: group.lastID.laterKeys, limit: limit)
            }
        guard id != nil || !entries.isEmpty else { return nil }
        try call.admit(consumer, to: group, ofKey: key, isActive: !entries.isEmpty)
        guard id == nil else { return entries }
        for entry in entries {
            group.advance(to: entry.id)
            if needsAcknowledgement {
                try group.assign(ConsumerGroup.Pending(id: entry.id, consumer: consumer, delivered: call.now))
            }
        }
        try group.save()
        return entries
    }

    private func redeliver(after id: StreamID, to consumer: ByteBuffer, of group: ConsumerGroup, _ call: DatabaseCall)
        throws -> [RowStream.Entry]
    {
        try group.pending(in: id.laterKeys, of: consumer, limit: limit).map { pending in
            let entry: RowStream.Entry = try group.stream.entry(pending.id)
            if entry.fields != nil {
                try group.assign(
                    ConsumerGroup.Pending(
                        id: entry.id, consumer: consumer, delivered: call.now, deliveries: pending.deliveries &+ 1))
            }
            return entry
        }
    }
}
