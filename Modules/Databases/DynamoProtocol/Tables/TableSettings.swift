import StateMachines
import TableEngine
import TableItems

/// What a table has besides its schema. Most of it has no effect: tools set it, and expect to read it.
struct TableSettings: Equatable, Sendable {
    private static let format: Int = 1
    /// Appends the period and the origin. It is only used if one is set.
    private static let archiveFormat: Int = 2
    /// Appends the encryption to that. It is only used if that is set.
    private static let encryptionFormat: Int = 3

    var isOnDemand: Bool = false
    var isProtected: Bool = false
    var tableClass: String?
    /// That of the table, and then those of its global indexes.
    var throughputs: [Throughput] = [Throughput(index: nil)]
    /// Strings by their keys.
    var tags: Item = Item()
    /// The period that was asked for; `nil` while point-in-time recovery is off.
    var recoveryDays: Int?
    var origin: RestoreOrigin?
    var encryption: TableEncryption?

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
        if let specification = given["SSESpecification"] { encryption = try TableEncryption(specification) }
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
        let format: Int = try buffer.unpack()
        guard (Self.format...Self.encryptionFormat).contains(format) else { throw .invalid("format") }
        (isOnDemand, isProtected, tableClass) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
        (throughputs, tags) = try (buffer.unpack(), buffer.unpack())
        guard format >= Self.archiveFormat else { return }
        recoveryDays = try buffer.unpack()
        origin = try buffer.unpack()
        if format == Self.encryptionFormat { encryption = try TableEncryption(decoding: &buffer) }
        guard format == neededFormat else { throw .invalid("format") }
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.pack(neededFormat)
        buffer.pack(isOnDemand, isProtected, tableClass, throughputs, tags)
        if neededFormat >= Self.archiveFormat { buffer.pack(recoveryDays, origin) }
        encryption?.encode(into: &buffer)
    }

    private var neededFormat: Int {
        if encryption != nil { return Self.encryptionFormat }
        return recoveryDays != nil || origin != nil ? Self.archiveFormat : Self.format
    }
}
