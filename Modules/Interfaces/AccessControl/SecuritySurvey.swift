import PlantedBugs
import StateMachines

/// What all members have answered when one of them asked, and what follows from it.
package struct SecuritySurvey: Hashable, Sendable {
    package enum Finding: Hashable, Sendable {
        case secure(MemberSecurity)
        /// The member has not answered over TLS, for this reason.
        case silent(String)
    }

    package struct Member: Hashable, Sendable {
        package let name: String
        package let finding: Finding

        package init(name: String, finding: Finding) {
            self.name = name
            self.finding = finding
        }

        package var security: MemberSecurity? {
            if case .secure(let security) = finding { security } else { nil }
        }
    }

    /// The state of a rotation of the secret.
    package enum Rotation: Hashable, Sendable {
        /// All members that have answered have one secret, the same.
        case none
        /// These members may lack the newest secret, or the seals under it, so the first one must stay.
        case adding(lacking: [String])
        /// All members have the newest secret, and these can drop their earlier one.
        case dropping(keeping: [String])
    }

    /// The members, by name.
    package let members: [Member]

    package init(members: [Member]) {
        self.members = members.sorted { $0.name < $1.name }
    }

    /// Whether more than half of the members have answered. They then know every acknowledged change.
    package var hasMajority: Bool { 2 * members.count { $0.security != nil } > members.count }

    /// A sentence for each member that has not answered.
    package var silences: [String] {
        members.compactMap { member in
            guard case .silent(let reason) = member.finding else { return nil }
            return "\(member.name) does not answer over TLS: \(reason)"
        }
    }

    /// A sentence for each host that requiring TLS would cut off.
    package var plaintextUses: [String] {
        members.flatMap { member in
            (member.security?.plaintextUsers ?? []).filter(\.isActive).map {
                "\($0.host) uses \($0.interface) at \(member.name) in plaintext"
            }
        }
    }

    package var rotation: Rotation {
        let keeping = members.filter { ($0.security?.secrets.count ?? 0) > 1 }
        let files = keeping.compactMap(\.security?.secrets)
        // A member that has missed the end of one rotation has as many secrets as those that have begun the next.
        let superseded = Set(files.flatMap { $0.dropLast() })
        let candidates = files.compactMap(\.last)
        guard let newest = candidates.first(where: { !superseded.contains($0) }) ?? candidates.first else {
            return .none
        }
        // Only a secret at the end of a file outlasts the drops.
        let lacking = members.filter { member in
            member.security.map { $0.secrets.last != newest || $0.isSealing } ?? !PlantedBug
                .rotationOverlooksSilentMember.isPlanted
        }
        return lacking.isEmpty ? .dropping(keeping: keeping.map(\.name)) : .adding(lacking: lacking.map(\.name))
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeList(members) { buffer, member in
            buffer.writePrefixed(member.name)
            buffer.writeFlag(member.security != nil)
            switch member.finding {
            case .secure(let security): security.encode(into: &buffer)
            case .silent(let reason): buffer.writePrefixed(reason)
            }
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let members = try buffer.decodeList("members") { (buffer) throws(DecodingFailure) in
            Member(
                name: try buffer.decodeSentence("name"),
                finding: try buffer.decodeFlag("finding")
                    ? .secure(try MemberSecurity(decoding: &buffer)) : .silent(try buffer.decodeSentence("reason")))
        }
        self.init(members: members)
        guard members == self.members else { throw .invalid("members") }
    }
}
