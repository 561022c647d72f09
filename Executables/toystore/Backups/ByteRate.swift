import ArgumentParser

/// A limit in bytes per second.
struct ByteRate: Sendable {
    private static let units: [Substring: Int] = ["": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30]

    let bytesPerSecond: Int

    /// Parses a size such as `20MiB`.
    static func parse(_ text: String) throws -> ByteRate {
        let digits = text.prefix { ("0"..."9").contains($0) }
        guard let number = UInt32(digits), let unit = units[text.dropFirst(digits.count)],
            Int(number) * unit >= 64 << 10
        else {
            throw ValidationError("“\(text)” is not a rate: give at least 64KiB, in bytes or with KiB, MiB or GiB.")
        }
        return ByteRate(bytesPerSecond: Int(number) * unit)
    }

    /// Waits until the time for some bytes has passed since their transfer began, which enforces the rate.
    func pause(after byteCount: Int, since began: ContinuousClock.Instant) async throws {
        try await Task.sleep(until: began + .seconds(byteCount) / bytesPerSecond)
    }
}
