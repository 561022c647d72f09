import RowGroups
import StateMachines
import TableItems

package typealias SnapshotCompletion<Value> = (Result<Value, SnapshotFailure>) -> Void

/// Why a group cannot be pinned or read.
package struct SnapshotFailure: Error, Equatable, Sendable, CustomStringConvertible {
    /// The numbers are stored.
    package enum Kind: Int, Sendable, Packable {
        /// A repetition may succeed.
        case unavailable = 0
        /// The pin has run out or was given up, or the snapshot has none for the group.
        case lostPin = 1
        /// No owner has some of the rows.
        case damaged = 2
        /// An archiver with a later term has pinned the group.
        case superseded = 3
        /// The group has no room, or its runner cannot read the request.
        case refused = 4
    }

    package let kind: Kind
    package let group: ByteBuffer
    package let reason: String

    package var description: String { "\(String(buffer: group)): \(reason)" }
}

extension SnapshotFailure: Packable {
    /// Converts the failure of a program that was not applied.
    init(_ failure: GroupFailure, in group: ByteBuffer) {
        let kind: Kind =
            switch failure.kind {
            case .unavailable, .busy, .withdrawn: .unavailable
            case .expired: .lostPin
            case .damaged: .damaged
            case .tooLarge, .invalid, .full: .refused
            }
        self.init(kind: kind, group: group, reason: failure.reason)
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(kind: buffer.unpack(), group: buffer.unpack(), reason: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(kind, group, reason) }

    static func lostPin(of group: ByteBuffer) -> Self {
        Self(kind: .lostPin, group: group, reason: "its pin has run out or was given up: begin again")
    }
}
