import StateMachines

/// Values by name: an item of a table, its key, or a map in it.
package struct Item: Equatable, Sendable {
    package struct Attribute: Equatable, Sendable {
        /// UTF-8.
        package let name: ByteBuffer
        package var value: Value

        package init(_ name: ByteBuffer, _ value: Value) {
            (self.name, self.value) = (name, value)
        }
    }

    package static let byteLimit: Int = 400 * 1024

    /// In the order of the bytes of their names.
    package private(set) var attributes: [Attribute]

    /// Creates an item from attributes in any order. Of several with one name, the last counts.
    package init(_ unordered: [Attribute] = []) {
        attributes = unordered
        guard !isAscending else { return }
        attributes.sort { $0.name.precedes($1.name) }
        guard !isAscending else { return }
        attributes = attributes.reduce(into: []) { kept, next in
            if kept.last?.name == next.name { kept.removeLast() }
            kept.append(next)
        }
    }

    init?(ascending attributes: [Attribute]) {
        self.attributes = attributes
        guard isAscending else { return nil }
    }

    private var isAscending: Bool {
        attributes.indices.dropFirst().allSatisfy { attributes[$0 - 1].name.precedes(attributes[$0].name) }
    }

    /// The size by DynamoDB's rules.
    package var byteCount: Int { attributes.reduce(0) { $0 + $1.name.readableBytes + $1.value.byteCount } }

    package subscript(name: ByteBuffer) -> Value? {
        get { name.withUnsafeReadableBytes(attribute)?.value }
        set { modify(name) { $0 = newValue } }
    }

    /// Changes, adds or removes a value, without copying it.
    mutating func modify(_ name: ByteBuffer, _ change: (inout Value?) -> Void) {
        let place: Int = name.withUnsafeReadableBytes { self.place($0) }
        let exists: Bool = place < attributes.count && attributes[place].name == name
        var value: Value? = exists ? exchange(&attributes[place].value, with: .null) : nil
        change(&value)
        attributes.replaceSubrange(place..<place + (exists ? 1 : 0), with: value.map { [Attribute(name, $0)] } ?? [])
    }

    package subscript(name: String) -> Value? { attribute(named: name)?.value }

    /// Returns those of some attributes that it has.
    package func keeping(_ names: [String]) -> Item { Item(names.compactMap(attribute(named:))) }

    /// Returns a time of expiry, rounded up; `nil` unless the attribute is a number from 0 to 2^40.
    package func seconds(in attribute: String) -> UInt64? {
        guard case .number(let number) = self[attribute], let seconds = number.roundedUp else { return nil }
        return seconds <= 1 << 40 ? seconds : nil
    }

    /// Throws unless an attribute can have a name.
    package static func check(name: ByteBuffer) throws(TableError) {
        guard name.readableBytes > 0 else { throw .parameter("Empty attribute name") }
        guard name.readableBytes < 65536 else {
            throw .parameter("Attribute name is too large, must be less than 65536 bytes")
        }
    }

    private func attribute(named name: String) -> Attribute? {
        var text: String = name
        return text.withUTF8 { attribute(UnsafeRawBufferPointer($0)) }
    }

    private func attribute(_ name: UnsafeRawBufferPointer) -> Attribute? {
        let place: Int = place(name)
        guard place < attributes.count else { return nil }
        return attributes[place].name.withUnsafeReadableBytes { $0.elementsEqual(name) } ? attributes[place] : nil
    }

    private func place(_ name: UnsafeRawBufferPointer) -> Int {
        attributes.countAtStart { $0.name.withUnsafeReadableBytes { $0.lexicographicallyPrecedes(name) } }
    }
}
