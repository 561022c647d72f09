import StateMachines
import TableEngine
import TableItems

/// What a table has besides its schema. Only the protection has an effect: tools set the rest, and expect to read it.
struct TableSettings: Equatable, Sendable {
    private static let format: Int = 1

    var isOnDemand: Bool = false
    var isProtected: Bool = false
    var tableClass: String?
    /// That of the table, and then those of its global indexes.
    var throughputs: [Throughput] = [Throughput(index: nil)]
    /// Strings by their keys.
    var tags: Item = Item()

    init() {}

    init(of table: Table) throws(TableError) {
        do {
            self = table.settings.readableBytes == 0 ? TableSettings() : try TableSettings(packed: table.settings)
        } catch {
            throw TableError(.damaged, "The settings of the table \(table.schema.name) are damaged: \(error)")
        }
    }

    subscript(index index: String?) -> Throughput {
        get { throughputs.first { $0.index == index } ?? Throughput(index: index) }
        set {
            guard let place = throughputs.firstIndex(where: { $0.index == index }) else {
                return throughputs.append(newValue)
            }
            throughputs[place] = newValue
        }
    }

    /// Takes what `CreateTable` and `UpdateTable` have in common.
    mutating func update(_ given: Parameters) throws(TableError) {
        isOnDemand = try given["BillingMode"]?.choice(["PROVISIONED": false, "PAY_PER_REQUEST": true]) ?? isOnDemand
        isProtected = try given["DeletionProtectionEnabled"]?.flag() ?? isProtected
        tableClass =
            try given["TableClass"]?.choice(among: ["STANDARD", "STANDARD_INFREQUENT_ACCESS"]) { $0 } ?? tableClass
        for place in throughputs.indices {
            if isOnDemand { throughputs[place].provisioned = nil } else { throughputs[place].maximum = nil }
        }
        try self[index: nil].update(given)
    }

    /// Throws unless the table and its indexes have the throughput that the billing mode needs.
    func checkBilling() throws(TableError) {
        for throughput in throughputs where (throughput.provisioned == nil) != isOnDemand {
            let rule: String =
                switch (throughput.index, isOnDemand) {
                case (nil, true): "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified"
                case (nil, false): "ReadCapacityUnits and WriteCapacityUnits must both be specified"
                case (let index?, true): "ProvisionedThroughput should not be specified for index: \(index)"
                case (let index?, false): "ProvisionedThroughput must be specified for index: \(index)"
                }
            throw .parameter("\(rule) when BillingMode is \(billingMode)")
        }
    }

    var billingMode: String { isOnDemand ? "PAY_PER_REQUEST" : "PROVISIONED" }
}

extension TableSettings: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard try buffer.unpack() == Self.format else { throw .invalid("format") }
        (isOnDemand, isProtected, tableClass) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
        (throughputs, tags) = try (buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.pack(Self.format, isOnDemand, isProtected, tableClass, throughputs, tags)
    }
}
