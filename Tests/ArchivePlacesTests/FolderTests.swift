import ArchivePlaces
import ClusterArchive
import FoundationEssentials
import Glibc
import Testing

struct FolderTests {
    @Test func aReaderCreatesNothing() async throws {
        try await Site.with { site in
            let files = try site.folder(for: .reading)
            await expectFailure(.absent, "archive does not exist") { try await files.get("data/a") }
            await expectFailure(.invalid, "only for reading") { try await files.put("", as: "data/a") }
            try site.write("rows", to: "archive/data/a")
            #expect(try await files.get("data/a") == "rows")
            #expect(try await files.names(in: "points") == [])
            #expect(try site.contents(of: "archive") == ["data"])
        }
    }

    @Test func aWriterCreatesAPrivateFolderButNoParent() async throws {
        try await Site.with { site in
            let orphan = try site.folder("mount/archive")
            await expectFailure(.absent, "mount does not exist") { try await orphan.names(in: "data") }
            await expectFailure(.absent, "mount does not exist") { try await orphan.put("", as: "data/a") }
            try await site.folder().put("rows", as: "data/a")
            let modes = ["archive", "archive/data", "archive/data/a"].map { name in
                var status = stat()
                stat("\(site.path)/\(name)", &status)
                return status.st_mode & 0o777
            }
            #expect(modes == [0o700, 0o700, 0o600])
        }
    }

    @Test(arguments: ["archive", "archive/data"])
    func aVanishedFolderIsAnErrorUntilItReturns(name: String) async throws {
        try await Site.with { site in
            let files = try site.folder()
            try await files.put("rows", as: "data/a")
            try FileManager.default.moveItem(atPath: "\(site.path)/\(name)", toPath: "\(site.path)/away")
            await expectFailure(.absent, "vanished") { try await files.put("", as: "data/b") }
            await expectFailure(.absent, "vanished") { try await files.get("data/a") }
            try FileManager.default.moveItem(atPath: "\(site.path)/away", toPath: "\(site.path)/\(name)")
            #expect(try await files.names(in: "data") == ["data/a"])
        }
    }

    @Test func abandonedAndFailedPutsLeaveNothing() async throws {
        try await Site.with { site in
            age(try site.write("", to: "archive/.unfinished/old"))
            try site.write("", to: "archive/.unfinished/new")
            try site.write("", to: "archive/data/a/obstacle")
            await expectFailure(.inaccessible, "cannot rename") { try await site.folder().put("rows", as: "data/a") }
            #expect(try site.contents(of: "archive/.unfinished") == ["new"])
        }
    }

    @Test func aLongListingHasFewPagesAndOnlyOurFiles() async throws {
        try await Site.with { site in
            let original = try site.write("", to: "archive/data/.nfs0001")
            try site.write("", to: "archive/data/folder/a")
            let names = (10_000..<16_000).map { "data/\($0)" }
            for name in names { link(original, "\(site.path)/archive/\(name)") }
            let pages = try await site.folder().pages(of: "data")
            #expect(pages.count == 4)
            #expect(pages.joined().map(\.name) == names)
        }
    }

    @Test func aHangingCallBlocksNeitherTheJobNorTheShutdown() async throws {
        try await Site.with { site in
            // Opening a pipe blocks until it has a writer.
            let pipe = "\(site.path)/pipe"
            try #require(mkfifo(pipe, 0o600) == 0)
            defer { close(open(pipe, O_RDWR)) }
            let files = try site.folder("", timeout: .milliseconds(100))
            await expectFailure(.unavailable, "has not answered") { try await files.get("pipe") }
            await site.loop.shutDown()
        }
    }

    @Test func aScratchFolderRemovesAbandonedOnesAndItself() async throws {
        try await Site.with { site in
            func use(_ scratch: ScratchFolder) async throws {
                try await Files(bucket: scratch.bucket(on: site.loop), loop: site.loop).put("rows", as: "runs/a")
            }
            let living = ScratchFolder(in: site.path)
            try await use(living)
            try site.write("", to: "other/a")
            let kept = try site.contents()
            try site.write("", to: "toystore-scratch-dead/runs/a")
            for name in try site.contents() { age("\(site.path)/\(name)") }

            try await use(ScratchFolder(in: site.path))
            for _ in 0..<6000 where try site.contents() != kept { try await Task.sleep(for: .milliseconds(10)) }
            #expect(try site.contents() == kept)

            await living.remove()
            await expectFailure(.absent, "does not exist") { try await use(living) }
            #expect(try site.contents() == ["other"])
        }
    }

    private func age(_ path: String) { utimes(path, [timeval(), timeval()]) }
}
