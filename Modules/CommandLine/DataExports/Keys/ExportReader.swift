import CommandSupport
import StateMachines

/// Reads the keys of an export in portions of a limited size, and checks that no line is missing.
///
/// It also accepts lines of keys without a header and checkpoints, such as those that another program has written.
package struct ExportReader {
    private static let keyLimit = 1000
    private static let byteLimit = 16 << 20
    /// The maximum number of names in ``unknownFields``, and what stands for the others.
    private static let unknownFieldLimit = 16
    private static let otherFields = "…"

    package let file: LineFile
    private let prefix: ByteBuffer
    private let skippedLines: Int
    /// The number of keys since the header; `nil` if there is no header, or its export has ended.
    private var keyCount: Int?
    private var lacksLines = false
    /// Why reading has ended. It is thrown once the keys before it were returned.
    private var failure: CommandFailure?
    /// Whether all lines so far were blank.
    package private(set) var isEmpty = true
    /// The number of lines whose keys were returned, or are not wanted.
    package private(set) var lineCount = 0
    /// The number of returned keys whose lines have a field that means nothing here, by the field's name.
    package private(set) var unknownFields: [String: Int] = [:]
    package private(set) var defects: ExportDefects?

    package init(file: LineFile, prefix: ByteBuffer, skippedLines: Int) {
        self.file = file
        self.prefix = prefix
        self.skippedLines = skippedLines
    }

    /// Whether each export in the lines that were read has all of its keys, and has ended.
    package var isComplete: Bool { keyCount == nil && !lacksLines }

    /// Returns the next keys that have the prefix, or `nil` at the end.
    mutating func nextKeys() throws(CommandFailure) -> [ImportedKey]? {
        var keys: [ImportedKey] = []
        var byteCount = 0
        do throws(CommandFailure) {
            while failure == nil, keys.count < Self.keyLimit, byteCount < Self.byteLimit,
                let bytes = try file.nextLine()
            {
                if let key = try key(in: bytes) {
                    keys.append(key)
                    byteCount += bytes.count
                }
                lineCount = file.lineCount
            }
        } catch {
            failure = error
        }
        if keys.isEmpty, let failure { throw failure }
        return keys.isEmpty ? nil : keys
    }

    /// Returns the failure for a line that cannot be imported. `cause` has whole sentences.
    static func failure(ofLine number: Int, _ cause: String, status: ExitStatus = .usage) -> CommandFailure {
        let correction = number == 1 ? "import again" : "continue with --skip \(number - 1)"
        let earlier = number == 1 ? "" : " The lines before it are imported."
        return CommandFailure(
            status, "\(cause)\(earlier) Correct it and \(correction), or leave it out with --skip \(number).")
    }

    /// Returns the key of a line, if it has one that is wanted.
    private mutating func key(in bytes: [UInt8]) throws(CommandFailure) -> ImportedKey? {
        guard !ExportLine.isBlank(bytes) else { return nil }
        if isEmpty, let flaw = LineFlaw(ofFileBeginningWith: bytes) {
            // The output of a scan is indented, but converting it would not help.
            let hasItems = try file.peek().drop(while: ExportLine.isSpace).starts(with: #""Item"#.utf8)
            throw file.failure(hasItems ? .items : flaw)
        }
        isEmpty = false
        let isSkipped = file.lineCount <= skippedLines
        let parsed: ExportLine.Parsed
        do throws(LineFlaw) {
            parsed = try ExportLine.Parsed(bytes)
        } catch {
            // An export that was interrupted may end within a line.
            guard !isSkipped, keyCount == nil || bytes.last == UInt8(ascii: "\n") else { return nil }
            let cause = "line \(file.lineCount) of \(file.name) \(error.predicate)"
            throw error.isOfFormat ? CommandFailure(.usage, cause) : Self.failure(ofLine: file.lineCount, cause)
        }
        try follow(parsed.line)
        guard !isSkipped, let key = parsed.line.keyBytes, let values = parsed.line.values,
            key.readableBytesView.starts(with: prefix.readableBytesView)
        else { return nil }
        for name in parsed.unknownFields.map({ String($0.prefix(64)) }).sorted() {
            let hasRoom = unknownFields[name] != nil || unknownFields.count < Self.unknownFieldLimit
            unknownFields[hasRoom ? name : Self.otherFields, default: 0] += 1
        }
        return ImportedKey(line: file.lineCount, key: key, values: values, isHidden: parsed.line.hidden == true)
    }

    private mutating func follow(_ line: ExportLine) throws(CommandFailure) {
        if let header = line.export {
            guard header.version == ExportLine.Header.currentVersion else {
                throw CommandFailure(.usage, "\(file.name) is from a later release of toystore. Import it with that.")
            }
            lacksLines = !isComplete
            keyCount = 0
        } else if let checkpoint = line.checkpoint {
            if checkpoint.keys != keyCount { lacksLines = true }
            defects = ExportDefects(gaps: checkpoint.gaps, lackedSites: checkpoint.lackedSites) ?? defects
            if checkpoint.next == nil { keyCount = nil }
        } else {
            keyCount? += 1
        }
    }
}
