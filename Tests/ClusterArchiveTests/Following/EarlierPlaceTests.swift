import IdealComponents
import Ring
import StateMachines
import TableItems
import Testing

@testable import ClusterArchive
@testable import Standby

/// The place of an archive goes back under a standby, and gives the numbers of its points to others.
@Suite struct EarlierPlaceTests {
    private struct Fork {
        let site: SecondSite
        /// The files at point 1.
        let copy: [String: ByteBuffer]

        /// Brings a standby to point 4.
        init() throws {
            site = try SecondSite.stocked()
            copy = site.primary.archive.files
            for key in ["x", "y", "z"] { try site.addPoint(setting: key, to: "old") }
            try site.followOnce()
        }

        /// Goes on from point 1 to another point, with changes that only the first of the new points has.
        func adopt(upTo last: Int) throws {
            site.primary.set("a", to: nil)
            site.primary.set("x", to: "new")
            try site.primary.adopt(copy)
            for point in stride(from: 3, through: last, by: 1) { try site.addPoint(setting: "b", to: "\(point)") }
        }
    }

    @Test(arguments: [2, 4, 7], [false, true])
    func `a follower loads the other history anew, and follows it`(last: Int, keepsRunning: Bool) throws {
        let fork = try Fork()
        if keepsRunning {
            try fork.site.follow()
            try fork.site.addPoint(setting: "c", to: "old")
            fork.site.scheduler.run(for: .seconds(10))
        }
        try fork.adopt(upTo: last)
        if keepsRunning { fork.site.scheduler.run(for: .seconds(20)) } else { try fork.site.follow() }
        try fork.site.expect(point: last)
        fork.site.works = []
        try fork.site.addPoint(setting: "c", to: nil)
        fork.site.scheduler.run(for: .seconds(10))
        try fork.site.expect(point: last + 1)
        #expect(!fork.site.works.contains(.listTables))
    }

    @Test(arguments: [2, 4, 7]) func `a promotion takes the latest point of the other history`(last: Int) throws {
        let fork = try Fork()
        try fork.adopt(upTo: last)
        #expect(try fork.site.promote().setback == nil)
        try fork.site.expect(point: last)
    }

    @Test func `the checksum tells histories apart whose points have the same names`() throws {
        let fork = try Fork()
        fork.site.primary.archive.time = 10_000
        try fork.adopt(upTo: 5)
        try fork.site.followOnce()
        try fork.site.expect(point: 5)
    }

    @Test func `a standby that is ahead of its archive keeps its point, and says so`() throws {
        let fork = try Fork()
        try fork.site.follow()
        fork.site.primary.archive.goBack(to: fork.copy)
        fork.site.scheduler.run(for: .seconds(40))
        #expect(try fork.site.record()?.trouble?.contains("gone back") == true)
        #expect(try fork.site.promote().setback == nil)
        try fork.site.expect(point: 4)
    }
}
