import Causality
import StateMachines
import Testing

@Suite struct ClusterClockTests {
    private static let hour: Int64 = 3_600_000
    private static let wall: Int64 = 1_700_000_000_000
    private let nodes = (1...5).map { NodeID(high: 0, low: $0) }

    private func instant(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

    /// Returns node 1's clock after it has read the others' with round trips of 2 ms. Offsets are relative to
    /// the right time.
    private func clock(_ own: Int64, _ others: [Int64], at now: Int64 = 0) -> ClusterClock {
        var clock = ClusterClock(own: nodes[0])
        clock.expect(others: others.count)
        clock.set(wall: UInt64(Self.wall + own + now), at: instant(now))
        for (node, offset) in zip(nodes.dropFirst(), others) {
            clock.observe(
                UInt64(Self.wall + offset + now - 1), of: node, sent: instant(now - 2), received: instant(now))
        }
        return clock
    }

    @Test(arguments: [hour, -hour, 24 * hour, -24 * hour, 10 * 365 * 24 * hour])
    func `one wrong clock of three does not change any node's time, including its own`(skew: Int64) {
        for clock in [clock(0, [0, skew]), clock(0, [skew, 0]), clock(skew, [0, 0])] {
            #expect(clock.time(at: instant(5000)) == UInt64(Self.wall + 5000))
        }
        #expect(clock(0, [0, skew]).offset(of: nodes[2]) == skew)
        #expect(clock(skew, [0, 0]).offset(of: nodes[0]) == skew)
        #expect(clock(0, [0, skew]).offset(of: nodes[3]) == nil)
    }

    @Test func `if a majority of the clocks are wrong, all nodes follow them`() {
        for clock in [clock(0, [Self.hour, Self.hour]), clock(Self.hour, [0, Self.hour])] {
            #expect(clock.time(at: instant(0)) == UInt64(Self.wall + Self.hour))
        }
    }

    @Test func `with two clocks, both nodes use the earlier one`() {
        #expect(clock(0, [Self.hour]).time(at: instant(0)) == UInt64(Self.wall))
        #expect(clock(Self.hour, [0]).time(at: instant(0)) == UInt64(Self.wall))
    }

    /// Returns the clock of a node that starts with these offsets of its own and the others that are up.
    private func start(_ own: Int64, _ others: [Int64], members: Int) -> ClusterClock {
        var clock = ClusterClock(own: nodes[0])
        clock.set(wall: UInt64(Self.wall + own), at: instant(0))
        clock.expect(others: members - 1)
        for (node, offset) in zip(nodes.dropFirst(), others) {
            clock.observe(UInt64(Self.wall + offset - 1), of: node, sent: instant(-2), received: instant(0))
        }
        return clock
    }

    @Test(arguments: [hour, -hour]) func `half of the clocks do not change the time, and are reported`(skew: Int64) {
        var clock = clock(0, [0, 0, 0])
        for (count, node) in nodes[2...3].enumerated() {
            #expect(!clock.isSplit, "\(count) wrong clocks")
            clock.observe(UInt64(Self.wall + skew - 1), of: node, sent: instant(-2), received: instant(0))
        }
        #expect(clock.commonTime(at: instant(0)) == CommonTime(UInt64(Self.wall)) && clock.isSplit)
        #expect(clock.offset(of: nodes[1]) == 0 && clock.offset(of: nodes[2]) == skew)
    }

    @Test func `a time is adopted only if it differs by more than the error of a reading`() {
        var clock = start(0, [Self.hour], members: 2)
        for (offset, kept) in [(0, 0), (100, 0), (200, 0), (300, 300)] as [(Int64, Int64)] {
            clock.adopt(UInt64(Self.wall + offset - 1), sent: instant(-2), received: instant(0))
            #expect(clock.time(at: instant(0)) == UInt64(Self.wall + kept))
        }
    }

    @Test func `clocks that agree at a start count only if they are a majority`() {
        #expect(start(Self.hour, [Self.hour, Self.hour], members: 6).agreement == .unchecked)
        #expect(start(0, [0], members: 5).agreement == .unchecked)
        #expect(start(Self.hour, [Self.hour, Self.hour], members: 5).agreement == .vouched)
    }

    @Test(arguments: [hour, -hour], [2, 3, 4, 5])
    func `two clocks that disagree at a start give both nodes the same bounds`(skew: Int64, members: Int) {
        let bounds = CommonTime(UInt64(Self.wall + min(skew, 0)), .disputed(by: UInt64(Self.hour)))
        for clock in [start(skew, [0], members: members), start(0, [skew], members: members)] {
            #expect(clock.commonTime(at: instant(0)) == bounds && !clock.hasMajority)
        }
        #expect(start(skew, [], members: members).agreement == .unchecked)
    }

    @Test(arguments: [hour, -hour], [2, 3])
    func `a time on which most clocks have agreed outlasts the jump of one`(skew: Int64, members: Int) {
        var clock = start(0, [0], members: members)
        clock.set(wall: UInt64(Self.wall + skew), at: instant(0))
        #expect(clock.commonTime(at: instant(0)) == CommonTime(UInt64(Self.wall)) && clock.hasMajority)
    }

    @Test func `a single node uses its own clock, whatever that shows`() {
        var clock = clock(0, [])
        clock.set(wall: UInt64(Self.wall - Self.hour), at: instant(10))
        #expect(clock.time(at: instant(10)) == UInt64(Self.wall - Self.hour))
        #expect(clock.isCompared)
        clock.expect(others: 1)
        #expect(!clock.isCompared)
    }

    @Test(arguments: [hour, -hour, 24 * hour, -24 * hour])
    func `no time is certain before a majority of the clocks were compared, and a wrong time never is`(skew: Int64) {
        var clock = ClusterClock(own: nodes[0])
        clock.set(wall: UInt64(Self.wall + skew), at: instant(0))
        #expect(clock.certainTime(at: instant(0)) == nil, "the number of members is unknown")
        clock.expect(others: 2)
        clock.set(wall: UInt64(Self.wall + skew), at: instant(0))
        #expect(clock.certainTime(at: instant(0)) == nil)
        for node in nodes[1...2] {
            clock.observe(UInt64(Self.wall - 1), of: node, sent: instant(-2), received: instant(0))
        }
        clock.set(wall: UInt64(Self.wall + skew), at: instant(0))
        #expect(clock.certainTime(at: instant(5000)) == UInt64(Self.wall + 5000 - ClusterClock.tolerance))
    }

    @Test func `the certain time follows a jump forward after an hour, and one back at once`() {
        var clock = clock(0, [])
        func certain(_ offset: Int64, at now: Int64) -> Int64? {
            clock.set(wall: UInt64(Self.wall + offset + now), at: instant(now))
            return clock.certainTime(at: instant(now)).map { Int64($0) - Self.wall - now + ClusterClock.tolerance }
        }
        #expect(certain(0, at: 0) == 0)
        #expect(certain(24 * Self.hour, at: 1000) == 0)
        #expect(certain(24 * Self.hour, at: Self.hour) == 0)
        #expect(certain(0, at: Self.hour + 500) == 0, "it was corrected in time")
        #expect(certain(24 * Self.hour, at: Self.hour + 600) == 0)
        #expect(certain(24 * Self.hour, at: 2 * Self.hour + 600) == 24 * Self.hour)
        #expect(certain(-Self.hour, at: 2 * Self.hour + 700) == -Self.hour)
        #expect(certain(-Self.hour + 900, at: 2 * Self.hour + 800) == -Self.hour + 900, "clocks drift")
    }

    @Test func `a node that has compared few clocks uses the time of one that has compared a majority`() {
        // One of the three members is unreachable, and another is an hour behind.
        var clock = clock(0, [-Self.hour])
        clock.expect(others: 2)
        #expect(clock.time(at: instant(0)) == UInt64(Self.wall - Self.hour))
        clock.adopt(UInt64(Self.wall), sent: instant(-2), received: instant(0))
        #expect(abs(Int64(clock.time(at: instant(1000))) - Self.wall - 1000) <= 1)
        // A response that took too long, or one without a time, changes nothing.
        clock.adopt(UInt64(Self.wall - Self.hour), sent: instant(-2000), received: instant(0))
        clock.adopt(0, sent: instant(-2), received: instant(0))
        #expect(abs(Int64(clock.time(at: instant(1000))) - Self.wall - 1000) <= 1)
        // When the third member is back, the median is used again.
        clock.observe(UInt64(Self.wall + 2999), of: nodes[2], sent: instant(998), received: instant(1000))
        #expect(clock.isCompared && clock.time(at: instant(1000)) == UInt64(Self.wall + 1000))
    }

    @Test func `a clock that jumps and is corrected does not change the time, and is reported once each time`() {
        var clock = clock(0, [1, 2])
        #expect(clock.takeChanges().isEmpty)
        let before = clock.time(at: instant(1000))
        clock.set(wall: UInt64(Self.wall + Self.hour + 1000), at: instant(1000))
        #expect(abs(Int64(clock.time(at: instant(1000))) - Int64(before)) <= 2)
        let changes = clock.takeChanges()
        #expect(changes.map(\.node) == [nodes[0]] && changes.allSatisfy { $0.isWrong && $0.offset > Self.hour - 5 })
        #expect(clock.takeChanges().isEmpty)
        // A clock is right again only when it is within half of the tolerance.
        clock.set(wall: UInt64(Self.wall + 800 + 1000), at: instant(1000))
        #expect(clock.takeChanges().isEmpty)
        clock.set(wall: UInt64(Self.wall + 1000), at: instant(1000))
        #expect(clock.takeChanges().map(\.isWrong) == [false])
        clock.observe(UInt64(Self.wall - Self.hour + 1999), of: nodes[1], sent: instant(1998), received: instant(2000))
        #expect(clock.takeChanges().map(\.node) == [nodes[1]])
        #expect(abs(Int64(clock.time(at: instant(2000))) - Self.wall - 2000) <= 2)
    }

    @Test func `a reading that took too long is ignored, and so is a less precise one that agrees`() {
        var clock = clock(0, [5])
        clock.observe(UInt64(Self.wall + Self.hour), of: nodes[1], sent: instant(0), received: instant(1000))
        #expect(clock.offset(of: nodes[1]) == 5)
        clock.observe(UInt64(Self.wall + 1050), of: nodes[1], sent: instant(1000), received: instant(1100))
        #expect(clock.offset(of: nodes[1]) == 5)
        clock.observe(UInt64(Self.wall + 2350), of: nodes[1], sent: instant(2000), received: instant(2100))
        #expect(clock.offset(of: nodes[1]) == 300)
    }

    @Test func `no timestamp causes a trap, and the clocks of former members are removed`() {
        var clock = clock(0, [0, 0])
        for stamp in [0, 1, UInt64.max, 1 << 48, 1 << 63] {
            clock.observe(stamp, of: nodes[3], sent: instant(0), received: instant(0))
            clock.observe(stamp, of: nodes[4], sent: instant(7), received: instant(0))
            #expect(clock.time(at: instant(0)) == UInt64(Self.wall))
            _ = clock.takeChanges()
        }
        clock.forget { $0 != nodes[1] }
        #expect(clock.offset(of: nodes[1]) == 0 && clock.offset(of: nodes[2]) == nil)
        #expect(clock.offset(of: nodes[0]) == 0)
    }

    @Test func `an expired value becomes a tombstone for a reader with a different clock`() {
        var object = Object()
        let actors = nodes.map { ActorID(node: $0, epoch: 1) }
        func value(_ text: String) -> Sibling.Content { .value(ByteBuffer(string: text), contentType: "") }
        object.write(value("stays"), timestamp: HybridTimestamp(milliseconds: 1), seeing: .seen(.init()), as: actors[0])
        object.write(
            value("ends"), expiry: 50, timestamp: HybridTimestamp(milliseconds: 2), seeing: .seen(.init()),
            as: actors[1])
        #expect(object.ended(at: 49) == object)
        let ended = object.ended(at: 50)
        #expect(ended.context == object.context && ended.siblings.map(\.dot) == object.siblings.map(\.dot))
        #expect(ended.liveSiblings(at: 0) == object.liveSiblings(at: 50))
        #expect(ended.latest(at: 0) == nil && object.latest(at: 50) == nil)
    }
}
