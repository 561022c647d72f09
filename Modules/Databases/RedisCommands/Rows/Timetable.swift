import StateMachines

/// Keys in the order of the times at which they end, in milliseconds since 1970.
struct Timetable {
    let section: Section

    /// Changes the time of a key. With 0, it is not in the table.
    func move(_ key: ByteBuffer, from old: UInt64, to new: UInt64) throws {
        guard old != new else { return }
        if old != 0 { try section.remove(ByteBuffer(integer: old).followed(by: key)) }
        if new != 0 { try section.set(ByteBuffer(integer: new).followed(by: key)) }
    }

    func keys(before time: UInt64, limit: Int) throws -> [ByteBuffer] {
        try section.rows(Section.everything.before(ByteBuffer(integer: time)), limit: limit).map { $0.key.dropping(8) }
    }

    func count(before time: UInt64) throws -> Int {
        try section.count(in: Section.everything.before(ByteBuffer(integer: time)))
    }

    func firstTime() throws -> UInt64? {
        try section.rows(limit: 1).first.flatMap { $0.key.getInteger(at: $0.key.readerIndex) }
    }
}
