import StateMachines

extension Directive {
    /// The upper bits of the kind's byte announce registers that only releases from 0.2 on can read.
    private enum Flag {
        static let replacement: UInt8 = 0x80
        static let weight: UInt8 = 0x40
        static let zone: UInt8 = 0x20
        static let admitted: UInt8 = 0x10
        static let safeguard: UInt8 = 0x08
        static let predecessor: UInt8 = 0x04
        static let all = replacement | weight | zone | admitted | safeguard | predecessor
    }

    /// The role is the top byte of the weight, so a release that would serve the clients of a standby cannot read it.
    private static let roleShift: UInt32 = 24
    /// The same byte announces a loss, so that a release which would take lost data for absent cannot read it.
    private static let lossFlag: UInt32 = 1 << 31
    private static let acceptedLossFlag: UInt32 = 1 << 30

    /// Writes nine bytes: the epoch of the departure, its kind, and the weight of release 0.1 or 0. The registers that
    /// operators have set follow, each with its epoch, and are announced by bits of the kind's byte: the replacement,
    /// the weight, the zone, the safeguard, the predecessor. The lost partitions come last.
    public func encode(into buffer: inout ByteBuffer) {
        var code = kind.rawValue
        if namedReplacement != Self.noReplacement { code |= Flag.replacement }
        if chosenWeight != Self.noWeight { code |= Flag.weight }
        if chosenZone != Self.noZone { code |= Flag.zone }
        if isAdmitted { code |= Flag.admitted }
        if safeguard != Self.noSafeguard { code |= Flag.safeguard }
        if namedPredecessor != Self.noReplacement { code |= Flag.predecessor }
        var field: UInt32 = UInt32(role.rawValue) << Self.roleShift | (earlierWeight ?? 0)
        if loss != .none { field |= loss == .accepted ? Self.acceptedLossFlag : Self.lossFlag }
        buffer.writeMultipleIntegers(epoch, code, field)
        if code & Flag.replacement != 0 {
            buffer.writeInteger(namedReplacement.epoch)
            buffer.writeNodeID(namedReplacement.value)
        }
        if code & Flag.weight != 0 {
            buffer.writeMultipleIntegers(chosenWeight.epoch, chosenWeight.value)
        }
        if code & Flag.zone != 0 {
            buffer.writeInteger(chosenZone.epoch)
            buffer.writePrefixed(chosenZone.value.text)
        }
        if code & Flag.safeguard != 0 {
            buffer.writeMultipleIntegers(safeguard.epoch, safeguard.value.members, safeguard.value.zones)
        }
        if code & Flag.predecessor != 0 {
            buffer.writeInteger(namedPredecessor.epoch)
            buffer.writeNodeID(namedPredecessor.value)
        }
        loss.partitions?.encode(into: &buffer)
    }

    /// Reads what ``encode(into:)`` wrote.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let epoch = try buffer.decodeInteger(as: UInt32.self, "a directive's epoch")
        let code = try buffer.decodeInteger(as: UInt8.self, "a directive's kind")
        let field = try buffer.decodeInteger(as: UInt32.self, "a directive's weight")
        let weight: UInt32 = field % (1 << Self.roleShift)
        let lossFlags: UInt32 = field & (Self.lossFlag | Self.acceptedLossFlag)
        guard let role = ClusterRole(rawValue: UInt8((field ^ lossFlags) >> Self.roleShift)) else {
            throw .invalid("a role")
        }
        guard let kind = Kind(rawValue: code & ~Flag.all) else { throw .invalid("a directive's kind") }
        guard weight == 0 || (kind != .remove && Member.weightLimits.contains(weight)) else {
            throw .invalid("a directive's weight")
        }
        self.init(epoch: epoch, kind: kind, weight: weight == 0 ? nil : weight)
        if code & Flag.replacement != 0 {
            namedReplacement = Register(
                epoch: try buffer.decodeInteger("the epoch of a replacement"),
                value: try buffer.decodeNodeID("a replacement"))
            // The departure under which it was named has an epoch that is not greater.
            guard namedReplacement != Self.noReplacement, namedReplacement.epoch <= epoch else {
                throw .invalid("a replacement")
            }
        }
        if code & Flag.weight != 0 {
            chosenWeight = Register(
                epoch: try buffer.decodeInteger("the epoch of a weight"), value: try buffer.decodeInteger("a weight"))
            guard chosenWeight.epoch > 0, Member.weightLimits.contains(chosenWeight.value) else {
                throw .invalid("a weight")
            }
        }
        if code & Flag.zone != 0 {
            let zoneEpoch: UInt32 = try buffer.decodeInteger("the epoch of a zone")
            let name = try buffer.decodePrefixedString(limit: Member.nameByteLimit, "a zone")
            chosenZone = Register(epoch: zoneEpoch, value: ZoneName(name))
            guard zoneEpoch > 0 else { throw .invalid("a zone") }
        }
        if code & Flag.safeguard != 0 {
            safeguard = Register(
                epoch: try buffer.decodeInteger("the epoch of a safeguard"),
                value: Safeguard(
                    members: try buffer.decodeInteger("a safeguard"), zones: try buffer.decodeInteger("a safeguard")))
            guard safeguard.epoch > 0, safeguard.value.zones <= safeguard.value.members,
                safeguard.value.members <= RingConfiguration.replicaLimits.upperBound
            else { throw .invalid("a safeguard") }
        }
        if code & Flag.predecessor != 0 {
            namedPredecessor = Register(
                epoch: try buffer.decodeInteger("the epoch of a predecessor"),
                value: try buffer.decodeNodeID("a predecessor"))
            guard namedPredecessor.epoch > 0 else { throw .invalid("a predecessor") }
        }
        if lossFlags != 0 {
            loss = lossFlags == Self.lossFlag ? .unaccepted(try PartitionSet(decoding: &buffer)) : .accepted
            guard kind == .remove, lossFlags.nonzeroBitCount == 1, loss.partitions?.isEmpty != true else {
                throw .invalid("a loss")
            }
        }
        isAdmitted = code & Flag.admitted != 0
        self.role = role
    }
}
