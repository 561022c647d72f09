import ArchivePlaces
import ClusterArchive
import Testing

struct ContractTests {
    @Test func aFolderIsABucket() async throws {
        try await Site.with { try await check($0.folder()) }
    }

    @Test func aScratchFolderIsABucket() async throws {
        try await Site.with { site in
            let scratch = ScratchFolder(environment: ["TMPDIR": site.path])
            try await check(Files(bucket: scratch.bucket(on: site.loop), loop: site.loop))
            await scratch.remove()
            #expect(try site.contents() == [])
        }
    }

    #if TLS
    @Test(arguments: ["s3://backups", "s3://backups/a b+c&d/100%/é/"])
    func aPrefixInS3IsABucket(place: String) async throws {
        try await MockS3.with { try await check($0.files(place)) }
    }
    #endif

    private func check(_ files: Files) async throws {
        #expect(try await files.get("data/a") == nil)
        #expect(try await files.names(in: "data") == [])
        try await files.delete("data/a")

        for name in ["data/b", "data/a-1", "data/a", "data/0", "data/a0", "data-2/a", "top", "data/a"] {
            try await files.put("0123456789", as: name)
        }
        #expect(try await files.names(in: "data") == ["data/0", "data/a", "data/a-1", "data/a0", "data/b"])
        #expect(try await files.pages(of: "data", after: "data/a1") == [[BucketFile(name: "data/b", byteCount: 10)]])
        let ranges: [(Range<Int>?, String)] = [
            (nil, "0123456789"), (2..<5, "234"), (8..<99, "89"), (10..<12, ""), (3..<3, ""),
        ]
        for (range, text) in ranges { #expect(try await files.get("top", range: range) == text) }

        for text in ["", String(repeating: "x", count: 1 << 20)] {
            try await files.put(text, as: "sizes/\(text.utf8.count)")
            #expect(try await files.get("sizes/\(text.utf8.count)") == text)
        }

        for _ in 0..<2 { try await files.delete("data/b") }
        #expect(try await files.get("data/b", range: 0..<1) == nil)
        #expect(try await files.names(in: "data", after: "data/a0") == [])

        for name in ["", "../a", "/a", "a/", "a/b/c", "A"] {
            await expectFailure(.invalid, "is not a name") { try await files.get(name) }
        }
    }
}
