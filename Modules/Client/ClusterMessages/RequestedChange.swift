/// A change to the membership, as operators request it. Members are given by name, by ID, or by the first digits of the
/// ID.
public enum RequestedChange: Hashable, Sendable {
    /// Has a member hand over its data and leave: `{"leave":"n3"}`.
    case leave(String)
    /// Cancels the departure of a member: `{"stay":"n3"}`.
    case stay(String)
    /// Removes a member: `{"remove":"n4"}`.
    case remove(String)
    /// Lets a joining or waiting member take the place of another: `{"replace":"n4","with":"n6"}`.
    case replace(String, with: String)
    /// Gives a member another weight: `{"weight":200,"of":"n1"}`.
    case weight(Int, of: String)
    /// Puts a member into another zone: `{"zone":"b","of":"n2"}`.
    case zone(String, of: String)
    /// Gives a waiting member a share of the data: `{"admit":"n7"}`.
    case admit(String)
}

extension RequestedChange: Codable {
    private enum Key: String, CodingKey {
        case leave, stay, remove, replace, with, weight, zone, of, admit
    }

    /// Reads a JSON object that has exactly the keys of one change.
    public init(from decoder: any Decoder) throws {
        let object = try decoder.container(keyedBy: Key.self)
        func text(_ key: Key) throws -> String { try object.decode(String.self, forKey: key) }
        switch Set(object.allKeys) {
        case [.leave]: self = .leave(try text(.leave))
        case [.stay]: self = .stay(try text(.stay))
        case [.remove]: self = .remove(try text(.remove))
        case [.replace, .with]: self = .replace(try text(.replace), with: try text(.with))
        case [.weight, .of]: self = .weight(try object.decode(Int.self, forKey: .weight), of: try text(.of))
        case [.zone, .of]: self = .zone(try text(.zone), of: try text(.of))
        case [.admit]: self = .admit(try text(.admit))
        default:
            throw DecodingError.dataCorrupted(
                .init(codingPath: decoder.codingPath, debugDescription: "not the keys of a change to the membership"))
        }
    }

    /// Writes the change as a JSON object.
    public func encode(to encoder: any Encoder) throws {
        var object = encoder.container(keyedBy: Key.self)
        switch self {
        case .leave(let member): try object.encode(member, forKey: .leave)
        case .stay(let member): try object.encode(member, forKey: .stay)
        case .remove(let member): try object.encode(member, forKey: .remove)
        case .replace(let member, let replacement):
            try object.encode(member, forKey: .replace)
            try object.encode(replacement, forKey: .with)
        case .weight(let weight, let member):
            try object.encode(weight, forKey: .weight)
            try object.encode(member, forKey: .of)
        case .zone(let zone, let member):
            try object.encode(zone, forKey: .zone)
            try object.encode(member, forKey: .of)
        case .admit(let member): try object.encode(member, forKey: .admit)
        }
    }
}
