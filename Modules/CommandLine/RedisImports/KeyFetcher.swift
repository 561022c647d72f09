import CommandSupport
import FoundationEssentials
import NIOCore
import RDBFormat
import RedisCommands

/// Reads the current keys of a server as an ordinary client, with `DUMP`.
final class KeyFetcher {
    enum Fetched {
        case absent
        case refused(String)
        case found(Payload)
    }

    /// A value that stays in the spool until the next fetch.
    struct Payload {
        let spool: Spool
        /// Without the footer.
        let place: Range<Int>
        let version: Int
        let expiry: UInt64

        func key(named name: ByteBuffer, in database: Int) throws -> RDBKey {
            let value: RDBValue = try RDBValue(payload: RDBInput(spool.source(place)), version: version)
            return RDBKey(database: database, name: name, expiry: expiry, value: value)
        }
    }

    /// A proxy may accept `SELECT` with any number.
    private static let databaseLimit: Int = 1024

    private let server: RedisServer
    private let console: Console
    private var link: RedisLink
    private var selected: Int = 0
    /// Whether the server has `PEXPIRETIME`, as from Redis 7.0 on.
    private let tellsExpiry: Bool

    init(of server: RedisServer, on console: Console) throws {
        (self.server, self.console, link) = (server, console, try RedisLink(to: server, on: console))
        link.send([.words("PEXPIRETIME toystore")])
        tellsExpiry = try link.ifAllowed { try $0.number(":") } != nil
    }

    func fetch(_ names: [ByteBuffer], in database: Int) throws -> [Fetched] {
        try ask(in: database) {
            link.send(names.flatMap { [.words("DUMP") + [$0], .words(tellsExpiry ? "PEXPIRETIME" : "PTTL") + [$0]] })
            return try names.map { _ in try receive() }
        }
    }

    /// Returns the keys of a command; `nil` if it has none.
    func keys(of command: [ByteBuffer]) throws -> [ByteBuffer]? {
        try ask(in: selected) {
            link.send([.words("COMMAND GETKEYS") + command])
            return try link.ifAllowed { try $0.strings().strings }
        }
    }

    /// Makes a snapshot key by key, for a server that does not send one.
    func scan(report: RedisImportReport) throws -> Snapshot {
        let spool: Spool = Spool(on: console)
        var progress: BulkProgress = BulkProgress(on: console)
        for database in try databases() {
            var cursor: ByteBuffer = ByteBuffer(string: "0")
            repeat {
                let names: [ByteBuffer]
                (cursor, names) = try page(at: cursor, in: database)
                for (name, fetched) in zip(names, try fetch(names, in: database)) {
                    if let flaw = try add(fetched, named: name, in: database, to: spool) {
                        report.omit(key: name, in: database, because: flaw)
                    }
                }
                progress.show("\(Quantity.bytes(UInt64(spool.count))) read", part: nil)
            } while cursor.decimal != 0
        }
        progress.clear()
        if spool.count == 0 { try spool.append(RDBFraming.header(for: 0)) }
        try spool.append(RDBFraming.end)
        return try Snapshot(in: spool, on: console)
    }

    /// Returns the databases that may have keys. Unless `INFO` names some, these are all that can be selected.
    private func databases() throws -> [Int] {
        if let only = server.database { return [only] }
        let listed = try link.ifAllowed { try $0.info("keyspace") }?.keys.compactMap { Int($0.dropFirst(2)) }
        if let listed, !listed.isEmpty { return listed.sorted() }
        for number in 0...Self.databaseLimit {
            do {
                try link.call("SELECT \(number)")
                selected = number
            } catch let refusal as RedisLink.Refusal {
                guard number > 0, refusal.code == "ERR" else { break }
                return Array(0..<number)
            }
        }
        throw CommandFailure(
            .cannotServe,
            "nothing was imported: neither INFO nor SELECT tells which databases \(server.name) has. Name one, as with "
                + "/0 at the end of the URL.")
    }

    private func page(at cursor: ByteBuffer, in database: Int) throws -> (ByteBuffer, [ByteBuffer]) {
        try ask(in: database) {
            link.send([.words("SCAN") + [cursor] + .words("COUNT 100")])
            guard try link.number("*") == 2, let next = try link.string(limit: 64),
                case (let names, true) = try link.strings()
            else { throw link.malformed }
            return (next, names)
        }
    }

    /// Adds a key to a snapshot, or returns why it cannot.
    private func add(_ fetched: Fetched, named name: ByteBuffer, in database: Int, to spool: Spool) throws -> String? {
        if case .refused(let reason) = fetched { return reason }
        guard case .found(let payload) = fetched else { return nil }
        do {
            let key: RDBKey = try payload.key(named: name, in: database)
            try key.value.skip()
            if spool.count == 0 { try spool.append(RDBFraming.header(for: payload.version)) }
            try spool.append(RDBFraming.beginning(of: key, type: payload.spool.read(payload.place.prefix(1))))
            try spool.append(all: payload.spool.source(payload.place.dropFirst()))
            return nil
        } catch let failure as RDBFailure {
            return failure.reason
        }
    }

    private func receive() throws -> Fetched {
        let dumped: Result<Range<Int>?, any Error> = Result { try link.place() }
        do {
            let time: Int = try link.number(":")
            guard let place = try dumped.get(), time >= -1 else { return .absent }
            let now: UInt64 = tellsExpiry ? 0 : UInt64(Date.now.timeIntervalSince1970 * 1000)
            let footer: RDBInput.Source = link.spool.source(place.suffix(DumpPayload.footerBytes))
            // It may lie in two files.
            let bytes: ByteBuffer = try ByteBuffer(
                bytes: Array(footer().readableBytesView) + footer().readableBytesView)
            return .found(
                Payload(
                    spool: link.spool, place: place.dropLast(DumpPayload.footerBytes),
                    version: DumpPayload.version(inFooter: bytes), expiry: time == -1 ? 0 : now + UInt64(time)))
        } catch let refusal as RedisLink.Refusal {
            return .refused("the server answers: \(refusal.text)")
        }
    }

    /// Runs reads, and once more if the connection has ended, as it does when it is idle.
    private func ask<Value>(in database: Int, _ reads: () throws -> Value) throws -> Value {
        func attempt() throws -> Value {
            link.spool.release(before: link.position)
            if exchange(&selected, with: database) != database { try link.call("SELECT \(database)") }
            return try reads()
        }
        do {
            return try attempt()
        } catch is RedisLink.Lost {
            (link, selected) = (try RedisLink(to: server, on: console), 0)
            return try attempt()
        }
    }
}
