import Coordinator
import RowGroups
import StateMachines

/// Checks a ``KeyPart``, and writes it into a draft. It ignores the time, so a key cannot expire between two parts.
struct KeyImport {
    let part: KeyPart
    let database: RowDatabase

    func write() throws { try namingKey(writeRecord) }

    /// Does the same, but a first part replaces the key, and one without items removes it.
    func merge() throws {
        let key: ByteBuffer = part.name.hashed
        if !part.continues, let old = try database.access[.records].value(for: key).map(KeyRecord.init) {
            if old.number != 0 { try database.access[.contents][old.number].removeAll() }
            try database.expiries.move(key, from: old.expiry, to: 0)
            try database.access[.records].remove(key)
        }
        if !part.items.isEmpty { try write() }
    }

    /// Writes only the rows of a whole collection, and returns a record for them.
    func writeContents() throws -> KeyRecord? { try namingKey { try writeCollection(after: nil) } }

    private func namingKey<Value>(_ body: () throws -> Value) throws -> Value {
        let reason: String
        do {
            return try body()
        } catch let error as CommandError {
            reason = String(error.text.drop { $0 != " " }.dropFirst())
        } catch let error as GroupFailure where error.kind == .tooLarge {
            reason = error.reason
        }
        throw GroupFailure(.invalid, "key \(part.name.excerpt.debugDescription): \(reason)")
    }

    private func writeRecord() throws {
        guard part.name.readableBytes <= RequestLimits.keyBytes else {
            throw CommandError("a key has at most \(RequestLimits.keyBytes) bytes")
        }
        let key: ByteBuffer = part.name.hashed
        let old: KeyRecord? = try database.access[.records].value(for: key).map(KeyRecord.init)
        guard old?.kind == (part.continues ? part.kind : nil) else {
            throw CommandError(
                part.continues ? "it continues a \(part.kind.rawValue) that has not begun" : "it occurs twice")
        }
        guard var record = part.kind == .string ? try writeString() : try writeCollection(after: old) else {
            throw CommandError("it has no items")
        }
        (record.stamp, record.expiry) = (database.nextStamp(), old?.expiry ?? part.expiry)
        try database.keepNumbers()
        try database.expiries.move(key, from: old?.expiry ?? 0, to: record.expiry)
        try database.access[.records].set(key, to: record.encoded)
    }

    private func writeString() throws -> KeyRecord? {
        guard part.items.count == 1, !part.continues else { throw CommandError("a string must have one item") }
        let value: StoredValue = try StoredValue(named: part.name, in: database)
        try value.store(items(of: 1)[0][0])
        return value.record
    }

    private func writeCollection(after old: KeyRecord?) throws -> KeyRecord? {
        let number: UInt64 = try old?.number ?? database.unusedNumber()
        func change<View: RowCollection>(_ body: (View) throws -> Void) throws -> KeyRecord? {
            let view: View = try View(in: database.access[.contents][number], of: part.kind, state: old?.state)
            try body(view)
            return view.state.map { KeyRecord(kind: part.kind, expiry: 0, number: number, state: $0) }
        }
        switch part.kind {
        case .list:
            return try change { (list: RowList) in try list.push(items(of: 1).map { $0[0] }[...], atEnd: true) }
        case .hash, .set, .sortedSet:
            return try change { (members: RowMembers) in
                try members.update(items(of: part.kind == .set ? 1 : 2).map(member))
            }
        case .stream:
            return try change { (stream: RowStream) in
                for item in part.items { try StreamItems(stream: stream).add(item) }
            }
        case .string, .unknown:
            throw CommandError("its type is unknown")
        }
    }

    private func items(of length: Int) throws -> [[ByteBuffer]] {
        guard part.items.contains(where: { $0.count != length }) else { return part.items }
        throw CommandError("each item of a \(part.kind.rawValue) must be \(length == 1 ? "a string" : "a pair")")
    }

    private func member(_ item: [ByteBuffer]) throws -> Member {
        guard part.kind == .sortedSet else { return Member(name: item[0], value: item.dropFirst().first) }
        return Member(name: item[0], score: try item[1].real(orFail: "a score is not a number"))
    }
}
