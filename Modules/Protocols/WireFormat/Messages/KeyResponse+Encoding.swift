import Coordinator
import StateMachines

// The responses inside a node have the bytes of their public forms. A failure that is `invalid` there ends with its
// code, in an extension field.

extension KeyFailure {
    package func encode(into buffer: inout ByteBuffer, isExtended: Bool) {
        RequestFailure(self).encode(into: &buffer, isExtended: isExtended)
        if isExtended { encodeCode(into: &buffer) }
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        var code: Code?
        let failure: RequestFailure = try RequestFailure(decoding: &buffer, code: &code)
        self.init(failure, code: code)
    }

    fileprivate func encodeCode(into buffer: inout ByteBuffer) {
        if let code { buffer.writeExtension(.failureCode) { $0.writeInteger(code.rawValue) } }
    }
}

extension KeyResponse {
    package func encode(into buffer: inout ByteBuffer, isExtended: Bool) {
        Response(self).encode(into: &buffer, isExtended: isExtended)
        if isExtended, case .failed(let failure) = self { failure.encodeCode(into: &buffer) }
    }

    /// Decodes a response that fills the buffer. That to an atomic operation also needs `answering(_:)`.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        var code: KeyFailure.Code?
        let response: Response = try Response(decoding: &buffer, code: &code)
        if case .failed(let failure) = response {
            self = .failed(KeyFailure(failure, code: code))
        } else {
            self.init(response)
        }
    }
}

extension PeerResponse {
    private static let sameTag: UInt8 = 12

    package func encode(into buffer: inout ByteBuffer, isExtended: Bool) {
        if case .same = self { return buffer.writeFields(byteLimit: 1) { $0.writeInteger(Self.sameTag) } }
        ReplicaResponse(self).encode(into: &buffer, isExtended: isExtended)
        if isExtended, case .coordinated(.failed(let failure), _) = self { failure.encodeCode(into: &buffer) }
        if isExtended, case .lacksRoom = self { buffer.writeExtension(.lacksRoom) { _ in } }
        if isExtended, case .storedButUnseen = self { buffer.writeExtension(.unseen) { _ in } }
    }

    package init(decoding buffer: inout ByteBuffer, to question: Question) throws(DecodingFailure) {
        if buffer.getInteger(at: buffer.readerIndex) == Self.sameTag {
            buffer.moveReaderIndex(forwardBy: 1)
            try buffer.decodeExtensions("replica response") { _, _ in }
            self = .same
            return
        }
        var code: KeyFailure.Code?
        var isUnseen: Bool = false
        let response: ReplicaResponse = try ReplicaResponse(decoding: &buffer, code: &code, isUnseen: &isUnseen)
        if let code, case .coordinated(.failed(let failure), let time) = response {
            self = .coordinated(.failed(KeyFailure(failure, code: code)), at: time)
        } else if code == .full, case .failed = response {
            self = .lacksRoom
        } else if isUnseen {
            self = .storedButUnseen
        } else {
            self.init(response, to: question)
        }
    }
}
