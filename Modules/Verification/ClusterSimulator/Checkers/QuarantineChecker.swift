import Causality
import Hashing
import Histories
import SimulatedNode
import StateMachines
import Storage

/// Checks that a revalidation destroys no value that only its node has.
struct QuarantineChecker {
    /// The values of a copy that a store is about to give up, and that neither another store nor its quarantine
    /// knew then.
    private struct Removal {
        let host: SimulatedHost
        let life: UInt32
        let key: Int
        let dots: [Dot]
    }

    private var removals: [Removal] = []

    /// Whether a removal has not been checked yet.
    var isWaiting: Bool { !removals.isEmpty }

    /// Notes that a host's next commit gives up its copy of the key with this index.
    mutating func note(_ object: Object, _ index: Int, _ key: KeyHistory, at host: SimulatedHost, in world: World) {
        let others = world.hosts.filter { $0 !== host && !$0.isGone }
        let dots = object.siblings.filter { $0.content != .tombstone && !$0.isShrunken }.map(\.dot).filter { dot in
            !others.contains { Self.mayKnow(dot, of: key, at: $0) }
                && Self.quarantined(key, at: host)?.contains { $0?.context.contains(dot) ?? true } == false
        }
        if !dots.isEmpty { removals.append(Removal(host: host, life: host.life, key: index, dots: dots)) }
    }

    /// Checks the removals whose commits are over.
    mutating func check(_ history: History, in world: World) -> Violation? {
        while let index = removals.firstIndex(where: { $0.host.node?.hasUncommitted != true }) {
            let removal = removals.remove(at: index)
            let (host, key) = (removal.host, history.keys[removal.key])
            guard host.life == removal.life, let kept = Self.quarantined(key, at: host) else { continue }
            for dot in removal.dots where !Self.mayKnow(dot, of: key, at: host) {
                guard kept.contains(where: { $0?.siblings.contains { $0.dot == dot } ?? true }) else {
                    return Violation(
                        .quarantineKeepsValues, "host \(host.index) has given up \(dot), and has not quarantined it",
                        key: key.name, writes: key.writeOfDot[dot].map { [$0] } ?? [])
                }
                world.marks.count(.valueQuarantined)
            }
        }
        return nil
    }

    /// Returns what a host has in its quarantine under a key's token, with `nil` for what it cannot read.
    private static func quarantined(_ key: KeyHistory, at host: SimulatedHost) -> [Object?]? {
        guard let reader = host.node?.reader else { return nil }
        let tokens: ClosedRange<UInt64> = key.token.value...key.token.value
        let entries: [IndexEntry] = reader.page(of: .quarantine, tokens: tokens, limit: 64).entries
        return (try? reader.objects(of: entries, in: .quarantine))?.map { $0?.object }
    }

    private static func mayKnow(_ dot: Dot, of key: KeyHistory, at host: SimulatedHost) -> Bool {
        guard let reader = host.node?.reader else { return true }
        do throws(StorageFailure) {
            return try reader.context(token: key.token.value, key: key.key)?.contains(dot) ?? host.isDamaged
        } catch {
            return true
        }
    }
}
