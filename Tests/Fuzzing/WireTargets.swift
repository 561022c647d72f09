import Causality
import Consensus
import Gossip
import RequestTracing
import Ring
import StateMachines

@testable import ClusterMessages
@testable import Coordinator
@testable import NodeControl
@testable import RPCFraming
@testable import ZlibDeflate

extension FuzzTarget {
    /// Streams of frames, and the handshake.
    static func frames() throws -> FuzzTarget {
        let hello: Hello = try Hello(
            role: .peer, nodeID: NodeID(high: 1, low: 2), clusterName: "toys", credential: ByteBuffer(string: "token"))
        let replies: [HandshakeReply] = [
            hello.reply(to: hello), .refused(.wrongCluster("toys")), .refused(.wrongVersion(ProtocolVersions(7))),
            .refused(.other("reason")),
        ]
        let streams: [ByteBuffer] = MessageGenerator.samples(8) { generator in
            encoded { stream in
                stream.writeInteger(UInt8(6))
                stream.writeFrame(FrameHeader(kind: .hello, requestID: 0), hello.encode)
                stream.writeFrame(FrameHeader(kind: .request, requestID: 1), generator.request().encode)
                stream.writeFrame(FrameHeader(kind: .pong, flags: .reply, requestID: 2)) { _ in }
            }
        }
        return FuzzTarget(oneOf: [
            FuzzTarget(seeds: streams, run: splitFrames),
            FuzzTarget([hello], isUnique: true, decode: Hello.init, encode: { $0.encode(into: &$1) }) {
                _ = hello.reply(to: $0)
            },
            FuzzTarget(replies, isUnique: true, decode: HandshakeReply.init, encode: { $0.encode(into: &$1) }),
        ])
    }

    /// Checks that the frames do not depend on the size of the reads, which is in the first byte.
    private static func splitFrames(_ input: ByteBuffer) {
        func frames(in pieces: [ByteBuffer]) -> (frames: [Frame], failure: DecodingFailure?) {
            var decoder: FrameDecoder = FrameDecoder(lengthLimit: 2048)
            var frames: [Frame] = []
            do throws(DecodingFailure) {
                for piece in pieces {
                    decoder.append(piece)
                    while let frame = try decoder.next() { frames.append(frame) }
                }
            } catch {
                return (frames, error)
            }
            return (frames, nil)
        }
        var stream: ByteBuffer = input
        guard let size = stream.readInteger(as: UInt8.self) else { return }
        let whole: (frames: [Frame], failure: DecodingFailure?) = frames(in: [stream])
        require(whole == frames(in: stream.pieces(of: Int(size) + 1)), "the frames depend on the reads")
        let again: ByteBuffer = encoded { for frame in whole.frames { frame.encode(into: &$0) } }
        require(stream.readableBytesView.starts(with: again.readableBytesView), "a frame has two encodings")
    }

    /// The payloads of frames.
    static func messages() -> FuzzTarget {
        let key: ByteBuffer = ByteBuffer(string: "key")
        let promise: Object = Object(promising: Ballot(generation: .first, round: 1, bootID: 2, attempt: 3))
        let operations: [AtomicOperation] = [
            AtomicOperation(.delete, if: .equals(key), returning: .oldValue),
            AtomicOperation(.set(key, contentType: "text/plain", nil), if: .expires(within: 1...2)),
            AtomicOperation(.increment(-1), if: .unchanged(since: CausalContext())), AtomicOperation(.program(key)),
        ]
        let requests: [KeyRequest] =
            MessageGenerator.samples { $0.request() }
            + operations.map { .atomic(AtomicCommand($0, on: key)) }
        let trace: TraceCarrier? = TraceCarrier(traceParent: traceParent, traceState: "a=b")
        let traced: ByteBuffer = encoded { buffer in
            requests[0].encode(into: &buffer)
            trace?.encodeField(into: &buffer)
        }
        let tables: [RoutingTable] = MessageGenerator.samples(8) { generator in
            RoutingTable(
                HashRing(generator.exchange().membership, configuration: RingConfiguration(partitions: 8) ?? .standard))
        }
        return FuzzTarget(oneOf: [
            message(requests), message { $0.response() }, message { $0.failure() }, message { $0.replicaRequest() },
            message { $0.replicaResponse() }, message { $0.handoffRequest() }, message { $0.handoffResponse() },
            message { $0.exchange() }, message { $0.pushPullReply() }, message { $0.query() },
            message { $0.statistics() }, message { $0.formationNote() },
            message([Exchange(key: key, object: promise, hash: 5, fingerprint: 4, generation: .first)]),
            message([ExchangeAnswer.same, .copy(promise)]),
            FuzzTarget(seeds: [encoded { KeyResponse.failed(.denied("no")).encode(into: &$0) }]) {
                var rest: ByteBuffer = $0
                _ = try? KeyResponse(decoding: &rest).answering(operations[0])
            },
            FuzzTarget(seeds: [traced]) { input in
                var (rest, trace): (ByteBuffer, TraceCarrier?) = (input, nil)
                _ = try? KeyRequest(decoding: &rest, trace: &trace)
                _ = trace?.traceParent
            },
            FuzzTarget(tables, isUnique: false, decode: RoutingTable.init, encode: { $0.encode(into: &$1) }) {
                _ = $0.replicas(of: key)
            },
            FuzzTarget(
                [StatisticsRequest(wantsPartitionSizes: true, wantsRepair: true)], isUnique: false,
                decode: StatisticsRequest.init, encode: { $0.encode(into: &$1) }),
        ]).withPlainBatches()
    }

