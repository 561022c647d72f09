import Causality
import StateMachines

/// The unit of a time in a command or a reply. The raw value is its length in milliseconds.
package enum TimeUnit: Int {
    case milliseconds = 1
    case seconds = 1000

    /// Returns a number of milliseconds in this unit, rounded to the nearest.
    package func count(rounding milliseconds: UInt64) -> Int {
        let (whole, rest) = Int(clamping: milliseconds).quotientAndRemainder(dividingBy: rawValue)
        return rest * 2 >= rawValue ? whole + 1 : whole
    }
}

/// A way to write an expiry, named after the option of `SET`.
package enum ExpiryFormat: String {
    case ex, px, exat, pxat

    private var unit: TimeUnit { self == .ex || self == .exat ? .seconds : .milliseconds }
    private var isRelative: Bool { self == .ex || self == .px }

    /// Parses the argument of a command at a time in milliseconds since 1970. Only `EXPIRE` and its variants accept
    /// numbers below 1.
    package func expiry(_ argument: ByteBuffer, of command: String, at now: UInt64) throws(CommandError) -> Expiry {
        guard let count = argument.decimal else { throw .notAnInteger }
        let milliseconds = count.multipliedReportingOverflow(by: unit.rawValue)
        let time = milliseconds.partialValue.addingReportingOverflow(isRelative ? Int(clamping: now) : 0)
        guard !milliseconds.overflow, !time.overflow,
            count > 0 || ["expire", "pexpire", "expireat", "pexpireat"].contains(command)
        else { throw CommandError("invalid expire time in '\(command)' command") }
        guard count > 0 else { return .at(milliseconds: 1) }
        let amount = UInt64(milliseconds.partialValue)
        return isRelative ? .after(milliseconds: amount) : .at(milliseconds: amount)
    }
}
