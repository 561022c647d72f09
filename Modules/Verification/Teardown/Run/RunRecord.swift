import Glibc
import StateMachines
import ZlibDeflate

/// The record of a run: what it consisted of, and all of its events with their times.
///
/// ```swift
/// var record = try RunRecord(path)
/// while let (time, event) = try record.next() { … }
/// ```
///
/// The file is a sequence of `ZlibBatch`es, each written at once. The first entry is the ``RunDescription``; each of
/// the others is an event, preceded by the nanoseconds since the last one. If the program was killed during a run, the
/// last batch may be cut off, and the record ends before it.
package struct RunRecord {
    /// What was run.
    package let description: RunDescription
    private var file: ByteBuffer
    private var entries: ArraySlice<ByteBuffer>
    private var time: Int64 = 0
    /// Whether the file ends in the middle of a batch.
    package private(set) var isCutOff = false

    /// Opens a record, and reads the file into memory.
    package init(_ path: String) throws(RunRecordFailure) {
        try self.init(try Self.read(path), path: path)
    }

    /// Reads a record from its bytes. `path` is for messages.
    init(_ bytes: ByteBuffer, path: String) throws(RunRecordFailure) {
        file = bytes
        do throws(DecodingFailure) {
            let first = try ZlibBatch(decoding: &file)
            guard var header = first.entries.first else { throw .truncated("description of the run") }
            description = try RunDescription(decoding: &header)
            entries = first.entries.dropFirst()
        } catch {
            throw RunRecordFailure(
                "\(path) is not a record that `run --record` has written, or another release has written it: \(error)")
        }
    }

    /// Returns the next event and its time in nanoseconds since the beginning, or `nil` at the end.
    mutating func next() throws(RunRecordFailure) -> (time: Int64, event: RunEvent)? {
        while entries.isEmpty {
            guard file.readableBytes > 0 else { return nil }
            do throws(DecodingFailure) {
                entries = try ZlibBatch(decoding: &file).entries[...]
            } catch .truncated {
                isCutOff = true
                file.clear()
                return nil
            } catch {
                throw RunRecordFailure("the record is damaged after \(Instant(nanoseconds: time)): \(error)")
            }
        }
        var entry = entries.removeFirst()
        do throws(DecodingFailure) {
            let (sum, overflow) = time.addingReportingOverflow(Int64(try entry.decodeCount(limit: .max, "time")))
            guard !overflow else { throw .invalid("time") }
            time = sum
            return (time, try RunEvent(decoding: &entry))
        } catch {
            throw RunRecordFailure("an event after \(Instant(nanoseconds: time)) cannot be read: \(error)")
        }
    }

    private static func read(_ path: String) throws(RunRecordFailure) -> ByteBuffer {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw RunRecordFailure("\(path) cannot be read: \(String(cString: strerror(errno)))") }
        defer { close(file) }
        var bytes = ByteBuffer()
        while true {
            let count = bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: 1 << 20) { room in
                max(Glibc.read(file, room.baseAddress, room.count), 0)
            }
            guard count > 0 else { return bytes }
        }
    }
}

/// Why a record cannot be written, read or judged.
package struct RunRecordFailure: Error, CustomStringConvertible {
    /// What happened, to which file, and why.
    package let description: String

    init(_ description: String) {
        self.description = description
    }
}
