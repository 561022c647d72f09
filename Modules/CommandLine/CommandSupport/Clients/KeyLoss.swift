import ClusterBackup
import ClusterClient
import NodeControl
import Ring
import StateMachines

/// What the members report of plain keys that are damaged or lost.
package struct KeyLoss {
    private static let patience: Duration = .seconds(60)
    /// Members do not announce that they have stored a change, or that a repair has ended.
    private static let pause: Duration = .milliseconds(250)

    /// The reports, in the order of the members' names.
    package private(set) var members: [(name: String, loss: StoreLoss)] = []
    /// The members that have not reported: they are down, or answer only administrators.
    package private(set) var unreported: [String] = []

    /// Asks all members, which first carry out the action.
    package init(_ action: StoreLoss.Action = .list, through links: MemberLinks) async throws(ClientFailure) {
        for member in Self.members(of: links) {
            if let loss = try await Self.ask(member.id, to: action, through: links) {
                members.append((member.name, loss))
            } else {
                unreported.append(member.name)
            }
        }
    }

    /// Has all members read their logs, and returns what is damaged once they have restored what they can.
    package static func examine(through links: MemberLinks, on console: Console) async throws -> KeyLoss {
        var progress: BulkProgress = BulkProgress(on: console)
        defer { progress.clear() }
        for member in members(of: links) {
            var position: UInt64? = 0
            while let from = position {
                progress.show("\(member.name) reads segment \(from >> 32) of its log", part: nil)
                position = try await ask(member.id, to: .examine, from: from, through: links)?.next
            }
        }
        let deadline: ContinuousClock.Instant = .now + patience
        while true {
            let found: KeyLoss = try await KeyLoss(through: links)
            guard found.members.contains(where: \.loss.isChanging), .now < deadline else { return found }
            try await Task.sleep(for: pause)
        }
    }

    /// The damaged keys in the order of their tokens, each with its name if any member can read that.
    package var keys: [StoreLoss.Key] {
        let all = Dictionary(members.flatMap(\.loss.keys).map { ($0.token, $0) }) { $0.name == nil ? $1 : $0 }
        return all.values.sorted { UInt64($0.token) ?? 0 < UInt64($1.token) ?? 0 }
    }

    /// The partitions whose last holders were removed.
    package var partitions: [Int] { Set(members.flatMap(\.loss.partitions)).sorted() }

    /// The members that have lost records of unknown keys.
    package var lackingUnknownKeys: [String] { members.filter(\.loss.lacksUnknownKeys).map(\.name) }

    /// Has the members give up what they have reported, and returns once each of them has said that it is gone.
    package func accept(_ action: StoreLoss.Action, through links: MemberLinks) async throws {
        func isOpen(_ loss: StoreLoss) -> Bool {
            action == .acceptPartitions ? !loss.partitions.isEmpty : loss.hasRecords
        }
        let concerned: [String] = members.filter { isOpen($0.loss) }.map(\.name)
        let deadline: ContinuousClock.Instant = .now + Self.patience
        while !concerned.isEmpty {
            let later: KeyLoss = try await KeyLoss(action, through: links)
            let open: [(name: String, reason: String)] =
                later.members.filter { isOpen($0.loss) }.map { ($0.name, $0.loss.obstacle ?? "see toystore status") }
                + later.unreported.filter(concerned.contains).map { ($0, "it does not answer") }
            guard let first = open.first else { return }
            guard .now < deadline else {
                throw CommandFailure(.cannotServe, "\(first.name) has not given up what it has lost: \(first.reason).")
            }
            try await Task.sleep(for: Self.pause)
        }
    }

    private static func members(of links: MemberLinks) -> [Member] {
        links.cluster.membership.records.filter(\.effectiveState.isInRing).sorted { $0.name < $1.name }
    }

    private static func ask(
        _ member: NodeID, to action: StoreLoss.Action, from position: UInt64? = nil, through links: MemberLinks
    ) async throws(ClientFailure) -> StoreLoss? {
        var request: RepairRequest = RepairRequest(local: true)
        (request.loss, request.position) = (action, position)
        do throws(ClientFailure) {
            let client: ToystoreClient = try links.client(of: member, in: links.cluster)
            let json: ByteBuffer = try await client.repair(ByteBuffer(string: request.json))
            return (try? NodeJSON.decode(RepairStatus.self, from: json))?.loss
        } catch {
            // A reader of tables may look for their losses.
            guard !error.isDenied || action == .list || action == .examine else { throw error }
            return nil
        }
    }
}

extension StoreLoss.Key {
    /// The key's name in quotes, or its token.
    package var title: String {
        name.map { "the key \(CommandSupport.Key(bytes: ByteBuffer(bytes: $0)).quoted)" }
            ?? "the key with the token \(token)"
    }
}
