/// Which kinds of bytes a text has. It looks at eight at a time, so that plain text can be copied as a whole.
struct ByteClasses {
    private(set) var isASCII: Bool = true
    private(set) var hasControls: Bool = false
    /// Whether it has a quote or a backslash.
    private(set) var hasMarks: Bool = false

    @inline(__always) init(_ text: UnsafeRawBufferPointer) {
        let (ones, tops): (UInt64, UInt64) = (0x0101_0101_0101_0101, 0x8080_8080_8080_8080)
        var (all, controls, marks, place): (UInt64, UInt64, UInt64, Int) = (0, 0, 0, 0)
        while place < text.count {
            let word: UInt64 =
                text.count >= 8
                ? text.loadUnaligned(fromByteOffset: min(place, text.count &- 8), as: UInt64.self)
                : text.reduce(ones &* 0x20) { $0 << 8 | UInt64($1) }
            let (quotes, slashes): (UInt64, UInt64) = (word ^ (ones &* 0x22), word ^ (ones &* 0x5c))
            all |= word
            // A subtraction sets a top bit that was clear only if some byte is less than what is subtracted from it.
            controls |= (word &- ones &* 0x20) & ~word
            marks |= ((quotes &- ones) | (slashes &- ones)) & ~word
            place &+= 8
        }
        (isASCII, hasControls, hasMarks) = (all & tops == 0, controls & tops != 0, marks & tops != 0)
    }
}
