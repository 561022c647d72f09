import CommandSupport
import Ring
import StateMachines

/// What an export records about itself if it is not whole, and an import repeats.
package struct ExportDefects: Encodable, Equatable, Sendable {
    private enum Field: CodingKey {
        case oneInstant, gaps
    }

    /// Whether the items of a table are not of one instant.
    var isTorn: Bool = false
    /// The number of places at which the export has left out lost data.
    var gaps: Int = 0
    /// The sites whose local writes an export of plain keys may lack.
    var lackedSites: [String] = []

    /// The last line of a table's export. It is not an item, because its values lack their types.
    var line: JSONSlice { JSONSlice(#"{"defects":{"oneInstant":\#(!isTorn),"gaps":\#(gaps)}}"#) }

    /// Lines for the report of an import.
    package var text: String {
        (isTorn ? RemoteSnapshot.verdict(on: "the items", isOneInstant: false) : "")
            + (gaps > 0 ? "the export has only what was left after a loss of data\n" : "")
            + (lackedSites.isEmpty ? "" : Wording.lack(of: lackedSites, in: "the export") + "\n")
    }

    package func encode(to encoder: any Encoder) throws {
        var json = encoder.container(keyedBy: Field.self)
        if isTorn { try json.encode(false, forKey: .oneInstant) }
        try json.encode(gaps, forKey: .gaps)
    }
}

extension ExportDefects {
    /// Reads the last line of a table's export, or returns `nil` if the object is something else.
    init?(line: JSONSlice) {
        guard let fields = line["defects"], let gaps = fields["gaps"]?.wholeNumber, line.members?.count == 1 else {
            return nil
        }
        self.init(isTorn: fields["oneInstant"] == JSONSlice("false"), gaps: gaps)
    }

    /// Returns `nil` for an export that lacks nothing.
    init?(gaps: Int?, lackedSites: [String]? = nil) {
        guard gaps ?? 0 > 0 || lackedSites?.isEmpty == false else { return nil }
        self.init(isTorn: false, gaps: gaps ?? 0, lackedSites: lackedSites ?? [])
    }
}
