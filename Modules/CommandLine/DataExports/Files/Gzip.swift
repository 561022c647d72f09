import CSystemZlib
import CommandSupport

/// A stream of zlib in the format of gzip. It is on the heap, because zlib keeps its address.
private typealias GzipStream = UnsafeMutablePointer<z_stream>

extension GzipStream {
    fileprivate static let windowBits: Int32 = 16 + MAX_WBITS

    /// `start` gets the stream and its size.
    fileprivate init(startingWith start: (GzipStream, Int32) -> Int32) {
        self = .allocate(capacity: 1)
        initialize(to: z_stream())
        let status: Int32 = start(self, Int32(MemoryLayout<z_stream>.size))
        precondition(status == Z_OK, "zlib cannot allocate memory")
    }

    /// Calls `step`, and removes from the input what that has used. Returns its status, and the length of the output.
    fileprivate func pass(_ input: inout ArraySlice<UInt8>, to output: inout [UInt8], _ step: () -> Int32) -> (
        Int32, Int
    ) {
        let status: Int32 = input.withUnsafeBufferPointer { source in
            output.withUnsafeMutableBufferPointer { target in
                (pointee.next_in, pointee.avail_in) = (.init(mutating: source.baseAddress), UInt32(source.count))
                (pointee.next_out, pointee.avail_out) = (target.baseAddress, UInt32(target.count))
                return step()
            }
        }
        input = input.suffix(Int(pointee.avail_in))
        return (status, output.count - Int(pointee.avail_out))
    }
}

/// Compresses a file piece by piece.
final class Gzip {
    private let stream: GzipStream = GzipStream {
        deflateInit2_(
            $0, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GzipStream.windowBits, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, $1)
    }

    deinit {
        deflateEnd(stream)
        stream.deallocate()
    }

    func compress(_ bytes: [UInt8], isLast: Bool) -> [UInt8] {
        var input: ArraySlice<UInt8> = bytes[...]
        var (chunk, output): ([UInt8], [UInt8]) = ([UInt8](repeating: 0, count: 1 << 16), [])
        while true {
            let (_, count): (Int32, Int) = stream.pass(&input, to: &chunk) {
                deflate(stream, isLast ? Z_FINISH : Z_NO_FLUSH)
            }
            output += chunk[..<count]
            guard count == chunk.count else { return output }
        }
    }
}

/// Decompresses a file piece by piece, if it begins like one of gzip. Unlike zlib's `gzread`, it does not ignore what
/// follows the last member.
package final class Gunzip {
    private let stream: GzipStream = GzipStream { inflateInit2_($0, GzipStream.windowBits, ZLIB_VERSION, $1) }
    private var input: ArraySlice<UInt8> = []
    /// `nil` until the first byte is read.
    private(set) var isCompressed: Bool?
    private var isWithinMember: Bool = false

    package init() {}

    deinit {
        inflateEnd(stream)
        stream.deallocate()
    }

    /// Writes the next bytes of the file with a name to `output`. Like `read`, it returns their number; 0 at the end.
    func fill(
        _ output: inout [UInt8], of name: String, from read: (inout [UInt8]) throws(CommandFailure) -> Int
    ) throws(CommandFailure) -> Int {
        while true {
            if input.isEmpty {
                let count: Int = try read(&output)
                guard count > 0 || !isWithinMember else {
                    throw CommandFailure(.no, "\(name) ends within its gzip data. Copy it again.")
                }
                isCompressed = isCompressed ?? (output[0] == 0x1F)
                guard count > 0, isCompressed == true else { return count }
                input = output[..<count]
            }
            let (status, count): (Int32, Int) = stream.pass(&input, to: &output) { inflate(stream, Z_NO_FLUSH) }
            guard status == Z_OK || status == Z_STREAM_END else {
                throw CommandFailure(.no, "\(name) has damaged gzip data, or something else after it. Copy it again.")
            }
            isWithinMember = status == Z_OK
            if !isWithinMember { inflateReset(stream) }
            if count > 0 { return count }
        }
    }
}
