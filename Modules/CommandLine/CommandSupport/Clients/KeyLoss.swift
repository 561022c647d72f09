import Backup
import ClusterClient
import NodeCore
import Ring
import StateMachines

/// What the members report of plain keys that are damaged or lost.
package struct KeyLoss {
    private static let patience: Duration = .seconds(60)

    /// The reports, in the order of the members' names.
    package private(set) var members: [(name: String, loss: StoreLoss)] = []
    /// The members that have not reported: they are down, or run release 0.7.
    package private(set) var unreported: [String] = []

    /// Asks all members, which first carry out the action.
    package init(_ action: StoreLoss.Action = .list, through links: MemberLinks) async throws(ClientFailure) {
        var request: RepairRequest = RepairRequest(local: true)
        request.loss = action
        for member in links.cluster.membership.records.sorted(by: { $0.name < $1.name })
        where member.effectiveState.isInRing {
            do throws(ClientFailure) {
                let client: ToystoreClient = try links.client(of: member.id, in: links.cluster)
                let json: ByteBuffer = try await client.repair(ByteBuffer(string: request.json))
                let status: RepairStatus? = try? NodeJSON.decode(RepairStatus.self, from: json)
                if let loss = status?.loss {
                    members.append((member.name, loss))
                } else {
                    unreported.append(member.name)
                }
            } catch {
                // A reader of tables may look for their losses.
                guard !error.isDenied || action == .list else { throw error }
                unreported.append(member.name)
            }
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

    /// Has all members give up what they report, and returns once none does any more.
    package static func accept(_ action: StoreLoss.Action, through links: MemberLinks) async throws {
        let deadline: ContinuousClock.Instant = .now + patience
        while true {
            let left = try await KeyLoss(action, through: links).members.filter {
                action == .acceptPartitions ? !$0.loss.partitions.isEmpty : $0.loss.hasRecords
            }
            guard let first = left.first else { return }
            guard .now < deadline else {
                let reason: String = first.loss.obstacle ?? "see toystore status --check"
                throw CommandFailure(.cannotServe, "\(first.name) has not given up what it has lost: \(reason).")
            }
            // Members do not announce that they have stored the change, or that a repair has ended.
            try await Task.sleep(for: .milliseconds(250))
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
