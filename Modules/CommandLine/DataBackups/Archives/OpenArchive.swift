import ArchivePlaces
import ArgumentParser
import ClusterArchive
import CommandSupport

/// The options with which a command opens an archive.
package struct ArchiveOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The key of an encrypted archive. (default: TOYSTORE_ARCHIVE_KEY_FILE)", valueName: "file"),
        completion: .file())
    package var archiveKeyFile: String?

    package static let keyVariable: String = "TOYSTORE_ARCHIVE_KEY_FILE"

    package init() {}

    package func cipher(on console: Console) throws(ArchiveFailure) -> (any Cipher)? {
        if let archiveKeyFile { return try ArchiveKey.cipher(fromFile: archiveKeyFile) }
        let variable: String = Self.keyVariable
        guard let path = console.environment[variable], !path.isEmpty else { return nil }
        do throws(ArchiveFailure) {
            return try ArchiveKey.cipher(fromFile: path)
        } catch {
            throw ArchiveFailure(error.kind, "\(variable): \(error)")
        }
    }

    /// Runs `body` with the archive at a place. Then it stops all jobs, and removes their scratch files.
    package func withArchive<Value>(at text: String, on console: Console, _ body: (OpenArchive) async throws -> Value)
        async throws(CommandFailure) -> Value
    {
        let place = try ArchivePlace(argument: text)
        let loop = JobLoop()
        let scratch = ScratchFolder(environment: console.environment)
        let result: Result<Value, CommandFailure>
        do {
            let bucket = try place.bucket(for: .reading, environment: console.environment, on: loop)
            let cipher = try self.cipher(on: console)
            let reader: JobLoop.Held<ArchiveReader> = try await loop.holdResult {
                ArchiveReader.open(bucket, cipher: cipher, scheduler: loop, then: $0)
            }
            let label = try await loop.read { reader.value.label }
            let archive = OpenArchive(
                place: place, label: label, loop: loop, reader: reader, scratch: scratch.bucket(on: loop))
            result = .success(try await body(archive))
        } catch {
            result = .failure(CommandFailure(error, to: "read \(place)"))
        }
        await loop.shutDown()
        await scratch.remove()
        return try result.get()
    }
}

/// An archive whose label and key are checked, with the loop on which its jobs run.
package struct OpenArchive: Sendable {
    package let place: ArchivePlace
    package let label: ArchiveLabel
    package let loop: JobLoop
    package let reader: JobLoop.Held<ArchiveReader>
    let scratch: PlaceBucket

    /// Runs a job with the reader, and waits for its result.
    package func run<Value: Sendable>(
        _ start: @escaping @Sendable (ArchiveReader, @escaping ArchiveCompletion<Value>) -> Void
    ) async throws -> Value {
        try await loop.run { (next: @escaping ArchiveCompletion<Value>) in start(reader.value, next) }
    }

    package func index() async throws -> PointIndex { try await loop.read { reader.value.index } }

    /// Runs `body`, and shows meanwhile how many points its job has read. `progress` runs on the loop.
    package func showing<Value>(
        _ activity: String, on console: Console, progress: @escaping @Sendable () -> (done: Int, total: Int),
        during body: () async throws -> Value
    ) async throws -> Value {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                var display = ProgressDisplay(on: console)
                defer { display.clear() }
                while true {
                    try await Task.sleep(for: .seconds(1))
                    let points = try await loop.read(progress)
                    let line = "\(activity): \(points.done) of \(points.total) points"
                    display.show(line, line: line, at: .now)
                }
            }
            defer { group.cancelAll() }
            return try await body()
        }
    }
}

extension ArchivePlace {
    package init(argument text: String) throws(CommandFailure) {
        do { self = try ArchivePlace(text) } catch { throw CommandFailure(error.status, "\(error).") }
    }
}
