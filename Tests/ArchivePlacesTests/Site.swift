import ArchivePlaces
import ClusterArchive
import FoundationEssentials
import NIOCore
import Testing

/// A loop and a temporary folder for one test.
struct Site: Sendable {
    let loop: JobLoop = JobLoop()
    let path: String = FileManager.default.temporaryDirectory.path + "/toystore-places-\(UUID())"

    static func with(_ body: (Site) async throws -> Void) async throws {
        let site = Site()
        try FileManager.default.createDirectory(atPath: site.path, withIntermediateDirectories: false)
        await #expect(throws: Never.self) { try await body(site) }
        await site.loop.shutDown()
        try FileManager.default.removeItem(atPath: site.path)
    }

    func folder(
        _ name: String = "archive", for access: ArchivePlace.Access = .writing, timeout: Duration = PlaceBucket.timeout
    ) throws -> Files {
        let place = try ArchivePlace("\(path)/\(name)")
        return Files(bucket: try place.bucket(for: access, environment: [:], on: loop, timeout: timeout), loop: loop)
    }

    /// Writes a file, and returns its path.
    @discardableResult
    func write(_ text: String, to name: String) throws -> String {
        let url = URL(filePath: "\(path)/\(name)")
        try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: url)
        return url.path
    }

    func contents(of name: String = "") throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: "\(path)/\(name)").sorted()
    }
}

/// A bucket with asynchronous calls, and texts as contents.
struct Files: Sendable {
    let bucket: PlaceBucket
    let loop: JobLoop

    func put(_ text: String, as name: String) async throws {
        try await loop.run { bucket.put(ByteBuffer(string: text), as: name, then: $0) }
    }

    func get(_ name: String, range: Range<Int>? = nil) async throws -> String? {
        let bytes = try await loop.run { bucket.get(name, range: range, then: $0) }
        return bytes.map { String(buffer: $0) }
    }

    func delete(_ name: String) async throws { try await loop.run { bucket.delete(name, then: $0) } }

    func pages(of folder: String, after name: String? = nil) async throws -> [[BucketFile]] {
        let page = try await loop.run { bucket.list(folder, after: name, then: $0) }
        guard let last = page.last else { return [] }
        return try await [page] + pages(of: folder, after: last.name)
    }

    func names(in folder: String, after name: String? = nil) async throws -> [String] {
        try await pages(of: folder, after: name).joined().map(\.name)
    }
}

/// Expects a failure with some words, and without the word `hidden`, which all secrets of these tests have.
func expectFailure<Value>(
    _ kind: ArchiveFailure.Kind, _ words: String, at location: SourceLocation = #_sourceLocation,
    _ body: () async throws -> Value
) async {
    let failure = await #expect(throws: ArchiveFailure.self, sourceLocation: location) { _ = try await body() }
    guard let failure else { return }
    let text = failure.description
    #expect(failure.kind == kind, "\(text)", sourceLocation: location)
    #expect(text.contains(words) && !text.contains("hidden"), "\(text)", sourceLocation: location)
}
