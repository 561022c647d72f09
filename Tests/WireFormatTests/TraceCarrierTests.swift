import Causality
import Coordinator
import Ring
import StateMachines
import Testing

@Suite struct TraceCarrierTests {
    @Test func `the question for unseen writes is an empty field between the generation and the trace`() throws {
        var view = PlacementView(epoch: .zero, fingerprint: 1)
        func request() -> PeerRequest {
            .store(key: ByteBuffer(string: "k"), object: Object(), purpose: .write(view), generation: ReapGeneration(2))
        }
        var (without, bytes) = (ByteBuffer(), ByteBuffer())
        request().encode(into: &without)
        view.asksForUnseen = true
        request().encode(into: &bytes)
        #expect(Array(bytes.readableBytesView) == Array(without.readableBytesView) + [19, 0, 0])
        carrier.encodeField(into: &bytes)
        #expect(try PeerRequest(decoding: &bytes) == request())
    }

    private let get = KeyRequest.get(GetRequest(key: ByteBuffer(string: "k")))

    private var carrier: TraceCarrier {
        var carrier = TraceCarrier()
        carrier["a"] = "bc"
        carrier["d"] = ""
        return carrier
    }

    /// Returns the trace context of a get that is followed by these bytes.
    private func decode(after field: some Sequence<UInt8>) throws -> TraceCarrier? {
        var buffer = ByteBuffer()
        get.encode(into: &buffer)
        buffer.writeBytes(field)
        var trace: TraceCarrier?
        #expect(try KeyRequest(decoding: &buffer, trace: &trace) == get)
        return trace
    }

    @Test func `the field has its golden bytes, and no part of them is valid`() throws {
        let golden: [UInt8] = [20, 0, 9, 2, 1, 0x61, 2, 0x62, 0x63, 1, 0x64, 0]
        var buffer = ByteBuffer()
        carrier.encodeField(into: &buffer)
        #expect(Array(buffer.readableBytesView) == golden)
        #expect(try decode(after: golden) == carrier)
        #expect(try decode(after: []) == nil)
        for count in 1..<golden.count {
            #expect(throws: DecodingFailure.self) { try decode(after: golden.prefix(count)) }
        }
    }

    @Test(arguments: [[], [9], [1, 1, 0x61], [0, 0], [1, 1, 0xff, 0], [2, 1, 0x61, 0, 1, 0x61, 0]] as [[UInt8]])
    func `malformed content, too many fields and repeated names are rejected`(content: [UInt8]) {
        #expect(throws: DecodingFailure.self) { try decode(after: [20, 0, UInt8(content.count)] + content) }
    }

    @Test func `the field follows the generation of a request to a replica, and a reader may skip it`() throws {
        let request = PeerRequest.store(
            key: ByteBuffer(string: "k"), object: Object(), purpose: .repair, generation: ReapGeneration(7))
        var buffer = ByteBuffer()
        request.encode(into: &buffer)
        carrier.encodeField(into: &buffer)
        var copy = buffer
        var trace: TraceCarrier?
        #expect(try PeerRequest(decoding: &buffer, trace: &trace) == request)
        #expect(trace == carrier)
        #expect(try PeerRequest(decoding: &copy) == request)
    }

    @Test func `fields beyond the limits are left out, so that every carrier can be decoded`() throws {
        var carrier = TraceCarrier()
        let longest = String(repeating: "x", count: TraceCarrier.textByteLimit)
        carrier["long"] = longest + "x"
        #expect(carrier.isEmpty)
        for index in 0...TraceCarrier.fieldLimit {
            carrier["\(index)"] = longest
        }
        #expect(carrier["\(TraceCarrier.fieldLimit - 1)"] == longest && carrier["\(TraceCarrier.fieldLimit)"] == nil)
        var buffer = ByteBuffer()
        carrier.encodeField(into: &buffer)
        #expect(try decode(after: buffer.readableBytesView) == carrier)
    }
}
