import StateMachines
import TableItems

/// What an operator asks of the logbook.
package enum LogbookRequest: Equatable, Sendable {
    /// Answered by `logbook`.
    case report
    /// Asks for a point or a confirmation. Answered like `report`.
    case orderPoint
    case orderBase
    case orderAdoption(place: String)
}

extension LogbookRequest: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = .report
        case 1: self = .orderBase
        case 2: self = try .orderAdoption(place: buffer.decodePrefixedString(limit: 4096, "place"))
        case 3: self = .orderPoint
        default: throw .invalid("request")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .report: buffer.pack(0)
        case .orderBase: buffer.pack(1)
        case .orderAdoption(let place): buffer.pack(2, place)
        case .orderPoint: buffer.pack(3)
        }
    }
}
