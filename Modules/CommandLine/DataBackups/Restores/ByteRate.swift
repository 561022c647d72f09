import ArgumentParser
import StateMachines

/// A limit in bytes per second.
package struct ByteRate: Sendable {
    let bytesPerSecond: Int

    /// Parses a size such as `20MiB`.
    package static func parse(_ text: String) throws -> ByteRate {
        guard let rate = ByteCountText.byteCount(text), rate >= 64 << 10 else {
            throw ValidationError("“\(text)” is not a rate: give at least 64KiB, in bytes or with KiB, MiB or GiB.")
        }
        return ByteRate(bytesPerSecond: rate)
    }

    /// Waits until the time for some bytes has passed since their transfer began, which enforces the rate.
    func pause(after byteCount: Int, since began: ContinuousClock.Instant) async throws {
        try await Task.sleep(until: began + .seconds(byteCount) / bytesPerSecond)
    }
}
