import JSONText
import StateMachines
import TableItems

/// The capacity that was requested for a table or a global index. It is described, and not enforced.
struct Throughput: Equatable, Sendable {
    struct Units: Equatable, Sendable {
        let reads: Int?
        let writes: Int?
    }

    /// The largest number of units that can be requested.
    static let limit: Int = 1_000_000_000_000

    let index: String?
    var provisioned: Units?
    var maximum: Units?
    var warm: Units?

    mutating func update(_ given: Parameters) throws(TableError) {
        if let units = try given["ProvisionedThroughput"]?.members() {
            provisioned = try Units(
                reads: units.required("ReadCapacityUnits").integer(1...Self.limit),
                writes: units.required("WriteCapacityUnits").integer(1...Self.limit))
        }
        if let units = try given["OnDemandThroughput"]?.members() {
            // -1 removes a maximum.
            let reads: Int? = try units["MaxReadRequestUnits"]?.integer(-1...Self.limit) ?? maximum?.reads
            let writes: Int? = try units["MaxWriteRequestUnits"]?.integer(-1...Self.limit) ?? maximum?.writes
            maximum = Units(reads: reads == -1 ? nil : reads, writes: writes == -1 ? nil : writes)
        }
        if let units = try given["WarmThroughput"]?.members() {
            warm = try Units(
                reads: units["ReadUnitsPerSecond"]?.integer(1...Self.limit) ?? warm?.reads,
                writes: units["WriteUnitsPerSecond"]?.integer(1...Self.limit) ?? warm?.writes)
        }
    }

    func write(to json: inout JSONWriter) {
        json.object("ProvisionedThroughput") { json in
            json.write("NumberOfDecreasesToday", literal: 0)
            json.write("ReadCapacityUnits", literal: provisioned?.reads ?? 0)
            json.write("WriteCapacityUnits", literal: provisioned?.writes ?? 0)
        }
        if let maximum {
            json.object("OnDemandThroughput") { json in
                json.write("MaxReadRequestUnits", literal: maximum.reads ?? -1)
                json.write("MaxWriteRequestUnits", literal: maximum.writes ?? -1)
            }
        }
        // DynamoDB always gives these, so a tool may wait for the status. The defaults are those of its new tables.
        json.object("WarmThroughput") { json in
            json.write("ReadUnitsPerSecond", literal: warm?.reads ?? provisioned?.reads ?? 12_000)
            json.write("WriteUnitsPerSecond", literal: warm?.writes ?? provisioned?.writes ?? 4000)
            json.write("Status", "ACTIVE")
        }
    }
}

extension Throughput: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (index, provisioned, maximum, warm) = try (buffer.unpack(), buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(index, provisioned, maximum, warm) }
}

extension Throughput.Units: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (reads, writes) = try (buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(reads, writes) }
}
