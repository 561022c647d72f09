import Causality
import RowGroups
import StateMachines

/// Runs a ``CopyRequest`` on the rows of its group.
struct CopyRun {
    /// The settings with the ID of the installed draft, the number of a draft's last `writeKeys`, and its source.
    private static let installedKey: ByteBuffer = ByteBuffer(bytes: [128])
    private static let progressKey: ByteBuffer = ByteBuffer(bytes: [129])
    private static let sourceKey: ByteBuffer = ByteBuffer(bytes: [131])
    private static let rowTarget: Int = 2048

    private let request: CopyRequest
    private let database: RowDatabase
    private var rows: GroupRows { database.access.rows }
    private var settings: Section { database.access[.settings] }

    /// Runs a program, or returns `nil` if it is not a ``CopyRequest``.
    static func perform(_ program: ByteBuffer, on rows: GroupRows, at time: CommonTime, within limits: DatabaseLimits)
        throws(GroupFailure) -> ProgramEnd?
    {
        guard program.getInteger(at: program.readerIndex, as: UInt8.self) ?? 0 >= CopyRequest.Action.survey.rawValue,
            let request = try? CopyRequest(decoding: program)
        else { return nil }
        let database: RowDatabase = RowDatabase(
            rows, for: DatabaseStep(.sizes, in: request.database), at: time, within: limits.forUpkeep)
        do {
            return ProgramEnd(try CopyRun(request: request, database: database).answer().encoded)
        } catch {
            throw error as? GroupFailure
                ?? GroupFailure(request.isRead ? .damaged : .invalid, "the data is malformed (\(error))")
        }
    }

    private func answer() throws -> CopyAnswer {
        switch request.action {
        case .survey, .locate:
            if request.copy != 0 { try rows.select(request.copy) }
            var answer: CopyAnswer = try survey()
            answer.bytes.writeInteger(try Following.current(in: database) == nil ? 0 : 1, as: UInt8.self)
            answer.bytes.writeInteger(rows.byteCount)
            return answer
        case .pin:
            try rows.pin(as: request.copy)
            try checkRoomForOthers()
            return try survey()
        case .pinRest:
            // A pin must not be what gives up a lost head.
            guard rows.byteCount > 0 else { throw GroupFailure.rowsAreLost }
            try rows.pin(as: request.copy)
            try checkRoomForOthers()
        case .readRest:
            try rows.select(request.copy)
            let found = try rows.skippingLoss { try KeyExport(of: database, for: request).answer() }
            var answer: CopyAnswer = found.value
            answer.bytes = ByteBuffer(integer: UInt8(found.isWhole ? 0 : 1)).followed(by: answer.bytes)
            return answer
        case .goBack: try rows.goBack(toDraft: request.copy)
        case .draft:
            try rows.beginDraft(as: request.copy)
            try checkRoomForOthers()
        case .release: try rows.release(request.copy)
        case .readRows:
            try rows.select(request.copy)
            return try readRows()
        case .checkRows:
            var answer: CopyAnswer = CopyAnswer()
            answer.next = try readRows().next
            return answer
        case .writeRows: try writeRows()
        case .listKeys, .readKeys:
            if request.action == .readKeys { try rows.select(request.copy) }
            return try KeyExport(of: database, for: request).answer()
        case .writeKeys:
            // An export may be from a node with higher limits.
            database.access.noteStored(DatabaseLimits.storedBytes)
            try writeKeys()
        case .mergeKeys:
            try writeKeys()
            var answer: CopyAnswer = CopyAnswer()
            answer.bytes.writeInteger(database.access.limits.valueBytes)
            return answer
        case .follow:
            try rows.select(request.copy)
            try Following(importer: request.copy).save(in: database)
        case .replay, .unfollow:
            database.isReplaying = true
            return try Following.answer(request, in: database)
        case .install, .replace:
            // A replacement needs none of the old rows, so that it works in a damaged database.
            if try request.action == .replace || survey().keyCount == 0 { try install() }
            return try survey()
        }
        return CopyAnswer()
    }

    /// Throws unless the group can have as many further pins or drafts as the request has to leave.
    private func checkRoomForOthers() throws {
        for index in 0..<request.number { try rows.beginDraft(as: rows.seed &+ index) }
        for index in 0..<request.number { try rows.release(rows.seed &+ index) }
    }

    private func survey() throws -> CopyAnswer {
        var answer: CopyAnswer = CopyAnswer()
        (answer.keyCount, answer.installed) = try (database.access[.records].count(), setting(Self.installedKey))
        answer.source = try settings.value(for: Self.sourceKey).flatMap { $0.getInteger(at: $0.readerIndex) }
        return answer
    }

    private func readRows() throws -> CopyAnswer {
        var (answer, rest, count): (CopyAnswer, KeyRange, Int) = (
            CopyAnswer(), StandbyMark.laterRows.from(request.cursor), 0
        )
        while count < Self.rowTarget, answer.bytes.readableBytes < CopyRequest.byteTarget {
            let found: [GroupRows.Row] = try rows.rows(in: rest, limit: 16)
            guard let last = found.last else { return answer }
            for row in found {
                answer.bytes.writePrefixed(row.key)
                answer.bytes.writePrefixed(row.value)
            }
            (rest, count) = (rest.after(last.key, isReversed: false), count + found.count)
        }
        answer.next = rest.start
        return answer
    }

    private func writeRows() throws {
        try rows.select(request.copy)
        var rest: ByteBuffer = request.bytes
        while rest.readableBytes > 0 {
            try rows.set(rest.decodePrefixed(limit: .max, "key"), to: rest.decodePrefixed(limit: .max, "row"))
        }
        // The copy of a database that was following a Redis does not follow it.
        try settings.remove(Following.key)
        try rows.remove(StandbyMark.key)
    }

    private func writeKeys() throws {
        try rows.select(request.copy)
        guard try setting(Self.progressKey) < request.number else { return }
        try settings.set(Self.progressKey, to: ByteBuffer(integer: request.number))
        var rest: ByteBuffer = request.bytes
        while rest.readableBytes > 0 {
            let key: KeyImport = KeyImport(part: try KeyPart(decoding: &rest), database: database)
            try request.action == .mergeKeys ? key.merge() : key.write()
        }
    }

    private func install() throws {
        try rows.select(request.copy)
        let isImport: Bool = try settings.remove(Self.progressKey)
        try rows.select(nil)
        // An export has only keys, so an import keeps `notify-keyspace-events`.
        let events: KeyEvents? = isImport ? try rows.skippingLoss { try database.events() }.value : nil
        try StandbyMark.keep(in: rows) { () throws(GroupFailure) in try rows.install(draft: request.copy) }
        if let events {
            // The first change makes the database forget what it has read.
            try database.change(events: [])
            try database.change(events: events)
        }
        try settings.set(Self.installedKey, to: ByteBuffer(integer: request.copy))
        try settings.set(Self.sourceKey, to: ByteBuffer(integer: request.number))
    }

    private func setting(_ key: ByteBuffer) throws -> UInt64 {
        var bytes: ByteBuffer? = try settings.value(for: key)
        return try bytes?.decodeInteger("setting") ?? 0
    }
}
