import Coordinator
import StateMachines

/// What a run consists of. With the events, it determines the verdict.
public struct RunDescription: Equatable, Sendable {
    /// The release of Toystore that made the run. Another release may draw other requests from the same seed.
    public internal(set) var release = Release.version
    /// The name of the system under test.
    public internal(set) var system: String
    /// How many copies of each key the system keeps.
    public internal(set) var replicas: Int
    /// What the clients can do with a key.
    public internal(set) var uses: Set<KeyUse>
    /// The most memory that a node may use, in bytes.
    public internal(set) var memoryLimit: Int
    /// The options of the run.
    public internal(set) var options: RunOptions
    /// The faults that are to happen.
    var plan: [PlannedFault]

    /// Describes a run of a system.
    init(_ system: any SystemUnderTest, _ options: RunOptions, plan: [PlannedFault] = []) {
        self.system = system.name
        replicas = system.replicas
        uses = system.uses
        memoryLimit = system.memoryLimit
        self.options = options
        self.plan = plan
    }
}

// The format, then the fields in the order of `encode`. Numbers are varints, and texts have a length prefix. The format
// is 3, or 4 if the run has atomic operations, or 5 if it has sites, whose number follows from that of the replicas.
// The Redis workloads come last, and only if there are any.
extension RunDescription {
    private static let (format, atomicFormat, sitesFormat) = (3, 4, 5)
    private static let textLimit = 1 << 16
    private static let faultLimit = 1 << 20

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeVarint(
            UInt64(options.sites != nil ? Self.sitesFormat : options.isAtomic ? Self.atomicFormat : Self.format))
        buffer.writePrefixed(release)
        buffer.writePrefixed(system)
        buffer.writeVarint(UInt64(max(replicas, 0)))
        buffer.writePrefixed(uses.map(\.rawValue).sorted().joined(separator: ","))
        buffer.writeVarint(options.seed)
        for number in [options.nodes, options.seconds, memoryLimit] {
            buffer.writeVarint(UInt64(max(number, 0)))
        }
        buffer.writePrefixed(options.faults.map { "=" + $0.map(\.rawValue).joined(separator: ",") } ?? "")
        buffer.writePrefixed(options.schedule?.rawValue ?? "")
        buffer.writePrefixed(options.omissions.isEmpty ? "" : options.omissions.description)
        buffer.writePrefixed(options.command)
        buffer.writeVarint(UInt64(plan.count))
        for fault in plan {
            fault.encode(into: &buffer)
        }
        for workload in options.redisWorkloads {
            buffer.writePrefixed(workload.rawValue)
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let format = try buffer.decodeCount(limit: .max, "format")
        guard (Self.format...Self.sitesFormat).contains(format) else {
            throw .invalid("format, which is that of another release,")
        }
        release = try buffer.decodePrefixedString(limit: Self.textLimit, "release")
        system = try buffer.decodePrefixedString(limit: Self.textLimit, "system")
        replicas = try buffer.decodeCount(limit: 1 << 10, "replicas")
        let uses = try buffer.decodePrefixedString(limit: Self.textLimit, "uses").split(separator: ",")
        self.uses = Set(uses.compactMap { KeyUse(rawValue: String($0)) })
        guard self.uses.count == uses.count, !uses.isEmpty else { throw .invalid("uses") }
        options = RunOptions(seed: try buffer.decodeVarint("seed"))
        options.isAtomic = format == Self.atomicFormat
        if format == Self.sitesFormat {
            options.sites = SiteLayout(count: replicas / SiteLayout.replicasOfSite)
            guard options.sites?.replicas == replicas else { throw .invalid("replicas") }
        }
        options.nodes = try buffer.decodeCount(limit: 1 << 10, "nodes")
        options.seconds = try buffer.decodeCount(limit: RunOptions.longest, "seconds")
        memoryLimit = try buffer.decodeCount(limit: .max, "memory")
        let faults = try buffer.decodePrefixedString(limit: Self.textLimit, "faults")
        if !faults.isEmpty {
            let names = faults.dropFirst().split(separator: ",")
            let kinds = names.compactMap { FaultKind(rawValue: String($0)) }
            guard kinds.count == names.count else { throw .invalid("faults") }
            options.faults = kinds
        }
        let schedule = try buffer.decodePrefixedString(limit: Self.textLimit, "schedule")
        options.schedule = MemberSchedule(rawValue: schedule)
        guard schedule.isEmpty || options.schedule != nil else { throw .invalid("schedule") }
        let omissions = try buffer.decodePrefixedString(limit: Self.textLimit, "omissions")
        if !omissions.isEmpty {
            guard let parsed = FaultOmissions(omissions) else { throw .invalid("omissions") }
            options.omissions = parsed
        }
        options.command = try buffer.decodePrefixedString(limit: Self.textLimit, "command")
        plan = []
        for _ in 0..<(try buffer.decodeCount(limit: Self.faultLimit, "faults")) {
            plan.append(try PlannedFault(decoding: &buffer))
        }
        for _ in RedisWorkload.allCases where buffer.readableBytes > 0 {
            let name: String = try buffer.decodePrefixedString(limit: Self.textLimit, "workload")
            guard let workload: RedisWorkload = RedisWorkload(rawValue: name) else { throw .invalid("workload") }
            options.redisWorkloads.append(workload)
        }
        try buffer.decodeEnd("description of the run")
    }
}

// Kind, number, begin, duration, parameter as two's complement, then the hosts.
extension PlannedFault {
    fileprivate func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(kind.rawValue)
        buffer.writeVarint(UInt64(max(number, 0)))
        for value in [begin, duration, parameter] {
            buffer.writeInteger(value)
        }
        buffer.writeVarint(UInt64(hosts.count))
        for host in hosts {
            buffer.writeVarint(UInt64(max(host, 0)))
        }
    }

    fileprivate init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let kind = FaultKind(rawValue: try buffer.decodePrefixedString(limit: 64, "fault")) else {
            throw .invalid("fault")
        }
        let number = try buffer.decodeCount(limit: .max, "number of a fault")
        let begin: Int64 = try buffer.decodeInteger("begin of a fault")
        let duration: Int64 = try buffer.decodeInteger("duration of a fault")
        let parameter: Int64 = try buffer.decodeInteger("parameter of a fault")
        var hosts: [Int] = []
        for _ in 0..<(try buffer.decodeCount(limit: 1 << 10, "hosts of a fault")) {
            hosts.append(try buffer.decodeCount(limit: .max, "host of a fault"))
        }
        self.init(number: number, kind: kind, begin: begin, duration: duration, hosts: hosts, parameter: parameter)
    }
}
