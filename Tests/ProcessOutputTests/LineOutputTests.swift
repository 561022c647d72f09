import Foundation
import ProcessOutput
import Testing

@Suite struct LineOutputTests {
    private static func lossLine(_ count: Int, _ obstacle: LineOutput.Obstacle) -> [UInt8] {
        Array("lost \(count): \(obstacle)\n".utf8)
    }

    private static func line(_ number: Int) -> [UInt8] {
        Array("line \(number) \(String(repeating: "x", count: 90))\n".utf8)
    }

    /// Creates a FIFO, whose readers can come and go.
    private static func withFIFO(_ body: (_ path: String) throws -> Void) throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("fifo-\(UUID().uuidString)").path
        try #require(mkfifo(path, 0o600) == 0)
        defer { unlink(path) }
        try body(path)
    }

    /// Fills a FIFO that has a reader with empty lines, so that the next write to it blocks.
    private static func fill(_ path: String) throws {
        let writer = open(path, O_WRONLY | O_NONBLOCK)
        defer { close(writer) }
        let page = [UInt8](repeating: UInt8(ascii: "\n"), count: 4096)
        while write(writer, page, page.count) > 0 {}
        let code = errno
        try #require(code == EAGAIN)
    }

    /// Reads until there are `count` lines, or nothing has arrived for a long time.
    private static func lines(_ count: Int, from reader: Int32) -> [Substring] {
        var text = ""
        var bytes = [UInt8](repeating: 0, count: 1 << 16)
        while text.utf8.count(where: { $0 == UInt8(ascii: "\n") }) < count {
            var request = pollfd(fd: reader, events: Int16(POLLIN), revents: 0)
            guard poll(&request, 1, 30_000) == 1 else { break }
            let length = read(reader, &bytes, bytes.count)
            guard length > 0 else { break }
            text += String(decoding: bytes[..<length], as: UTF8.self)
        }
        return text.split(separator: "\n")
    }

    @Test func `a stalled reader does not block writers, and gets the number of lost lines in their place`() throws {
        try Self.withFIFO { path in
            let pipe = open(path, O_RDWR)
            defer { close(pipe) }
            try Self.fill(path)
            let output = LineOutput(OutputDescriptor(number: pipe), byteLimit: 10_000, lossLine: Self.lossLine)
            for number in 0..<5_000 {
                output.write(Self.line(number))
            }
            #expect(output.obstacle == .blocked)

            var next = 0
            var missing = 0
            while next + missing < 5_000 {
                for line in Self.lines(1, from: pipe) {
                    let words = line.split(separator: " ")
                    if words[0] == "lost" {
                        #expect(line.hasSuffix(": its reader has stalled"))
                        missing += Int(words[1].dropLast()) ?? 0
                    } else {
                        #expect(Int(words[1]) == next + missing, "\(line)")
                        next += 1
                    }
                }
            }
            #expect(missing > 0)
            // There is room again.
            output.write(Self.line(5_000))
            #expect(Self.lines(1, from: pipe).first?.hasPrefix("line 5000 ") == true)
        }
    }

    @Test func `queued lines survive a failing descriptor, and are written once it works again`() throws {
        OutputDescriptor.ignoreClosedPipes()
        try Self.withFIFO { path in
            let firstReader = open(path, O_RDONLY | O_NONBLOCK)
            let writer = open(path, O_WRONLY)
            defer { close(writer) }
            close(firstReader)
            let output = LineOutput(OutputDescriptor(number: writer), byteLimit: 1_000, lossLine: Self.lossLine)
            for number in 0..<20 {
                output.write(Self.line(number))
            }
            output.flush(within: .seconds(10))
            #expect(output.obstacle == .failed(OutputFailure(code: EPIPE)))

            let reader = open(path, O_RDONLY)
            let lines = Self.lines(11, from: reader)
            #expect(lines.prefix(10).enumerated().allSatisfy { $1.hasPrefix("line \($0) ") })
            #expect(lines.last?.hasPrefix("lost 10: ") == true)

            // The output also recovers from a second failure.
            close(reader)
            output.write(Self.line(20))
            output.flush(within: .seconds(10))
            #expect(output.obstacle == .failed(OutputFailure(code: EPIPE)))
            let nextReader = open(path, O_RDONLY)
            defer { close(nextReader) }
            #expect(Self.lines(1, from: nextReader).first?.hasPrefix("line 20 ") == true)
        }
    }

    @Test func `a closed descriptor and a full disk have their own messages`() throws {
        let full = open("/dev/full", O_WRONLY)
        defer { close(full) }
        #expect(OutputDescriptor(number: full).write("x")?.description == "No space left on device")
        #expect(OutputDescriptor(number: -1).write("x")?.description == "it is closed")
        #expect(OutputDescriptor(number: -1).write("") == nil)
    }
}
