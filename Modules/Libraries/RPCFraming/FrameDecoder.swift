import StateMachines

/// Splits a stream of bytes into frames.
///
/// A frame that arrives complete is a slice of the received buffer, without a copy. Only a frame that is split over
/// several reads is assembled in a buffer of its own, which grows with the received bytes and not by the length that
/// the frame claims. Each byte is copied at most once (and moved when that buffer doubles).
///
/// A failure is final, because the decoder cannot find the next frame: from then on ``next()`` throws the same error.
@usableFromInline package struct FrameDecoder: Sendable {
    /// The largest valid length of header and payload together, without the length field.
    @usableFromInline package var lengthLimit: Int

    /// Received bytes that are not decoded yet, at most those of one read.
    @usableFromInline var input = ByteBuffer()
    /// The beginning of a frame that has not completely arrived.
    @usableFromInline var partial = ByteBuffer()
    @usableFromInline var failure: DecodingFailure?
    /// The bytes of a skipped frame that are still to come.
    @usableFromInline var skippedByteCount: Int = 0

    /// Creates a decoder for the beginning of a stream.
    package init(lengthLimit: Int = FrameHeader.defaultLengthLimit) {
        precondition(lengthLimit >= FrameHeader.byteCount, "a limit of \(lengthLimit) bytes has no room for the header")
        self.lengthLimit = lengthLimit
    }

    /// The number of buffered bytes of a frame that has not completely arrived.
    package var pendingByteCount: Int { input.readableBytes + partial.readableBytes }

    /// The header and the length of the frame that has not completely arrived, after ``next()`` has returned `nil`.
    package var incomplete: (header: FrameHeader, length: Int)? {
        partial.peekFrameHeader().map { length, kind, flags, requestID in
            let (kind, flags) = (FrameKind(rawValue: kind), FrameFlags(rawValue: flags))
            return (FrameHeader(kind: kind, flags: flags, requestID: requestID), Int(length))
        }
    }

    /// Discards the ``incomplete`` frame, and the rest of it when that arrives.
    package mutating func skipIncomplete() {
        guard let length = incomplete?.length else { return }
        skippedByteCount = FrameHeader.lengthByteCount + length - partial.readableBytes
        let rest: ByteBuffer = input
        (partial, input) = (ByteBuffer(), ByteBuffer())
        append(rest)
    }

    /// Adds received bytes. Call ``next()`` until it returns `nil` before you add more.
    @inlinable
    package mutating func append(_ bytes: consuming ByteBuffer) {
        if skippedByteCount > 0 {
            let count: Int = min(skippedByteCount, bytes.readableBytes)
            bytes.moveReaderIndex(forwardBy: count)
            skippedByteCount -= count
        }
        if input.readableBytes == 0 {
            input = bytes
        } else {
            input.writeImmutableBuffer(bytes)
        }
    }

    /// Returns the next complete frame, or `nil` until more bytes arrive.
    ///
    /// Throws `tooLarge` if the length exceeds the limit, and `invalid` if the length, kind or flags are not valid.
    /// The length is checked as soon as it has arrived, kind and flags with the complete header, before memory is
    /// allocated for the rest.
    @inlinable
    package mutating func next() throws(DecodingFailure) -> Frame? {
        if partial.readableBytes == 0, failure == nil,
            let (length, kind, flags, requestID) = input.peekFrameHeader()
        {
            try check(length: length, kind: kind, flags: flags)
            if input.readableBytes - FrameHeader.lengthByteCount >= Int(length) {
                input.moveReaderIndex(forwardBy: FrameHeader.overhead)
                // Cannot fail, because the bytes were counted above.
                guard let payload = input.readSlice(length: Int(length) - FrameHeader.byteCount) else { return nil }
                return Frame(
                    header: FrameHeader(
                        kind: FrameKind(rawValue: kind), flags: FrameFlags(rawValue: flags), requestID: requestID),
                    payload: payload)
            }
        }
        return try nextInPieces()
    }

    @inlinable
    mutating func check(length: UInt32, kind: UInt8, flags: UInt8) throws(DecodingFailure) {
        guard
            length >= FrameHeader.byteCount, length <= lengthLimit, kind != 0,
            flags & ~FrameFlags.defined.rawValue == 0
        else { throw fail(length: length, kind: kind) }
    }

    @usableFromInline
    mutating func fail(length: UInt32, kind: UInt8) -> DecodingFailure {
        let failure: DecodingFailure =
            if length < FrameHeader.byteCount {
                .invalid("frame length")
            } else if length > lengthLimit {
                .tooLarge("frame length", limit: lengthLimit)
            } else if kind == 0 {
                .invalid("frame kind")
            } else {
                .invalid("frame flags")
            }
        self.failure = failure
        input = ByteBuffer()
        partial = ByteBuffer()
        return failure
    }

    /// Assembles a frame that is split over several reads.
    @usableFromInline
    mutating func nextInPieces() throws(DecodingFailure) -> Frame? {
        if let failure { throw failure }
        guard fillPartial(to: FrameHeader.lengthByteCount) else {
            return nil
        }
        guard let length = partial.getInteger(at: partial.readerIndex, as: UInt32.self) else { return nil }
        // Kind and flags have not arrived yet, so pass valid ones; they are checked below.
        try check(length: length, kind: 1, flags: 0)
        guard fillPartial(to: FrameHeader.overhead),
            let (_, kind, flags, requestID) = partial.peekFrameHeader()
        else { return nil }
        try check(length: length, kind: kind, flags: flags)
        guard fillPartial(to: FrameHeader.lengthByteCount + Int(length)) else { return nil }
        var payload = partial
        partial = ByteBuffer()
        payload.moveReaderIndex(forwardBy: FrameHeader.overhead)
        return Frame(
            header: FrameHeader(
                kind: FrameKind(rawValue: kind), flags: FrameFlags(rawValue: flags), requestID: requestID),
            payload: payload)
    }

    /// Moves bytes to ``partial`` until it has `target` of them; returns `false` if there are fewer.
    private mutating func fillPartial(to target: Int) -> Bool {
        let missing = target - partial.readableBytes
        guard missing > 0 else { return true }
        if var bytes = input.readSlice(length: min(missing, input.readableBytes)) {
            partial.writeBuffer(&bytes)
        }
        if input.readableBytes == 0 {
            // Release the receive buffer.
            input = ByteBuffer()
        }
        return partial.readableBytes >= target
    }
}

extension ByteBuffer {
    @inlinable
    func peekFrameHeader() -> (length: UInt32, kind: UInt8, flags: UInt8, requestID: UInt64)? {
        peekMultipleIntegers(as: (UInt32, UInt8, UInt8, UInt64).self)
    }
}
