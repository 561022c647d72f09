import StateMachines
import TableEngine
import Testing

@testable import GroupSnapshots

/// The database is at place 0, and the catalogue at place 1.
@Suite final class TakerTests {
    private typealias Effect = SnapshotTaker.Effect

    private static let outage = SnapshotFailure(kind: .unavailable, group: Bank.database, reason: "a fault")

    private var taker = SnapshotTaker(.reader(databases: [Bank.database]), limits: SnapshotLimits(), seed: 1)
    private var now = Instant.zero
    /// The ID of the last attempt that has pinned.
    private var id: UInt64 = 0

    @discardableResult
    private func receive(_ events: SnapshotTaker.Event...) -> [Effect] {
        var effects = Effects<Effect>()
        for event in events { taker.receive(event, at: now, into: &effects) }
        let all = effects.takeAll()
        for case .pin(let step, _, _) in all { id = step.attempt }
        return all
    }

    @discardableResult
    private func endPause() throws -> [Effect] {
        now = try #require(taker.nextDeadline)
        var effects = Effects<Effect>()
        taker.expire(at: now, into: &effects)
        return effects.takeAll()
    }

    /// Answers the checks of the first groups.
    @discardableResult
    private func answer(_ states: PinState..., shards: Int = 0) -> [Effect] {
        states.enumerated().flatMap { place, state -> [Effect] in
            receive(.checked(.success(CheckPin.Answer(state: state, shardCount: shards)), place: place))
        }
    }

    private func check(_ place: Int, _ pin: UInt64? = nil, ending: UInt64? = nil, isRead: Bool = true) -> Effect {
        let role = CheckPin.Role(rawValue: place) ?? .shard
        return .check(CheckPin(pin: pin, role: role, ending: ending), place: place, isRead: isRead)
    }

    private func pin(_ place: Int, for old: UInt64? = nil, hold: Int = 150, isRead: Bool = false) -> Effect {
        let step = TakePin(attempt: id, candidate: old, replaced: old.map { [$0] } ?? [], hold: .milliseconds(hold))
        return .pin(step, place: place, isRead: isRead)
    }

    private func success(_ ids: UInt64...) -> Effect {
        let pins = zip([Bank.database, TableGroup.catalogue.name], ids).map { Snapshot.Pin(group: $0, id: $1) }
        return .finish(.success(Snapshot(pins: pins, shardCount: 0, unreadable: [])))
    }

    private func beginPins() {
        #expect(receive(.started) == [check(0), check(1)])
        #expect(answer(.absent, .absent) == [check(0, isRead: false), check(1, isRead: false)])
        let pins = answer(.absent, .absent)
        #expect(pins == [pin(0), pin(1)])
        #expect(receive(.pinned(.success(.pinned), place: 1)).isEmpty)
    }

    private func pinBoth() {
        beginPins()
        #expect(receive(.pinned(.success(.pinned), place: 0)) == [check(0, id, ending: id), check(1, id, ending: id)])
    }

    /// Fails a confirmation at the database, and returns the pins of the next attempt.
    private func repeatAttempt() throws -> [Effect] {
        #expect(answer(.outdated, .current).isEmpty)
        try endPause()
        #expect(answer(.outdated, .current) == [check(0, id, isRead: false)])
        return answer(.outdated)
    }

    @Test func itConfirmsOnceAllArePinned() {
        pinBoth()
        #expect(answer(.current, .current) == [success(id, id)])
    }

    @Test func theNextAttemptPinsWhatHasChangedAndConfirmsAll() throws {
        pinBoth()
        let first = id
        let pins = try repeatAttempt()
        #expect(pins == [pin(0, for: first)])
        #expect(receive(.pinned(.success(.pinned), place: 0)) == [check(0, id, ending: id), check(1, first)])
        #expect(answer(.current, .current) == [success(id, first)])
    }

    @Test(arguments: [(10, 150), (300, 600), (4000, 2000)])
    func theThirdAttemptHoldsAllForAsLongAsItNeeds(took: Int, hold: Int) throws {
        pinBoth()
        let first = id
        _ = try repeatAttempt()
        let second = id
        now = now.advanced(by: .milliseconds(took))
        receive(.pinned(.success(.pinned), place: 0))
        let pins = try repeatAttempt()
        #expect(pins == [pin(0, for: second, hold: hold), pin(1, for: first, hold: hold, isRead: true)])
        receive(.pinned(.success(.pinned), place: 0), .pinned(.success(.kept), place: 1))
        #expect(answer(.current, .current) == [success(id, first)])
    }

    @Test func nothingIsHeldWhileAGroupDoesNotAnswer() throws {
        receive(.started)
        #expect(answer(.absent).isEmpty)
        #expect(receive(.checked(.failure(Self.outage), place: 1)).isEmpty)
        #expect(try endPause() == [check(0), check(1)])
    }

    @Test func aPinWithAnUnknownOutcomeDoesNotCountAndIsReleased() {
        beginPins()
        #expect(receive(.pinned(.failure(Self.outage), place: 0)) == [check(0, ending: id), check(1, id, ending: id)])
        let last = receive(
            .checked(.failure(Self.outage), place: 0), .checked(.success(CheckPin.Answer(state: .current)), place: 1))
        #expect(last == [.release(ReleasePins(pins: [id]), place: 0), .release(ReleasePins(pins: [id]), place: 1)])
        #expect(receive(.released, .released) == [.finish(.failure(Self.outage))])
    }

    @Test func aFirstTableBeforeThePinBringsItsShards() throws {
        pinBoth()
        #expect(answer(.current, .current, shards: 2).isEmpty)
        #expect(try endPause() == [check(0, id), check(1, id), check(2), check(3)])
    }

    @Test func theLastAttemptReleasesItsPinsAndNamesTheBusyGroup() {
        var limits = SnapshotLimits()
        limits.attempts = 1
        taker = SnapshotTaker(.reader(databases: [Bank.database]), limits: limits, seed: 1)
        pinBoth()
        let release = ReleasePins(pins: [id])
        #expect(answer(.outdated, .current) == [.release(release, place: 0), .release(release, place: 1)])
        guard case .finish(.failure(let failure))? = receive(.released, .released).first else {
            Issue.record("the snapshot has not failed")
            return
        }
        #expect(failure.kind == .unavailable && failure.group == Bank.database)
    }
}
