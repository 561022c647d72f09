import StateMachines

/// `GEOSEARCH`, and the older commands that find the places within a circle.
struct GeoSearch {
    enum Form {
        case search, searchAndStore, aroundPoint, aroundMember
    }

    private typealias Hit = (member: Member, point: GeoPoint, distance: Double)

    private let call: DatabaseCall
    private let members: any MemberView
    private var rest: ArraySlice<ByteBuffer>
    /// The names of the options so far.
    private var given: Set<String> = []
    private var centre: GeoPoint?
    /// How far the area reaches from its centre, in metres.
    private var reach: (width: Double, height: Double) = (0, 0)
    private var unit: Double = 1
    private var isDescending: Bool?
    private var count: Int?
    private var target: (name: ByteBuffer, getsDistances: Bool)?

    init(_ call: DatabaseCall, _ form: Form) throws {
        let source: Int = form == .searchAndStore ? 2 : 1
        (self.call, members, rest) = (
            call, try call.value(source).members(of: .sortedSet), call.arguments[(source + 1)...]
        )
        switch form {
        case .search: break
        case .searchAndStore: target = (call[1], false)
        case .aroundMember where members.count == 0: rest.removeFirst(3)
        case .aroundPoint, .aroundMember:
            for option in [form == .aroundPoint ? "fromlonlat" : "frommember", "byradius"] { try read(area: option) }
        }
        while let option = rest.popFirst()?.keyword { try read(option, in: form) }
        if target != nil, !given.isDisjoint(with: ["withdist", "withhash", "withcoord"]) {
            let subject: String = form == .searchAndStore ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS"
            throw CommandError("\(subject) is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
        }
        for (first, word, second) in [("FROMMEMBER", "or", "FROMLONLAT"), ("BYRADIUS", "and", "BYBOX")]
        where (form == .search || form == .searchAndStore)
            && given.isDisjoint(with: [first.lowercased(), second.lowercased()])
        {
            throw CommandError("exactly one of \(first) \(word) \(second) can be specified for \(call[0].excerpt)")
        }
        if given.contains("any"), count == nil { throw CommandError("the ANY argument requires COUNT argument") }
    }

    func reply() throws -> Reply {
        var hits: [Hit] = try centre.map(search) ?? []
        if let isDescending = isDescending ?? (count == nil || given.contains("any") ? nil : false) {
            hits.sort { isDescending ? $0.distance > $1.distance : $0.distance < $1.distance }
        }
        hits = Array(hits.prefix(count ?? .max))
        guard let (name, getsDistances) = target else { return .array(hits.map(describe)) }
        let stored: [Member] = hits.map {
            getsDistances ? Member(name: $0.member.name, score: $0.distance / unit) : $0.member
        }
        return try call.database.value(named: name).replace(by: stored, of: .sortedSet)
    }

    private func search(around centre: GeoPoint) throws -> [Hit] {
        let (limit, isBox): (Int, Bool) = (given.contains("any") ? count ?? .max : .max, given.contains("bybox"))
        var hits: [Hit] = []
        for scores in centre.scores(within: reach.width, reach.height) where hits.count < limit {
            let ends: [Int] = try [scores.lowerBound, scores.upperBound].map {
                try members.rank(ofScore: Double($0), isAfter: false)
            }
            for member in try members.members(ends[0]..<ends[1]) where hits.count < limit {
                let point: GeoPoint = GeoPoint(score: member.score)
                var corner: GeoPoint = centre
                corner.latitude = point.latitude
                let isInside: Bool =
                    isBox
                    ? corner.distance(to: centre) <= reach.height && point.distance(to: corner) <= reach.width
                    : centre.distance(to: point) <= reach.width
                if isInside { hits.append((member, point, centre.distance(to: point))) }
            }
        }
        return hits
    }

    private func describe(_ hit: Hit) -> Reply {
        var fields: [Reply] = [.bulk(hit.member.name)]
        if given.contains("withdist") { fields.append(.string((hit.distance / unit).text(format: "%.4f"))) }
        if given.contains("withhash") { fields.append(.integer(Int(hit.member.score))) }
        if given.contains("withcoord") { fields.append(hit.point.reply) }
        return fields.count == 1 ? fields[0] : .array(fields)
    }

    private mutating func read(_ option: String, in form: Form) throws {
        switch (option, form) {
        case ("withdist", _), ("withhash", _), ("withcoord", _), ("any", _): break
        case ("asc", _), ("desc", _): isDescending = option == "desc"
        case ("count", _) where !rest.isEmpty:
            count = try rest.removeFirst().integer()
            guard count ?? 0 > 0 else { throw CommandError("COUNT must be > 0") }
        case ("storedist", .searchAndStore): target?.getsDistances = true
        case (_, .search), (_, .searchAndStore): try read(area: option)
        case ("store", _), ("storedist", _):
            guard !call.name.hasSuffix("_ro"), let name = rest.popFirst() else { throw CommandError.syntax }
            target = (name, option == "storedist")
        default: throw CommandError.syntax
        }
        given.insert(option)
    }

    private mutating func read(area option: String) throws {
        switch (option, rest.count) {
        case ("frommember", 1...) where !given.contains("fromlonlat"):
            centre = try members.member(named: rest.removeFirst()).map { GeoPoint(score: $0.score) }
            guard centre != nil || members.count == 0 else {
                throw CommandError("could not decode requested zset member")
            }
        case ("fromlonlat", 2...) where !given.contains("frommember"):
            centre = try GeoPoint(longitude: rest.removeFirst(), latitude: rest.removeFirst())
        case ("byradius", 2...) where !given.contains("bybox"):
            let radius: Double = try rest.removeFirst().real(orFail: "need numeric radius")
            guard radius >= 0 else { throw CommandError("radius cannot be negative") }
            unit = try GeoCommands.unit(rest.removeFirst())
            reach = (radius * unit, radius * unit)
        case ("bybox", 3...) where !given.contains("byradius"):
            let sides: [Double] = try ["width", "height"].map {
                try rest.removeFirst().real(orFail: "need numeric \($0)")
            }
            guard sides.allSatisfy({ $0 >= 0 }) else { throw CommandError("height or width cannot be negative") }
            unit = try GeoCommands.unit(rest.removeFirst())
            reach = (sides[0] * unit / 2, sides[1] * unit / 2)
        default:
            throw CommandError.syntax
        }
    }
}