    static let traceParent: String = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

    private static func message<Value: Message>(_ draw: (inout MessageGenerator) -> Value) -> FuzzTarget {
        message(MessageGenerator.samples(48, draw))
    }

    /// Returns the target of a message, which has only one encoding unless it has extension fields or is compressed.
    static func message<Value: Message>(_ samples: [Value]) -> FuzzTarget {
        FuzzTarget(seeds: samples.map { encoded($0.encode) }) { input in
            guard let message = try? Value.decoded(input) else { return }
            let plain: ByteBuffer = encoded(message.encodePlain)
            let hasExtensions: Bool = plain.readableBytes < input.readableBytes
            let isSame: Bool = plain == input || message.differsInIgnoredFlag(plain, input)
            require(!message.isCanonical || hasExtensions || isSame, "\(message) has two encodings")
            let again: Value? = try? Value.decoded(encoded(message.encode))
            require(again != nil && (hasExtensions || again == message), "\(message) does not survive encoding")
        }
    }

    /// The datagrams of gossip.
    static func datagrams() -> FuzzTarget {
        let (source, target): (NodeID, NodeID) = (NodeID(high: 1, low: 2), NodeID(high: 3, low: 4))
        var samples: [GossipDatagram] = []
        for case .state(let state) in MessageGenerator.samples(24, { $0.pushPullReply() }) {
            guard let address = GossipAddress(host: "10.0.0.7", port: 7400) else { continue }
            let messages: [GossipDatagram.Message] = [
                .ping(sequence: 1, source: source, target: target, digest: 2),
                .pingRequest(sequence: 1, source: source, target: target, address: address),
                .acknowledgement(sequence: 1, source: source, digest: 2),
                .negativeAcknowledgement(sequence: 1, source: source), .updates(source: source),
            ]
            samples += messages.map { GossipDatagram(cluster: state.cluster, message: $0, updates: state.members) }
        }
        let plain: FuzzTarget = FuzzTarget(
            samples, isUnique: true, decode: GossipDatagram.init, encode: { $0.encode(into: &$1) }
        ) { require($0.encodedByteCount == encoded($0.encode).readableBytes, "\($0) has another size than it says") }
        return FuzzTarget(seeds: plain.seeds) { input in
            // The highest bit of the kind announces extension fields, of which unknown ones are dropped.
            guard let kind = input.getInteger(at: input.readerIndex + 5, as: Int8.self), kind < 0 else {
                return plain.run(input)
            }
            var rest: ByteBuffer = input
            _ = try? GossipDatagram(decoding: &rest)
        }
    }

    /// Returns a target that compresses what follows the bytes `PACK` in an input, and adds its checksum. A mutation of
    /// a compressed batch would hardly ever reach the parser of its entries.
    func withPlainBatches() -> FuzzTarget {
        let mark: [UInt8] = Array("PACK".utf8)
        let unpacked: [ByteBuffer] = seeds.compactMap { seed in
            guard let magic = seed.readableBytesView.firstRange(of: "TOYZ".utf8) else { return nil }
            var batch: ByteBuffer = ByteBuffer(seed.readableBytesView[magic.lowerBound...])
            guard let entries = try? ZlibBatch.decodePrefixed(from: &batch, byteLimit: 1 << 16) else { return nil }
            return encoded { buffer in
                buffer.writeBytes(seed.readableBytesView[..<magic.lowerBound] + mark)
                buffer.writePrefixed(entries)
                buffer.writeBuffer(&batch)
            }
        }
        return FuzzTarget(seeds: seeds + unpacked) { input in
            let index: Int? = input.withUnsafeReadableBytes { bytes in
                (0..<max(bytes.count - 3, 0)).first {
                    bytes.loadUnaligned(fromByteOffset: $0, as: UInt32.self).bigEndian == 0x5041_434b  // "PACK"
                }
            }
            var rest: ByteBuffer = input
            guard let index, var packed = rest.readSlice(length: index), rest.readSlice(length: mark.count) != nil,
                let entries = try? rest.decodePrefixed(limit: .max, "entries")
            else { return run(input) }
            ZlibBatch.encode(prefixed: entries, into: &packed)
            packed.writeBuffer(&rest)
            run(ByteBuffer(tightly: packed.readableBytesView))
        }
    }
}
