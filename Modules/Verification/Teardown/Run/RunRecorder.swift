import Glibc
import StateMachines
import ZlibDeflate

/// Appends the events of a run to a file while they happen, so that a record exists however the run ends.
///
/// After a crash, at most the events of the last second are missing. The file is not synced.
final class RunRecorder {
    private let path: String
    private let file: Int32
    private var entries: [ByteBuffer] = []
    private var byteCount = 0
    private var lastTime: Int64 = 0
    private var lastWrite: Int64 = 0
    /// Why the record is incomplete, if it is. The run continues without it.
    private(set) var failure: RunRecordFailure?

    /// A batch is written when it has this many events or bytes, or is this old, in nanoseconds.
    private static let (entryLimit, byteLimit, interval) = (1 << 14, 1 << 20, Int64(1_000_000_000))

    /// Creates the file, or replaces it.
    init(_ path: String, _ description: RunDescription) throws(RunRecordFailure) {
        self.path = path
        file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        guard file >= 0 else {
            throw RunRecordFailure(
                "\(path) cannot be written: \(String(cString: strerror(errno))). Give a file in a folder that exists")
        }
        var header = ByteBuffer()
        description.encode(into: &header)
        entries = [header]
        write()
        if let failure { throw failure }
    }

    deinit {
        close(file)
    }

    /// Adds an event. Times must not decrease.
    func add(_ event: RunEvent, at time: Int64) {
        guard failure == nil else { return }
        var entry = ByteBuffer()
        entry.writeVarint(UInt64(max(time - lastTime, 0)))
        event.encode(into: &entry)
        lastTime = max(time, lastTime)
        byteCount += entry.readableBytes
        entries.append(entry)
        if entries.count >= Self.entryLimit || byteCount >= Self.byteLimit || time >= lastWrite + Self.interval {
            lastWrite = time
            write()
        }
    }

    /// Writes what has been collected.
    func write() {
        guard !entries.isEmpty, failure == nil else { return }
        var batch = ByteBuffer()
        ZlibBatch(entries: entries).encode(into: &batch)
        entries.removeAll(keepingCapacity: true)
        byteCount = 0
        while batch.readableBytes > 0 {
            let written = batch.readWithUnsafeReadableBytes { bytes in
                max(Glibc.write(file, bytes.baseAddress, bytes.count), 0)
            }
            guard written > 0 else {
                guard errno != EINTR else { continue }
                failure = RunRecordFailure(
                    "the record in \(path) is incomplete: \(String(cString: strerror(errno)))")
                return
            }
        }
    }
}
