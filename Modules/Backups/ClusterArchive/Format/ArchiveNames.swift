import StateMachines
import TableItems

/// The names of an archive's files. Numbers have a fixed width, so that a listing is in their order.
package enum ArchiveNames {
    package static let labels: String = "labels"
    package static let data: String = "data"
    package static let points: String = "points"
    package static let notes: String = "notes"
    private static let numberWidth: Int = 12

    package static func label(_ archive: UInt64) -> String { "\(labels)/\(hexadecimal(archive))" }

    package static func note(_ serial: Int) -> String { stem(serial, in: notes) }

    static func dataFile(_ id: UInt64, of point: Int) -> String { "\(stem(point, in: data))-\(hexadecimal(id))" }

    /// Returns how the names with a number begin. A listing after it starts with the files of that point.
    package static func stem(_ number: Int, in folder: String) -> String {
        "\(folder)/\(padded(String(number), to: numberWidth))"
    }

    /// Returns the point of a manifest or a data file, or the serial number of a note.
    package static func number(in name: String) -> Int? {
        fields(of: name).first.flatMap { $0.utf8.count == numberWidth ? Int($0) : nil }
    }

    static func isDataFile(_ name: String) -> Bool {
        guard let point = number(in: name), let id = UInt64(name.suffix(16), radix: 16) else { return false }
        return dataFile(id, of: point) == name
    }

    static func archive(ofLabel name: String) -> UInt64? {
        UInt64(name.suffix(16), radix: 16).flatMap { label($0) == name ? $0 : nil }
    }

    static func serial(ofNote name: String) -> Int? { number(in: name).flatMap { note($0) == name ? $0 : nil } }

    fileprivate static func fields(of name: String) -> [Substring] {
        name.drop { $0 != "/" }.dropFirst().split(separator: "-")
    }

    private static func hexadecimal(_ id: UInt64) -> String { padded(String(id, radix: 16), to: 16) }

    private static func padded(_ digits: String, to width: Int) -> String {
        String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
    }
}

/// What the name of a manifest says about its point.
package struct PointName: Equatable, Sendable {
    /// The numbers begin at 1, and have no gaps.
    package let number: Int
    /// Milliseconds since 1970. They rise with the number.
    package let time: UInt64
    /// Whether everything can be restored at the point.
    package let isWhole: Bool

    package var fileName: String {
        "\(ArchiveNames.stem(number, in: ArchiveNames.points))-\(time)-\(isWhole ? "whole" : "partial")"
    }
}

extension PointName: Packable {
    package init?(fileName: String) {
        let fields = ArchiveNames.fields(of: fileName)
        guard fields.count == 3, let number = Int(fields[0]), let time = Int64(fields[1]) else { return nil }
        self.init(number: number, time: UInt64(time), isWhole: fields[2] == "whole")
        guard number > 0, ArchiveNames.number(in: fileName) == number, self.fileName == fileName else { return nil }
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(number: buffer.unpack(), time: buffer.unpack(), isWhole: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(number, time, isWhole) }
}
