import Ring
import StateMachines
import Testing

@Suite struct CapabilitiesTests {
    /// A capability of a later build.
    private let later = Capabilities(rawValue: 1 << 63)
    private let released: Capabilities = Capabilities(rawValue: 0x7ff)

    private func member(_ number: UInt64, _ version: String) -> Member {
        var member = makeMember(makeID(number))
        (member.name, member.softwareVersion) = ("n\(number)", version)
        return member
    }

    @Test func `this build announces the bits of release 0.8, which that release looks for`() {
        #expect(Member.ownSoftwareVersion == Release.version + "+caps1f3bffff800")
        #expect(Capabilities.encryptedVersion == Release.version + "+caps1f3fffff800")
    }

    @Test func `a member that announces nothing has what its release implies`() {
        let found = ["", "x+caps", "0.2", "x.y.z", "0.1.9", "0.2.0", "0.3.0", "0.3.1-beta.1", "1.0.0"].map {
            Capabilities(announcedIn: $0).rawValue
        }
        #expect(found == [0, 0, 0, 0, 0, 0xf, 0x7ff, 0x7ff, 0x7ff])
    }

    @Test(arguments: ["0.3.0", "0.4.0-beta.1"])
    func `further capabilities need no new release, and leave the release readable`(release: String) {
        let version = released.union(later).announcement(by: release)
        #expect(version == release + "+caps8000000000000000")
        #expect(Capabilities(announcedIn: version) == released.union(later))
        #expect(released.announcement(by: release) == release)
    }

    @Test(arguments: ["+800", "+caps", "+capsule", "+caps10000000000000800", "+build+caps800"])
    func `other build metadata announces nothing`(metadata: String) {
        #expect(Capabilities(announcedIn: "0.3.0" + metadata) == released)
    }

    @Test func `the two releases that report the same version are told apart by their capabilities`() {
        let releases = ["0.3.0", "0.3.0+caps800", "0.3.0+caps7800", "0.5.0+caps7800"].map { member(1, $0).release }
        #expect(releases == ["0.3.0", "0.3.0", "0.4.0", "0.5.0"])
    }

    @Test func `all capabilities fit into a record`() throws {
        try member(1, Capabilities(rawValue: .max).announcement(by: Release.version)).check()
    }

    @Test func `an announcement travels in the record, and ends with a start of an earlier build`() throws {
        var membership = Membership([member(1, released.union(later).announcement(by: "0.3.0"))])
        var bytes = ByteBuffer()
        membership.encode(into: &bytes)
        var peers = try Membership(decoding: &bytes)
        #expect(peers[makeID(1)]?.supports(later) == true)
        membership.restart(makeID(1), bootID: 1, wasPublished: true) { $0.softwareVersion = "0.3.0" }
        peers.merge(membership)
        #expect(peers[makeID(1)]?.supports(later) == false)
    }

    @Test func `a refusal names the members to upgrade, but not former ones`() {
        var members = [member(3, "0.1.0"), member(1, "0.3.0"), member(2, "0.2.0"), member(4, "0.1.0")]
        members[3].state = .left
        #expect(
            Capabilities.balancedWeights.refusal(by: members.prefix(2))
                == "n3 runs a release that does not support this: upgrade it first")
        #expect(
            Capabilities.balancedWeights.refusal(by: members)
                == "n2, n3 run releases that do not support this: upgrade them first")
        #expect(Capabilities.balancedWeights.refusal(by: [members[1], members[3]]) == nil)
    }
}
