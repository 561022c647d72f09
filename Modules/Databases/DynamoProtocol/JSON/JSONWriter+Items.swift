import JSONText
import StateMachines
import TableItems

/// The members of replies. A member without a value is left out.
extension JSONWriter {
    mutating func object(_ name: String? = nil, _ members: (inout JSONWriter) throws -> Void) rethrows {
        if let name { write(name: name) }
        begin("{")
        try members(&self)
        end("}")
    }

    mutating func list<Element>(
        _ name: String, _ elements: some Sequence<Element>, _ each: (inout JSONWriter, Element) throws -> Void
    ) rethrows {
        write(name: name)
        begin("[")
        for element in elements { try each(&self, element) }
        end("]")
    }

    mutating func objects<Element>(
        _ name: String, _ elements: some Sequence<Element>, _ members: (inout JSONWriter, Element) throws -> Void
    ) rethrows {
        try list(name, elements) { json, element in try json.object { try members(&$0, element) } }
    }

    mutating func write(name: String) {
        write(string: name.utf8)
        endName()
    }

    mutating func write(_ name: String, _ text: String?) {
        guard let text else { return }
        write(name: name)
        write(string: text.utf8)
    }

    /// Writes a number, a flag, or a text that is JSON already.
    mutating func write(_ name: String, literal: (some LosslessStringConvertible)?) {
        guard let literal else { return }
        write(name: name)
        write(json: literal.description)
    }

    /// Writes a time that is given in milliseconds since 1970.
    mutating func write(_ name: String, time: UInt64?) { write(name, literal: time.map { Double($0) / 1000 }) }

    mutating func write(_ name: String, _ item: Item?) {
        guard let item else { return }
        write(name: name)
        write(item)
    }

    mutating func write(_ item: Item) {
        begin("{")
        for attribute in item.attributes {
            write(text: attribute.name)
            endName()
            write(attribute.value)
        }
        end("}")
    }

    private mutating func write(_ value: Value) {
        begin("{")
        write(name: value.kind.description)
        write(contentOf: value)
        end("}")
    }

    private mutating func write(contentOf value: Value) {
        switch value {
        case .string(let text): write(text: text)
        case .number(let number): writeString { $0 += number.description.utf8 }
        case .binary(let data): writeString { Base64.standard.append(data, to: &$0) }
        case .boolean(let flag): write(json: flag.description)
        case .null: write(json: "true")
        case .map(let item): write(item)
        case .list(let values):
            begin("[")
            for element in values { write(element) }
            end("]")
        case .set(let set):
            begin("[")
            for member in set.members { write(contentOf: member) }
            end("]")
        }
    }

    private mutating func write(text: ByteBuffer) {
        text.withUnsafeReadableBytes { text in
            let classes: ByteClasses = ByteClasses(text)
            if classes.hasControls || classes.hasMarks { write(string: text) } else { writeString { $0 += text } }
        }
    }
}
