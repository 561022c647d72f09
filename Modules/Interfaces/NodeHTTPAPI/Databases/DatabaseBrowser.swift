import ConnectionAdmission
import NIOCore
import NIOHTTP1
import NodeGate
import RedisCommands

/// Answers the routes below `/v1/databases` for one client.
struct DatabaseBrowser {
    private struct Summary: Encodable {
        let name: String
        /// Only an atomic database counts its keys.
        var keys: Int?
        var empty: Bool?
    }

    let api: HTTPAPI
    let client: RequestContext
    let eventLoop: any EventLoop

    /// Throws if the task is cancelled, or the gate refuses.
    func reply(to request: DatabaseRequest) async throws -> Reply {
        do {
            let document: any Encodable = try await document(for: request)
            return api.answers.haveRoom ? Reply(.ok, json: document) : Reply(api.noRoom)
        } catch let problem as Problem {
            return Reply(problem)
        }
    }

    private func document(for request: DatabaseRequest) async throws -> any Encodable {
        switch request.resource {
        case .databases:
            try api.gate.admit(ClientOperation(.status), in: client)
            let names: [DatabaseName] = DatabaseName.all.filter(isReadable)
            guard request.flags.contains(.sizes) else { return ["databases": names.map { Summary(name: $0.text) }] }
            return ["databases": await summaries(of: names)]
        case .keys where request.database.isAtomic:
            return try await AtomicDatabaseScan(request: request, reader: reader(of: request.database)).listing()
        case .keys:
            return try await SharedDatabaseWalk(request, by: client).listing(at: api.gate)
        case .value:
            return try await AtomicValueRead.page(for: request, from: reader(of: request.database))
        }
    }

    private func reader(of database: DatabaseName) -> AtomicDatabaseReader {
        AtomicDatabaseReader(number: database.number, gate: api.gate, client: client, eventLoop: eventLoop)
    }

    private func walkToFirstKey(of database: DatabaseName) -> SharedDatabaseWalk {
        var request: DatabaseRequest = DatabaseRequest(.keys)
        (request.database, request.limit, request.flags) = (database, 1, [.granted])
        return SharedDatabaseWalk(request, by: client)
    }

    private func isReadable(_ database: DatabaseName) -> Bool {
        guard database.isAtomic else { return !walkToFirstKey(of: database).grantedPrefixes.isEmpty }
        return client.caller?.may(write: false, atomicDatabase: database.number) ?? true
    }

    /// Asks the databases concurrently, because each one without a quorum takes a timeout. Those have only a name.
    private func summaries(of names: [DatabaseName]) async -> [Summary] {
        await withTaskGroup(of: (Int, Summary?).self) { group in
            for (index, name) in names.enumerated() { group.addTask { (index, try? await summary(of: name)) } }
            var summaries: [Summary] = names.map { Summary(name: $0.text) }
            for await case (let index, let summary?) in group { summaries[index] = summary }
            return summaries
        }
    }

    private func summary(of database: DatabaseName) async throws -> Summary {
        guard database.isAtomic else {
            let page: DatabaseListing = try await walkToFirstKey(of: database).listing(at: api.gate)
            return Summary(name: database.text, empty: page.keys.isEmpty && page.next != nil ? nil : page.keys.isEmpty)
        }
        let count: Int? = try await reader(of: database).run(.sizes).parts.first?.wholeNumber
        return Summary(name: database.text, keys: count, empty: count.map { $0 == 0 })
    }
}
