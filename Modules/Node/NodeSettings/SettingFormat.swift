import Coordinator
import RequestTracing
import StateMachines

/// The allowed values of a setting, and their text form.
///
/// ``parse`` accepts the text that ``print`` returns, and returns the same value.
package struct SettingFormat<Value: Sendable>: Sendable {
    /// The placeholder for the value in a usage line.
    let valueName: String
    /// A description of the allowed values, which follows “is not allowed:” in messages.
    let allowed: String
    /// The values that a shell suggests.
    let completion: SettingCompletion
    /// The texts of values that this build does not support, each with the reason.
    private(set) var refusals: [String: String] = [:]
    /// Returns the value, or `nil` if the text is not allowed.
    let parse: @Sendable (String) -> Value?
    /// Returns the text of a value.
    let print: @Sendable (Value) -> String

    /// Creates a format.
    package init(
        valueName: String, allowed: String, completion: SettingCompletion = .none,
        parse: @escaping @Sendable (String) -> Value?, print: @escaping @Sendable (Value) -> String
    ) {
        self.valueName = valueName
        self.allowed = allowed
        self.completion = completion
        self.parse = parse
        self.print = print
    }

    /// Returns the same format, with a separate message for a value that this build does not support. The allowed
    /// values are added to the message.
    package func refusing(_ text: String, because reason: String) -> SettingFormat {
        var format = self
        format.refusals[text] = "\(reason), only: \(allowed)"
        return format
    }
}

extension SettingFormat where Value: FixedWidthInteger {
    /// A whole number within limits.
    package static func number(in limits: ClosedRange<Value>, valueName: String = "number") -> SettingFormat {
        SettingFormat(
            valueName: valueName, allowed: "a number from \(limits.lowerBound) to \(limits.upperBound)",
            parse: { SettingText.integer($0, in: limits) }, print: { String($0) })
    }
}

extension SettingFormat<Int> {
    /// A port. Where 0 is allowed, it means that there is none.
    package static func port(from least: Int) -> SettingFormat {
        number(in: least...Endpoint.portLimit, valueName: "port")
    }

    /// A power of two within limits.
    package static func powerOfTwo(in limits: ClosedRange<Int>) -> SettingFormat {
        SettingFormat(
            valueName: "number", allowed: "a power of two from \(limits.lowerBound) to \(limits.upperBound)",
            parse: { SettingText.integer($0, in: limits).flatMap { $0.nonzeroBitCount == 1 ? $0 : nil } },
            print: { String($0) })
    }

    /// A number of bytes within limits.
    package static func byteCount(in limits: ClosedRange<Int>) -> SettingFormat {
        let (least, most) = (
            ByteCountText.describe(limits.lowerBound), ByteCountText.describe(limits.upperBound)
        )
        return SettingFormat(
            valueName: "size", allowed: "\(least) to \(most), in bytes or with KiB, MiB or GiB",
            parse: { SettingText.byteCount($0).flatMap { limits.contains($0) ? $0 : nil } },
            print: ByteCountText.describe)
    }
}

extension SettingFormat<Duration> {
    /// A duration within limits, in whole milliseconds.
    package static func duration(in limits: ClosedRange<Duration>) -> SettingFormat {
        let (least, most) = (DurationText.describe(limits.lowerBound), DurationText.describe(limits.upperBound))
        return SettingFormat(
            valueName: "duration", allowed: "\(least) to \(most), with the unit: ms, s, m, h or d",
            parse: { DurationText.duration($0).flatMap { limits.contains($0) ? $0 : nil } },
            print: DurationText.describe)
    }
}

extension SettingFormat {
    /// A word for the absence of a value, such as `never`, or a value of another format.
    static func word<Present>(_ word: String, or format: SettingFormat<Present>) -> SettingFormat
    where Value == Present? {
        SettingFormat(
            valueName: "\(format.valueName)|\(word)", allowed: "\(word), or \(format.allowed)",
            completion: .words([word]), parse: { $0 == word ? .some(nil) : format.parse($0).map { .some($0) } },
            print: { $0.map(format.print) ?? word })
    }
}

extension SettingFormat<Bool> {
    /// `on` or `off`.
    package static let onOrOff = SettingFormat(
        valueName: "on|off", allowed: "on, off", completion: .words(["on", "off"]),
        parse: { $0 == "on" ? true : $0 == "off" ? false : nil }, print: { $0 ? "on" : "off" })

    /// `on` or `off`, or the same as `true` or `false`.
    static let trueOrFalse: SettingFormat = SettingFormat(
        valueName: "on|off", allowed: "on, off, true, false", completion: .words(["on", "off"]),
        parse: { onOrOff.parse($0) ?? Bool($0) }, print: onOrOff.print)
}

