import StateMachines
import TableItems

/// A part of a request. It stays JSON until its reader says which type it must have.
struct Parameter: Sendable {
    /// The most elements of a list or an object outside of items.
    static let countLimit: Int = 2048

    let json: ByteBuffer
    private let parent: String
    let name: String

    init(_ json: ByteBuffer, named name: String = "", in parent: String = "") {
        (self.json, self.name, self.parent) = (json, name, parent)
    }

    /// Its place, as in `keySchema.2.member.keyType`.
    var path: String { (parent.isEmpty ? "" : parent + ".") + name.prefix(1).lowercased() + name.dropFirst() }

    /// Returns the error for a rule of the service model.
    func violation(_ rule: String) -> TableError {
        let text: String = String(decoding: ((try? bytes()) ?? json).readableBytesView.prefix(300), as: UTF8.self)
        return .validation(
            "1 validation error detected: Value \(json.readableBytes == 0 ? "null" : "'\(text)'") at '\(path)' "
                + "failed to satisfy constraint: Member must \(rule)")
    }

    func check(_ number: Int, as measure: String = "length", in range: ClosedRange<Int>) throws(TableError) {
        if number < range.lowerBound { throw violation("have \(measure) greater than or equal to \(range.lowerBound)") }
        if number > range.upperBound { throw violation("have \(measure) less than or equal to \(range.upperBound)") }
    }

    /// Returns the UTF-8 of a string.
    func bytes() throws(TableError) -> ByteBuffer {
        try JSONReader.read(json) { reader throws(TableError) in try reader.string() }
    }

    func text(_ lengths: ClosedRange<Int>) throws(TableError) -> String {
        let text: String = String(buffer: try bytes())
        try check(text.utf16.count, in: lengths)
        return text
    }

    func flag() throws(TableError) -> Bool {
        try JSONReader.read(json) { reader throws(TableError) in try reader.flag() }
    }

    func integer(_ range: ClosedRange<Int>) throws(TableError) -> Int {
        guard let number = Int(String(buffer: json)) else {
            throw TableError(.serialization, "Expected an integer for \(name), not \(String(buffer: json))")
        }
        try check(number, as: "value", in: range)
        return number
    }

    /// Returns a time in milliseconds since 1970. It is given in seconds.
    func time() throws(TableError) -> UInt64 {
        guard let seconds = Double(String(buffer: json)), seconds.isFinite else {
            throw TableError(.serialization, "Expected the seconds since 1970 for \(name), not \(String(buffer: json))")
        }
        let endOfYear9999: Double = 253_402_300_799
        return UInt64((min(max(seconds, 0), endOfYear9999) * 1e6).rounded()) / 1000
    }

    /// Returns what one of some words stands for.
    func choice<Meaning>(_ choices: KeyValuePairs<String, Meaning>) throws(TableError) -> Meaning {
        try choice(among: choices, by: \.key).value
    }

    func choice<Choice>(among choices: some Collection<Choice>, by word: (Choice) -> String) throws(TableError)
        -> Choice
    {
        let given: String = String(buffer: try bytes())
        if let choice = choices.first(where: { word($0) == given }) { return choice }
        throw violation("satisfy enum value set: [\(choices.map(word).joined(separator: ", "))]")
    }

    func item() throws(TableError) -> Item {
        var values: ValueReader = ValueReader()
        return try JSONReader.read(json) { reader throws(TableError) in try values.item(&reader) }
    }

    func value() throws(TableError) -> Value {
        var values: ValueReader = ValueReader()
        return try JSONReader.read(json) { reader throws(TableError) in try values.value(&reader) }
    }

    func list(_ counts: ClosedRange<Int> = 0...countLimit) throws(TableError) -> [Parameter] {
        try JSONReader.read(json) { [path] reader throws(TableError) in
            var elements: [Parameter] = []
            while elements.count <= counts.upperBound,
                try elements.isEmpty ? reader.begin("[") : reader.continues(until: "]")
            {
                elements.append(Parameter(try reader.anyValue(), named: "\(elements.count + 1).member", in: path))
            }
            try check(elements.count, in: counts)
            return elements
        }
    }

    /// Returns the members of an object, without those that are `null`.
    func members(_ counts: ClosedRange<Int> = 0...countLimit) throws(TableError) -> Parameters {
        try JSONReader.read(json) { reader throws(TableError) in
            var result: Parameters = Parameters(json: json, path: name.isEmpty ? "" : path)
            result.all.reserveCapacity(4)
            if try reader.begin("{") {
                repeat {
                    let name: String = String(buffer: try reader.name())
                    if reader.skip("null") { continue }
                    result.all.append(Parameter(try reader.anyValue(), named: name, in: result.path))
                    if result.all.count > counts.upperBound { break }
                } while try reader.continues(until: "}")
            }
            try check(result.all.count, in: counts)
            return result
        }
    }
}

/// The members of an object in a request.
struct Parameters: Sendable {
    let json: ByteBuffer
    fileprivate let path: String
    fileprivate(set) var all: [Parameter] = []

    subscript(name: String) -> Parameter? { all.last { $0.name.utf8.count == name.utf8.count && $0.name == name } }

    func required(_ name: String) throws(TableError) -> Parameter {
        if let member = self[name] { return member }
        throw Parameter(ByteBuffer(), named: name, in: path).violation("not be null")
    }

    /// Returns only some of the members, each under another name.
    func renamed(_ names: KeyValuePairs<String, String>) -> Parameters {
        var result = self
        result.all = names.compactMap { old, new in self[old].map { Parameter($0.json, named: new, in: path) } }
        return result
    }

    /// Returns the only one of some members that it has, and what its name stands for.
    func one<Meaning>(of choices: KeyValuePairs<String, Meaning>, in owner: String) throws(TableError)
        -> (Meaning, Parameters)
    {
        let given: [(Meaning, Parameter)] = choices.compactMap { name, meaning in self[name].map { (meaning, $0) } }
        guard given.count == 1 else {
            throw .validation("\(owner) must contain exactly one of \(choices.map(\.key).joined(separator: ", "))")
        }
        return (given[0].0, try given[0].1.members())
    }
}
