import Ring
import StateMachines
import Testing

@Suite struct ClusterRoleTests {
    private let founders = Membership((1...3).map { makeMember(makeID($0)) })

    @Test func `a role spreads by merging, raises the epoch, and never goes back`() throws {
        var earlier = founders
        for role in [ClusterRole.standby, .promoted] {
            var later = earlier
            later.advance(to: role)
            #expect(later.epoch.measure > earlier.epoch.measure)
            later.advance(to: .standby)
            later.merge(founders)
            earlier.merge(later)
            #expect(earlier.epoch == later.epoch)
            #expect(HashRing(earlier, configuration: try makeConfiguration(8, 3)).role == role)
        }
    }

    @Test func `a member that joins keeps the role without the records of the others`() throws {
        var membership = founders
        membership.advance(to: .standby)
        membership.enroll(makeMember(makeID(9)))
        let newcomer = try #require(membership[makeID(9)])
        #expect(Membership([newcomer]).role == .standby)
    }

    @Test func `the role is one byte of a directive`() throws {
        var membership = founders
        membership.advance(to: .promoted)
        let directive = membership.records[0].directive
        var buffer = ByteBuffer()
        directive.encode(into: &buffer)
        #expect(buffer == ByteBuffer(bytes: [0, 0, 0, 0, 0, 2, 0, 0, 0]))
        #expect(try Directive(decoding: &buffer) == directive)
        var unknown = ByteBuffer(bytes: [0, 0, 0, 0, 0, 3, 0, 0, 0])
        #expect(throws: DecodingFailure.self) { try Directive(decoding: &unknown) }
    }
}
