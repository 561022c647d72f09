/// The reason why bytes from a disk, a peer or a client could not be decoded. Malformed input never traps.
public enum DecodingFailure: Error, Equatable, Sendable {
    /// The bytes end before or within this field.
    case truncated(_ field: String)
    /// A length or a count exceeds its limit. Nothing was allocated for it.
    case tooLarge(_ field: String, limit: Int)
    /// The field has a value that is not allowed.
    case invalid(_ field: String)
}

extension DecodingFailure: CustomStringConvertible {
    /// A description for log lines and error responses.
    public var description: String {
        switch self {
        case .truncated(let field): "\(field) is truncated"
        case .tooLarge(let field, let limit): "\(field) exceeds its limit of \(limit)"
        case .invalid(let field): "\(field) is invalid"
        }
    }
}
