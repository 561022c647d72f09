import AccessControl
import CommandSupport
import ProcessOutput

/// The security of a cluster, for people and as JSON.
struct SecurityReport: Encodable {
    private struct Member: Encodable {
        let name: String
        /// Why it has not answered over TLS. Then nothing else is known.
        var silence: String?
        var secrets: [String]?
        var joinedWithSecret: Bool?
        var certificateExpires: String?
        var certificateDaysLeft: Int64?
        var fileProblem: String?
        /// Present while its disk lacks AWS keys under one of its secrets.
        var isSealing: Bool?
    }

    private struct Use: Encodable {
        let host: String
        let interface: String
        let member: String
        let secondsAgo: UInt64
    }

    private let tlsRequired: Bool
    private let members: [Member]
    private let plaintextUsers: [Use]
    private let tokens: [TokenReport]
    /// `none`, `adding` or `dropping`.
    private let rotation: String
    /// The members that the rotation waits for.
    private let rotationWaitsFor: [String]

    /// Creates the report of an answer, at a time in seconds since 1970.
    init(_ answer: SecurityAnswer, now: Int64) {
        tlsRequired = answer.ledger.plaintext != .allowed
        tokens = TokenReport.all(in: answer)
        members = answer.survey.members.map { member in
            switch member.finding {
            case .silent(let reason):
                Member(name: member.name, silence: reason)
            case .secure(let own):
                Member(
                    name: member.name, secrets: own.secrets, joinedWithSecret: own.hasJoinedWithSecret,
                    certificateExpires: own.certificateExpiry.map(Quantity.date),
                    certificateDaysLeft: own.certificateExpiry.map {
                        Int64(((Double($0) - Double(now)) / 86_400).rounded(.down))
                    },
                    fileProblem: own.fileProblem.isEmpty ? nil : own.fileProblem, isSealing: own.isSealing ? true : nil)
            }
        }
        plaintextUsers = answer.survey.members.flatMap { member in
            (member.security?.plaintextUsers ?? []).map {
                Use(host: $0.host, interface: $0.interface, member: member.name, secondsAgo: $0.secondsAgo)
            }
        }
        (rotation, rotationWaitsFor) =
            switch answer.survey.rotation {
            case .none: ("none", [])
            case .adding(let lacking): ("adding", lacking)
            case .dropping(let keeping): ("dropping", keeping)
            }
    }

    /// Returns the state in a line, the members, the users of plaintext, the tokens, and what to do next.
    func text(for screen: Screen) -> String {
        let state =
            tlsRequired
            ? "TLS is required: all traffic is encrypted, gossip is sealed, and clients log in\n"
            : "members with --keep-plaintext or without a secret serve everybody, until toystore security require\n"
        let parts =
            [state, memberTable(for: screen), useTable(for: screen), TokenReport.text(of: tokens, for: screen)]
            + notes.map { $0 + "\n" }
        return screen.wrapped(parts.filter { !$0.isEmpty }.joined(separator: "\n"))
    }

    private func memberTable(for screen: Screen) -> String {
        var table = Table(columns: [.left, .left, .left, .left])
        table.add(header: ["MEMBER", "JOINED", "CERTIFICATE", "SECRETS"], optional: ["JOINED"])
        for member in members {
            guard let secrets = member.secrets else {
                table.add([member.name, "-", "-", "no answer"], styles: [3: .bad])
                continue
            }
            let days = member.certificateDaysLeft
            table.add(
                [
                    member.name, member.joinedWithSecret == true ? "with a secret" : "in plaintext",
                    days.map { $0 < 0 ? "expired" : "\($0) day\($0 == 1 ? "" : "s") left" } ?? "from the secret",
                    secrets.joined(separator: " "),
                ], styles: days ?? .max < 14 ? [2: .bad] : [:])
        }
        return table.text(for: screen)
    }

    private func useTable(for screen: Screen) -> String {
        guard !plaintextUsers.isEmpty else { return "" }
        var table = Table(columns: [.left, .left, .left, .left])
        table.add(header: ["PLAINTEXT FROM", "INTERFACE", "AT", "LAST USED"])
        for use in plaintextUsers {
            let time = use.secondsAgo == 0 ? "now" : Quantity.seconds(Double(use.secondsAgo)) + " ago"
            table.add([use.host, use.interface, use.member, time])
        }
        return table.text(for: screen)
    }

    private var notes: [String] {
        var notes = members.compactMap { member in
            member.silence.map { "\(member.name) does not answer over TLS: \($0)" }
                ?? member.fileProblem.map { "\(member.name) uses its earlier files: \($0)" }
                ?? member.isSealing.map { _ in "\(member.name) has not stored the AWS keys under all of its secrets yet"
                }
        }
        let waiting = rotationWaitsFor.joined(separator: ", ")
        if rotation == "adding" { notes.append("rotation: the new secret has not been seen at \(waiting) yet") }
        if rotation == "dropping" {
            notes.append(
                "rotation: all members have the new secret. Once the clients have its CA, run toystore secret FILE "
                    + "--drop-first for \(waiting)")
        }
        return notes
    }
}
