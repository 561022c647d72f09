import PlantedBugs
import StateMachines
import TableItems

/// An operator's request about what one group has lost. The catalogue has to come before the others.
package struct RecoveryRequest: Sendable {
    /// Whose data may be given up.
    package enum Consent: Equatable, Sendable {
        /// Nothing is changed.
        case nobody
        case tables([String])
        case all

        func covers(_ names: [String]) -> Bool {
            switch self {
            case .nobody: false
            case .tables(let given): Set(names).isSubset(of: given) || PlantedBug.lossNeedsNoConsent.isPlanted
            case .all: true
            }
        }
    }

    package enum Work: Sendable {
        /// Searches some pages from a key on, which is empty at first, and gives up the lost ones if it may.
        case search(from: ByteBuffer, Consent)
        /// Replaces all rows by an earlier state, with which a draft of the group was filled.
        case goBack(draft: UInt64)
        /// Ends a recovery, once all gaps are closed. Any group may have gone back without one, so each gets a new ID
        /// and a new fence, and each table new indexes.
        case rebuildIndexes
    }

    let group: TableGroup
    let work: Work

    package init(group: TableGroup, work: Work) {
        self.group = group
        self.work = work
    }
}

package struct RecoveryReport: Equatable, Sendable {
    /// The number of lost pages, without those below them.
    package var gapCount: Int = 0
    /// The tables that may have had rows there. It is empty for the catalogue, which has lost their names.
    package var tables: [String] = []
    package var isAccepted: Bool = false
    /// Where the search goes on, if it does.
    package var next: ByteBuffer?
    /// At the end of the catalogue's search, the number of shards to search.
    package var shardCount: Int?
}

extension RecoveryRequest.Consent: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = .nobody
        case 1: self = try .tables(buffer.unpack())
        case 2: self = .all
        default: throw .invalid("consent")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .nobody: buffer.pack(0)
        case .tables(let names): buffer.pack(1, names)
        case .all: buffer.pack(2)
        }
    }
}
