/// The digits of numbers in text for people. Each program chooses its own units.
package enum NumberText {
    /// Returns an integer with a separator between thousands: `1,234,567`.
    package static func grouped(_ number: some BinaryInteger, by separator: String = ",") -> String {
        let digits = String(number.magnitude)
        var text = number < 0 ? "-" : ""
        for (index, digit) in digits.enumerated() {
            if index > 0, (digits.count - index).isMultiple(of: 3) { text += separator }
            text.append(digit)
        }
        return text
    }

    /// Returns a number that is rounded to `digits` decimal places, or `nil` if it is not finite or has more than 15
    /// digits before the point.
    package static func fixed(_ value: Double, digits: Int, groupedBy separator: String = "") -> String? {
        let scale = (0..<digits).reduce(1) { product, _ in product * 10 }
        guard value.magnitude < 1e15, let scaled = Int(exactly: (value.magnitude * Double(scale)).rounded()) else {
            return nil
        }
        let whole = (value < 0 && scaled > 0 ? "-" : "") + grouped(scaled / scale, by: separator)
        // The leading 1 keeps the zeros at the start of the fraction.
        return digits > 0 ? whole + "." + String(scale + scaled % scale).dropFirst() : whole
    }
}
