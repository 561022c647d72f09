import ClusterMessages

@testable import CommandSupport
@testable import toystore

/// The JSON answers of a node to requests about the membership.
enum Canned {
    static func plan(_ token: String, more: String = "") -> String {
        """
        {"plan":"\(token)","changes":[{"remove":"b"}],"bytesTotal":1536,"etaSeconds":75,"failuresTolerated":1,"warnings":["look"],
         "moves":[{"from":"a","to":"c","partitions":3,"bytes":1536}]\(more)}
        """
    }

    static func answer(_ outcome: String, _ plan: String? = nil) -> String {
        #"{"outcome":"\#(outcome)","detail":"the reason"\#(plan.map { #","plan":\#($0)"# } ?? "")}"#
    }

    static func status(
        held: Int = 4, state: String = "up", address: String? = nil, down: [String] = [], id: String = "c",
        own: String = "a"
    ) -> String {
        func member(_ id: String, _ name: String, held: Int = 4, state: String = "up") -> MemberStatus {
            MemberStatus(
                id: id, name: name, address: address ?? "\(name):7400", http: "", zone: "", weight: 100, state: state,
                reachable: !down.contains(name), partitionsOwned: 4, partitionsHeld: held, partitionsMissing: 4 - held,
                answered: true, keys: 1, bytes: 1, hintsPending: 0, version: "1.0")
        }
        return ClusterStatus(
            cluster: "toys", epoch: 9, partitions: 4, replicas: 2, self: own,
            members: [member("a", "ann"), member("b", "bo"), member(id, "cleo", held: held, state: state)],
            transfers: []
        ).json
    }
}
