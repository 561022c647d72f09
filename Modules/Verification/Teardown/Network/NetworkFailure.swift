/// Why a network could not be created or changed.
struct NetworkFailure: Error, Equatable, CustomStringConvertible {
    /// What happened, to which host or device, why, and what to do.
    let description: String

    /// Creates a failure with its description.
    init(_ description: String) {
        self.description = description
    }
}