extension SettingFormat where Value: CaseIterable & RawRepresentable<String> & SendableMetatype {
    /// One of the words of an enumeration.
    package static var choice: SettingFormat {
        let words = Value.allCases.map(\.rawValue)
        return SettingFormat(
            valueName: words.joined(separator: "|"), allowed: words.joined(separator: ", "),
            completion: .words(words), parse: { Value(rawValue: $0) }, print: { $0.rawValue })
    }
}

extension SettingFormat<String> {
    private init(
        valueName: String, allowed: String, completion: SettingCompletion = .none,
        accepts: @escaping @Sendable (String) -> Bool
    ) {
        self.init(
            valueName: valueName, allowed: allowed, completion: completion, parse: { accepts($0) ? $0 : nil },
            print: { $0 })
    }

    /// A host, without a port.
    package static let host = SettingFormat(
        valueName: "host", allowed: "a host name or IP address of 1 to 255 bytes, without brackets or a port",
        accepts: { Endpoint.isHost($0) })

    /// A name. It has no spaces, because programs split the line `ready …` at them.
    package static func name(ofByteCount limits: ClosedRange<Int>) -> SettingFormat {
        SettingFormat(
            valueName: "name",
            allowed: "\(limits.lowerBound) to \(limits.upperBound) bytes without spaces or control characters",
            accepts: { text in
                limits.contains(text.utf8.count) && SettingText.isPrintable(text)
                    && !text.contains(where: \.isWhitespace)
            })
    }

    /// The path of a file or a directory.
    package static func path(_ kind: SettingCompletion) -> SettingFormat {
        SettingFormat(
            valueName: kind == .directory ? "directory" : "file",
            allowed: "a path of 1 to 4096 bytes without control characters", completion: kind,
            accepts: { (1...4_096).contains($0.utf8.count) && SettingText.isPrintable($0) })
    }

    /// The place of an archive. A URL is checked later, by a message that does not quote its password.
    static let place: SettingFormat = SettingFormat(
        valueName: "place", allowed: "a folder or s3://BUCKET/PREFIX", completion: .directory,
        accepts: { SettingFormat<String>.path(.directory).parse($0) != nil })

    /// The origin of web pages, as browsers send it.
    package static let origin = SettingFormat(
        valueName: "url", allowed: "http://HOST or https://HOST, with or without :PORT, and without a path",
        accepts: { text in
            let parts = text.split(separator: "/", omittingEmptySubsequences: false)
            // In a URL, an IPv6 address has brackets.
            return parts.count == 3 && (parts[0] == "http:" || parts[0] == "https:") && parts[1].isEmpty
                && (parts[2].hasPrefix("[") || parts[2].count { $0 == ":" } < 2) && Endpoint(String(parts[2])) != nil
        })
}

extension SettingFormat<Endpoint> {
    /// The address of a node: its host, and its base port unless that is the default.
    package static let endpoint = SettingFormat(
        valueName: "host[:port]",
        allowed: "HOST, HOST:PORT or [IPV6]:PORT, with a port from 1 to \(Endpoint.portLimit)",
        parse: { Endpoint($0) }, print: \.description)

    /// An address whose port has no default.
    static let hostAndPort = SettingFormat(
        valueName: "host:port", allowed: "HOST:PORT or [IPV6]:PORT, with a port from 1 to \(Endpoint.portLimit)",
        parse: { text in Endpoint(text).flatMap { $0.description == text ? $0 : nil } }, print: \.description)

    /// The address of an HTTP server, with its port.
    package static let httpServer = SettingFormat(
        valueName: "url", allowed: "http://HOST:PORT, without a path",
        parse: { text in Endpoint(String(text.trimmingPrefix("http://"))).flatMap { "http://\($0)" == text ? $0 : nil }
        },
        print: { "http://\($0)" })
}

extension SettingFormat<TraceSampling> {
    /// The requests that are traced.
    package static let sampling = SettingFormat(
        valueName: "off|requested|fraction", allowed: "off, requested, or a fraction from 0.0001 to 1",
        completion: .words(["off", "requested"]), parse: { TraceSampling($0) }, print: \.description)
}

extension SettingFormat<QuorumSize> {
    /// The number of replicas that a request waits for, or a local quorum.
    package static let quorum: SettingFormat = SettingFormat(
        valueName: "number|quorum|local|all|one",
        allowed: "quorum, local, all, one, or a number from 1 to \(QuorumSize.limit)",
        // Each number has only one text form.
        parse: { text in QuorumSize(text).flatMap { $0.description == text ? $0 : nil } }, print: \.description)
}
