import Ring
import StateMachines

// A tag of one byte, then its fields. Numbers are varints; the outcome is a byte, 0 not applied, 1 unknown.
//
//     1   unavailable          outcome, required, available, number of missing members ≤ 64, 16 bytes for each
//     2   timeout              outcome, required, available
//     3   busy                 milliseconds
//     4   too large            limit
//     5   too many siblings    limit
//     6   precondition failed
//     7   invalid              varint length, UTF-8 of at most 1024 bytes
//     8   storage              outcome, text as in 7
//
// Extension fields:
//
//     missing members          with 1 and 2: number ≤ 64, then each with 16 bytes and its name (varint length,
//                              UTF-8 of at most 64 bytes)
//     unattainable             with 7, whose text describes it: 1 byte, 0 r, 1 w, 2 pr, 3 pw, 4 dw; required, replicas
//     code                     with 7 and 8: 1 byte, a `Code`
//
// A failure without a tag travels as 7, with its description as the text, or as 8. An extension field names it.

extension RequestFailure {
    /// The maximum length of a failure's text in bytes; longer text is truncated at a character.
    package static let textByteLimit = 1024
    /// The maximum size of a failure in bytes.
    package static let encodedByteLimit =
        7 + 2 * ByteBuffer.varintByteLimit + PositionSet.capacity * (2 * NodeID.byteCount + 1 + Member.nameByteLimit)

    private enum Tag: UInt8 {
        case unavailable = 1
        case timeout, busy, tooLarge, tooManySiblings, preconditionFailed, invalid, storage
    }

    /// Which failure a text stands for. Without a code, the failure is what its tag says.
    private enum Code: UInt8 {
        case invalid, denied
        // Release 0.8 uses 2 and 3 for features that a member lacks. Their texts say so.
        case timeIsDisputed = 4
        case valueIsStructured
        /// The only one with the tag `storage`.
        case full

        /// Returns the failure that a text with the tag `invalid` describes.
        func failure(describedBy text: String) -> RequestFailure {
            switch self {
            case .invalid, .full: .invalid(text)
            case .denied:
                .denied(
                    String(
                        decoding: text.utf8.trimmingPrefix(RequestFailure.denied("").description.utf8), as: UTF8.self))
            case .timeIsDisputed: .timeIsDisputed
            case .valueIsStructured: .valueIsStructured
            }
        }
    }

    private var code: Code? {
        switch self {
        case .invalid: .invalid
        case .denied: .denied
        case .timeIsDisputed: .timeIsDisputed
        case .valueIsStructured: .valueIsStructured
        case .full: .full
        case .unavailable, .timeout, .unattainable, .busy, .tooLarge, .tooManySiblings, .preconditionFailed, .storage:
            nil
        }
    }

    /// Writes the failure, at most ``encodedByteLimit`` bytes, with the first 64 missing members.
    package func encode(into buffer: inout ByteBuffer) {
        encodeWithoutCode(into: &buffer)
        if let code { buffer.writeExtension(.failureCode) { $0.writeInteger(code.rawValue) } }
    }

    /// Writes all but the field that tells apart the failures which share a tag.
    package func encodeWithoutCode(into buffer: inout ByteBuffer) {
        switch self {
        case .unavailable(let required, let available, let missing, let outcome):
            buffer.writeMultipleIntegers(Tag.unavailable.rawValue, outcome.rawValue)
            buffer.writeNumber(required)
            buffer.writeNumber(available)
            buffer.writeNumber(min(missing.count, PositionSet.capacity))
            for member in missing.prefix(PositionSet.capacity) {
                buffer.writeNodeID(member.id)
            }
            Self.encode(missing, into: &buffer)
        case .timeout(let required, let available, let missing, let outcome):
            buffer.writeMultipleIntegers(Tag.timeout.rawValue, outcome.rawValue)
            buffer.writeNumber(required)
            buffer.writeNumber(available)
            Self.encode(missing, into: &buffer)
        case .unattainable(let parameter, let required, let replicas):
            buffer.writeInteger(Tag.invalid.rawValue)
            buffer.writePrefixed(description)
            buffer.writeExtension(.unattainable) { field in
                field.writeInteger(parameter.rawValue)
                field.writeNumber(required)
                field.writeNumber(replicas)
            }
        case .busy(let milliseconds):
            buffer.writeInteger(Tag.busy.rawValue)
            buffer.writeNumber(milliseconds)
        case .tooLarge(let limit):
            buffer.writeInteger(Tag.tooLarge.rawValue)
            buffer.writeNumber(limit)
        case .tooManySiblings(let limit):
            buffer.writeInteger(Tag.tooManySiblings.rawValue)
            buffer.writeNumber(limit)
        case .preconditionFailed:
            buffer.writeInteger(Tag.preconditionFailed.rawValue)
        case .invalid, .denied, .timeIsDisputed, .valueIsStructured:
            buffer.writeInteger(Tag.invalid.rawValue)
            buffer.writePrefixed(description.cut(toByteCount: Self.textByteLimit))
        case .storage(let text, let outcome), .full(let text, let outcome):
            buffer.writeMultipleIntegers(Tag.storage.rawValue, outcome.rawValue)
            buffer.writePrefixed(text.cut(toByteCount: Self.textByteLimit))
        }
    }

