import Glibc

/// Why something could not be done on a host, or with its node.
struct HostFailure: Error, Equatable, CustomStringConvertible {
    /// What happened, to which host, why, and what to do.
    let description: String

    /// Creates a failure with its description.
    init(_ description: String) {
        self.description = description
    }

    /// Creates the failure of a system call, with the system's reason.
    init(_ what: String, code: Int32) {
        description = "\(what): \(String(cString: strerror(code)))"
    }
}
