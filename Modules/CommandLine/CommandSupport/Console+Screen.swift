import ProcessOutput

extension Console {
    /// What the standard output can show now. `NO_COLOR` switches colours off (https://no-color.org).
    package var screen: Screen {
        guard let size = outputSize() else { return Screen() }
        return Screen(size: size, hasColours: understandsCodes && environment["NO_COLOR", default: ""].isEmpty)
    }

    /// Whether a terminal would understand the codes for colours and for moving the cursor.
    package var understandsCodes: Bool { environment["TERM"] != "dumb" }
}
