import StateMachines

/// A request of a ``Salvage``. No other program begins with its first byte.
///
///     request   254 · action 1 · group s · number 8 · bytes s
///     answer    255 and the output, or the kind of a failure 1 and its reason
package struct SalvageRequest: Equatable, Sendable {
    package typealias Answer = Result<ByteBuffer, GroupFailure>

    package enum Action: UInt8, Sendable {
        /// Returns the IDs of the group's replicas.
        case locate
        /// Returns the version and the checksum of the head that this member keeps, or nothing.
        case describe
        /// Returns the next key and some rows of the kept state with this checksum, from the key in the bytes on.
        case read
        /// Runs a ``ScrubProgram``.
        case scrub
        case beginDraft
        /// Adds rows to the draft with this number.
        case write
        /// Returns the version that has written the newest page below the head. The group has reached at least that.
        case date
    }

    private static let tag: UInt8 = 254
    private static let successTag: UInt8 = 255

    package let action: Action
    package let group: ByteBuffer
    private let number: UInt64
    private var bytes: ByteBuffer

    package init(_ action: Action, of group: ByteBuffer, number: UInt64 = 0, bytes: ByteBuffer = ByteBuffer()) {
        self.action = action
        self.group = group
        self.number = number
        self.bytes = bytes
    }

    /// Returns what the group has to run, or `nil` if the node that was asked answers.
    package func groupRequest(within timeout: Duration) -> GroupRequest? {
        switch action {
        case .locate, .describe, .read: nil
        case .scrub: GroupRequest(program: ScrubProgram.request(from: bytes).program, isRead: true, timeout: timeout)
        case .date: GroupRequest(program: encoded, isRead: true, timeout: timeout)
        case .beginDraft, .write: GroupRequest(program: encoded, timeout: timeout)
        }
    }

    /// Answers a request that the group does not run.
    package func answer(from kept: KeptState?, replicas: [NodeID]) -> Answer {
        var output = ByteBuffer()
        switch action {
        case .locate:
            for replica in replicas { output.writeNodeID(replica) }
        case .describe:
            if let summary = kept?.summary { output.writeMultipleIntegers(summary.version, summary.checksum) }
        case .read:
            guard let kept, kept.summary.checksum == number else {
                return .failure(GroupFailure(.expired, "the member no longer keeps that state: begin again"))
            }
            guard let portion = kept.portion(from: bytes) else {
                return .failure(GroupFailure(.damaged, "the kept state cannot be read"))
            }
            output.writePrefixed(portion.next)
            output.writeImmutableBuffer(portion.rows)
        case .scrub, .beginDraft, .write, .date:
            preconditionFailure("the group has to run \(action)")
        }
        return .success(output)
    }

    /// Runs a program, or returns `nil` if it is of another kind.
    package static func run(_ program: ByteBuffer, on rows: GroupRows) throws(GroupFailure) -> ProgramEnd? {
        guard matches(program), var request = try? SalvageRequest(decoding: program) else { return nil }
        guard request.action != .date else {
            let versions: [UInt64] = rows.trees.root.children.compactMap { $0.reference?.name.version }
            return ProgramEnd(ByteBuffer(integer: versions.max() ?? 0))
        }
        if request.action == .beginDraft { try rows.beginDraft(as: request.number) }
        try rows.select(request.number)
        while request.bytes.readableBytes > 0 {
            guard let key = try? request.bytes.decodePrefixed(limit: .max, "key"),
                let value = try? request.bytes.decodePrefixed(limit: .max, "row")
            else { throw GroupFailure(.invalid, "the rows are malformed") }
            try rows.set(key, to: value)
        }
        return ProgramEnd(ByteBuffer())
    }
}

extension SalvageRequest {
    package static func matches(_ bytes: ByteBuffer) -> Bool { bytes.readableBytesView.first == tag }

    package init(decoding encoded: ByteBuffer) throws(DecodingFailure) {
        var rest = encoded
        guard try rest.decodeInteger(as: UInt8.self, "tag") == Self.tag,
            let action = Action(rawValue: try rest.decodeInteger(as: UInt8.self, "action"))
        else { throw .invalid("action") }
        self.action = action
        group = try rest.decodePrefixed(limit: GroupLimits.nameBytes, "group")
        number = try rest.decodeInteger(as: UInt64.self, "number")
        bytes = try rest.decodePrefixed(limit: .max, "bytes")
        try rest.decodeEnd("request")
    }

    package var encoded: ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(Self.tag, action.rawValue)
        buffer.writePrefixed(group)
        buffer.writeInteger(number)
        buffer.writePrefixed(bytes)
        return buffer
    }

    package static func encode(_ answer: Answer) -> ByteBuffer {
        var buffer = ByteBuffer()
        switch answer {
        case .success(let output):
            buffer.writeInteger(successTag)
            buffer.writeImmutableBuffer(output)
        case .failure(let failure):
            buffer.writeInteger(failure.kind.rawValue)
            buffer.writeString(failure.reason)
        }
        return buffer
    }

    package static func decode(answer: ByteBuffer) -> Answer {
        var rest = answer
        let status: UInt8? = rest.readInteger()
        guard status != successTag else { return .success(rest) }
        let kind = status.flatMap { GroupFailure.Kind(rawValue: $0) } ?? .unavailable
        return .failure(GroupFailure(kind, String(decoding: rest.readableBytesView, as: UTF8.self)))
    }

    package static func answer(for outcome: GroupOutcome) -> Answer {
        switch outcome {
        case .done(let output): .success(output)
        case .notApplied(let failure), .unknown(let failure): .failure(failure)
        }
    }
}
