import CommandSupport
import Dispatch
import Glibc
import ProcessOutput
import RDBFormat
import StateMachines
import Synchronization

/// A queue of bytes in temporary files without names, for one writer and one reader.
///
/// Redis drops a replica that reads too slowly, and a snapshot is read twice. So what arrives waits here.
final class Spool: Sendable {
    private struct State {
        var files: [Int: Int32] = [:]
        var count: Int = 0
        /// Why no more will come.
        var end: Result<Void, any Error>?
        var isAwaited: Bool = false
    }

    private static let fileBytes: Int = 256 << 20
    private static let pieceBytes: Int = 64 << 10

    private let folder: String
    private let state: Mutex<State> = Mutex(State())
    private let arrival: DispatchSemaphore = DispatchSemaphore(value: 0)

    init(on console: Console) {
        // Unlike /tmp, this is rarely in memory.
        folder = console.environment["TMPDIR"].flatMap { $0.isEmpty ? nil : $0 } ?? "/var/tmp"
    }

    deinit { release(before: .max) }

    /// The number of all bytes that were added.
    var count: Int { state.withLock { $0.count } }

    func append(_ bytes: ByteBuffer) throws {
        try change { state in
            var rest: ByteBuffer = bytes
            while state.end == nil, rest.readableBytes > 0,
                let part = rest.readSlice(
                    length: min(rest.readableBytes, Self.fileBytes - state.count % Self.fileBytes))
            {
                let file: Int32 = try state.files[state.count / Self.fileBytes] ?? makeFile()
                state.files[state.count / Self.fileBytes] = file
                let cause: OutputFailure? = part.withUnsafeReadableBytes {
                    OutputDescriptor(number: file).write($0).failure
                }
                if let cause { throw failure(cause) }
                state.count += part.readableBytes
            }
        }
    }

    func append(all source: RDBInput.Source) throws {
        while case let piece = try source(), piece.readableBytes > 0 { try append(piece) }
    }

    /// Ends the queue. The reader gets an error after all earlier bytes.
    func finish(_ result: Result<Void, any Error> = .success(())) { change { $0.end = $0.end ?? result } }

    /// Waits until a read at an offset would not, and returns whether that has happened in time.
    func wait(for offset: Int, milliseconds: Int) -> Bool {
        func isMissing(_ state: inout State) -> Bool {
            state.isAwaited = state.count <= offset && state.end == nil
            return state.isAwaited
        }
        while state.withLock({ isMissing(&$0) }) {
            guard arrival.wait(timeout: .now() + .milliseconds(milliseconds)) == .success else { return false }
        }
        return true
    }

    /// Waits for the first bytes of a range. Returns none at the end of the range or of the queue.
    func read(_ range: Range<Int>) throws -> ByteBuffer {
        guard !range.isEmpty else { return ByteBuffer() }
        while !wait(for: range.lowerBound, milliseconds: 60_000) {}
        return try state.withLock { state in
            var piece: ByteBuffer = ByteBuffer()
            let length: Int = min(range.count, state.count - range.lowerBound, Self.pieceBytes)
            guard length > 0, let file = state.files[range.lowerBound / Self.fileBytes] else {
                try state.end?.get()
                return piece
            }
            try piece.writeWithUnsafeMutableBytes(minimumWritableBytes: length) { room in
                let count: Int = pread(file, room.baseAddress, length, range.lowerBound % Self.fileBytes)
                guard count > 0 else { throw failure(OutputFailure(code: errno)) }
                return count
            }
            return piece
        }
    }

    /// Returns a function that reads a range piece by piece.
    func source(_ range: Range<Int> = 0..<Int.max) -> RDBInput.Source {
        var rest: Range<Int> = range
        return { [self] in
            let piece: ByteBuffer = try read(rest)
            rest.removeFirst(piece.readableBytes)
            return piece
        }
    }

    /// Frees the files that have only bytes before an offset.
    func release(before offset: Int) {
        state.withLock { state in
            for (index, file) in state.files where index < offset / Self.fileBytes {
                close(file)
                state.files[index] = nil
            }
        }
    }

    private func change<Failure>(_ body: (inout State) throws(Failure) -> Void) throws(Failure) {
        try state.withLock { (state) throws(Failure) in
            try body(&state)
            if exchange(&state.isAwaited, with: false) { arrival.signal() }
        }
    }

    private func makeFile() throws -> Int32 {
        var path: [CChar] = Array("\(folder)/toystore-import.XXXXXX".utf8CString)
        let file: Int32 = mkstemp(&path)
        guard file >= 0 else { throw failure(OutputFailure(code: errno)) }
        unlink(path)
        return file
    }

    private func failure(_ cause: OutputFailure) -> CommandFailure {
        CommandFailure(
            .notWritten, "cannot use a temporary file in \(folder): \(cause). Name another folder in TMPDIR.")
    }
}
