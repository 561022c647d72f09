import Testing
import Toystore
import ToystoreSessions

@Suite("The session cache", .timeLimit(.minutes(1)))
struct SessionCacheTests {
    @Test("An update that began before the end of a session does not revive it")
    func endWins() async throws {
        try await withNode { node in
            let sessions = SessionCache(of: User.self, in: node, lifetime: .seconds(3600))
            let id = try await sessions.begin(User(name: "Ada"))
            let expiry = try #require(try await node.get("session/\(id.rawValue)").latest?.expiry)
            try await sessions.update(id) { user in
                try await sessions.end(id)
                user.visits += 1
            }
            #expect(try await sessions.session(for: id) == nil)
            // The update cannot outlive the marker.
            #expect(try await node.get("session/\(id.rawValue)").values.map(\.expiry) == [expiry, expiry])
        }
    }

    @Test("Of concurrent updates the last wins, and the next one leaves a single value")
    func concurrentUpdates() async throws {
        try await withNode { node in
            let sessions = SessionCache(of: User.self, in: node, lifetime: .seconds(3600), prefix: "")
            let id = try await sessions.begin(User(name: "Ada"))
            try await sessions.update(id) { user in
                try await sessions.update(id) { $0.visits = 10 }
                user.visits = 20
            }
            #expect(try await sessions.update(id) { $0.visits += 1 }?.visits == 21)
            #expect(try await node.get(id.rawValue).values.count == 1)
        }
    }

    @Test("A session expires, and an unknown one leaves nothing in the store")
    func expiry() async throws {
        try await withNode { node in
            let sessions = SessionCache(of: User.self, in: node, lifetime: .milliseconds(1))
            let id = try await sessions.begin(User(name: "Ada"))
            try await wait { try await sessions.session(for: id) == nil }

            let unknown = try #require(SessionID(rawValue: String(repeating: "0", count: 32)))
            try await sessions.end(unknown)
            #expect(try await sessions.update(unknown) { $0.visits += 1 } == nil)
            #expect(try await node.get("session/\(unknown.rawValue)").values.isEmpty)
        }
    }

    @Test("IDs differ, and only their own form is accepted from a client")
    func identifiers() async throws {
        try await withNode { node in
            let sessions = SessionCache(of: Int.self, in: node, lifetime: .seconds(60))
            let (first, second) = (try await sessions.begin(1), try await sessions.begin(1))
            #expect(first != second && SessionID(rawValue: first.rawValue) == first)
            for text in ["", first.rawValue + "0", "/" + first.rawValue.dropFirst(), String(repeating: "é", count: 16)]
            {
                #expect(SessionID(rawValue: text) == nil)
            }
        }
    }
}
