import StateMachines

/// The commands for places, which are the members of a sorted set.
enum GeoCommands {
    static let all: [DatabaseCommand] = [
        .write("geoadd", -5, add),
        .read("geopos", -2) { .array(try points($0, $0.arguments[2...]).map { $0?.reply ?? .nullArray }) },
        .read("geohash", -2) {
            .array(try points($0, $0.arguments[2...]).map { $0.map { .string($0.geohash) } ?? .null })
        },
        .read("geodist", -4, distance),
        .read("geosearch", -7) { try GeoSearch($0, .search).reply() },
        .write("geosearchstore", -8, keys: (1, 2, 1)) { try GeoSearch($0, .searchAndStore).reply() },
        .write("georadius", -6) { try GeoSearch($0, .aroundPoint).reply() },
        .read("georadius_ro", -6) { try GeoSearch($0, .aroundPoint).reply() },
        .write("georadiusbymember", -5) { try GeoSearch($0, .aroundMember).reply() },
        .read("georadiusbymember_ro", -5) { try GeoSearch($0, .aroundMember).reply() },
    ]

    /// Returns the metres of a unit.
    static func unit(_ name: ByteBuffer) throws -> Double {
        switch name.keyword {
        case "m": 1
        case "km": 1000
        case "ft": 0.3048
        case "mi": 1609.34
        default: throw CommandError("unsupported unit provided. please use M, KM, FT, MI")
        }
    }

    private static func points(_ call: DatabaseCall, _ names: ArraySlice<ByteBuffer>) throws -> [GeoPoint?] {
        let members: any MemberView = try call.value().members(of: .sortedSet)
        return try names.map { try members.member(named: $0).map { GeoPoint(score: $0.score) } }
    }

    /// `GEOADD key [NX | XX] [CH] longitude latitude member …`
    private static func add(_ call: DatabaseCall) throws -> Reply {
        let options: [String] = call.arguments[2...].prefix { ["nx", "xx", "ch"].contains($0.keyword) }.map(\.keyword)
        var arguments: [ByteBuffer] = Array(call.arguments.prefix(2 + options.count))
        guard (call.arguments.count - arguments.count).isMultiple(of: 3),
            !options.contains("nx") || !options.contains("xx")
        else {
            throw CommandError.syntax
        }
        for index in stride(from: arguments.count, to: call.arguments.count, by: 3) {
            arguments += [
                ByteBuffer(string: "\(try GeoPoint(longitude: call[index], latitude: call[index + 1]).score)"),
                call[index + 2],
            ]
        }
        return try SortedSetCommands.add(call.invocation(arguments), options: [])
    }

    /// `GEODIST key member member [unit]`
    private static func distance(_ call: DatabaseCall) throws -> Reply {
        guard call.arguments.count <= 5 else { throw CommandError.syntax }
        let (metres, ends): (Double, [GeoPoint?]) = try (
            call.arguments[4...].first.map(unit) ?? 1, points(call, call.arguments[2...3])
        )
        guard let first = ends[0], let second = ends[1] else { return .null }
        return .string((first.distance(to: second) / metres).text(format: "%.4f"))
    }
}