    private static func encode(_ missing: [MissingMember], into buffer: inout ByteBuffer) {
        guard !missing.isEmpty else { return }
        buffer.writeExtension(.missingMembers) { field in
            field.writeNumber(min(missing.count, PositionSet.capacity))
            for member in missing.prefix(PositionSet.capacity) {
                field.writeNodeID(member.id)
                field.writePrefixed(member.name.cut(toByteCount: Member.nameByteLimit))
            }
        }
    }

    /// Decodes a failure that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            try RequestFailure(decoding: &reader)
        }
        try decodeExtensions(from: &buffer)
    }

    /// Decodes the extension fields up to the end of the buffer.
    mutating func decodeExtensions(from buffer: inout ByteBuffer) throws(DecodingFailure) {
        try buffer.decodeExtensions("failure") { (tag, field) throws(DecodingFailure) in
            switch (tag, self) {
            case (.missingMembers, .unavailable(let required, let available, _, let outcome)):
                self = .unavailable(
                    required: required, available: available, missing: try Self.decodeMissing(from: &field),
                    outcome: outcome)
            case (.missingMembers, .timeout(let required, let available, _, let outcome)):
                self = .timeout(
                    required: required, available: available, missing: try Self.decodeMissing(from: &field),
                    outcome: outcome)
            case (.unattainable, .invalid):
                guard let parameter = QuorumParameter(rawValue: try field.decodeInteger("count of replicas")) else {
                    throw .invalid("count of replicas")
                }
                let required = try field.decodeNumber("required replicas")
                self = .unattainable(parameter, required: required, replicas: try field.decodeNumber("replicas"))
            case (.failureCode, .invalid(let text)):
                self = Code(rawValue: try field.decodeInteger("code of a failure"))?.failure(describedBy: text) ?? self
            case (.failureCode, .storage(let text, let outcome)):
                let code: Code? = Code(rawValue: try field.decodeInteger("code of a failure"))
                if code == .full { self = .full(text, outcome: outcome) }
            default: break
            }
        }
    }

    private static func decodeMissing(from buffer: inout ByteBuffer) throws(DecodingFailure) -> [MissingMember] {
        var missing: [MissingMember] = []
        for _ in 0..<(try buffer.decodeCount(limit: PositionSet.capacity, "missing members")) {
            let id = try buffer.decodeNodeID("missing member")
            let name = try buffer.decodePrefixedString(limit: Member.nameByteLimit, "a missing member's name")
            missing.append(MissingMember(id: id, name: name))
        }
        return missing
    }

    init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try reader.decodeInteger("failure")) else { throw .invalid("failure") }
        switch tag {
        case .unavailable:
            let outcome = try Outcome(decoding: &reader)
            let required = try reader.decodeNumber("required replicas")
            let available = try reader.decodeNumber("available replicas")
            var missing: [MissingMember] = []
            for _ in 0..<(try reader.decodeCount(limit: PositionSet.capacity, "missing members")) {
                missing.append(MissingMember(id: try reader.decodeNodeID("missing member"), name: ""))
            }
            self = .unavailable(required: required, available: available, missing: missing, outcome: outcome)
        case .timeout:
            let outcome = try Outcome(decoding: &reader)
            let required = try reader.decodeNumber("required replicas")
            let available = try reader.decodeNumber("available replicas")
            self = .timeout(required: required, available: available, outcome: outcome)
        case .busy:
            self = .busy(retryAfterMilliseconds: try reader.decodeNumber("milliseconds"))
        case .tooLarge:
            self = .tooLarge(limit: try reader.decodeNumber("limit"))
        case .tooManySiblings:
            self = .tooManySiblings(limit: try reader.decodeNumber("limit"))
        case .preconditionFailed:
            self = .preconditionFailed
        case .invalid:
            self = .invalid(try reader.decodePrefixedString(limit: Self.textByteLimit, "reason"))
        case .storage:
            let outcome = try Outcome(decoding: &reader)
            let text = try reader.decodePrefixedString(limit: Self.textByteLimit, "reason")
            self = .storage(text, outcome: outcome)
        }
    }
}

extension RequestFailure.Outcome {
    fileprivate init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        guard let outcome = Self(rawValue: try reader.decodeInteger("outcome")) else { throw .invalid("outcome") }
        self = outcome
    }
}
