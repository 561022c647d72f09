import StateMachines

/// The requests that a node has answered for its clients, as part of its ``NodeStatistics``.
///
/// | bytes | field |
/// |---|---|
/// | 3 × varint | gets, puts, failures |
/// | 2 × varint | the median and the 99th percentile in microseconds, or 0 |
package struct LoadSummary: Hashable, Sendable {
    /// The number of reads since the node started.
    package var gets: UInt64 = 0
    /// The number of writes and deletes since the node started.
    package var puts: UInt64 = 0
    /// The number of both that the cluster could not serve.
    package var failures: UInt64 = 0
    /// The median latency of recent requests in microseconds, or 0 if there were none.
    package var p50Microseconds: UInt64 = 0
    /// Their 99th percentile in microseconds, or 0 if there were none.
    package var p99Microseconds: UInt64 = 0

    /// Creates the summary of a node that has had no request.
    package init() {}

    func encode(into buffer: inout ByteBuffer) {
        for number in [gets, puts, failures, p50Microseconds, p99Microseconds] {
            buffer.writeVarint(number)
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        gets = try buffer.decodeVarint("gets")
        puts = try buffer.decodeVarint("puts")
        failures = try buffer.decodeVarint("failed requests")
        p50Microseconds = try buffer.decodeVarint("the median latency")
        p99Microseconds = try buffer.decodeVarint("the 99th percentile of the latency")
    }
}
