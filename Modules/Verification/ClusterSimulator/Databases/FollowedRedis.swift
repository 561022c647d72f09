import Histories
import RedisCommands
import RowGroups
import StateMachines

/// An import that replaces a database by a draft, and then passes on the commands of a Redis: each counts, and gives
/// the counter a short expiry. It repeats what has no answer, and begins again if the database does not follow it.
final class FollowedRedis: DatabaseWorkload {
    private static let database: Int = 1
    private static let commands: [String] = ["INCR count", "PEXPIRE count 5"]

    private let clients: DatabaseClients
    private var draft: UInt64 = 0
    /// The steps that are left before the database follows.
    private var opening: ArraySlice<CopyRequest.Action> = []
    private var count: Int = 0
    /// What a read has found since the last replay. Only the next one shows that the database was still following.
    private var seen: Reply?
    private var isWaiting: Bool = false

    init(_ clients: DatabaseClients) {
        self.clients = clients
    }

    func start() {
        beginAgain()
        clients.repeatedly { [unowned self] in
            guard !exchange(&isWaiting, with: true) else { return }
            guard let action = opening.popFirst() else { return replay() }
            send(CopyRequest(action, in: Self.database, copy: draft)) { [unowned self] _ in isWaiting = false }
        }
    }

    func audit(then next: @escaping () -> Void) { ExpiringKeys.audit(database: Self.database, of: clients, then: next) }

    private func beginAgain() {
        draft += 1
        opening = [.draft, .follow, .replace, .release]
        count = 0
        seen = nil
        isWaiting = false
    }

    private func replay() {
        var request = CopyRequest(.replay, in: Self.database, copy: draft)
        request.number = UInt64(count * Self.commands.count)
        for command in Self.commands { request.bytes.writeStrings(DatabaseClients.words(command)) }
        send(request) { [unowned self] answer in
            guard let answer else { return isWaiting = false }
            guard answer.installed == draft else { return beginAgain() }
            if let seen = seen.take()?.numbers {
                clients.expect(seen == [count], .followersApplyOnce, "\(count) increments have given \(seen)")
            }
            count += 1
            clients.send("GET count", to: Self.database) { [unowned self] outcome in
                if case .reply(let reply) = outcome { seen = reply }
                isWaiting = false
            }
        }
    }

    private func send(_ request: CopyRequest, then next: @escaping (CopyAnswer?) -> Void) {
        clients.perform(GroupRequest(program: request.encoded), on: Self.database) { outcome in
            if case .done(let output) = outcome { next(try? CopyAnswer(decoding: output)) } else { next(nil) }
        }
    }
}
