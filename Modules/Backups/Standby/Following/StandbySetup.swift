import ClusterArchive
import ClusterBackup
import GroupSnapshots
import Ring

/// Makes an empty cluster a standby, and gives it its first record.
struct StandbySetup {
    let label: ArchiveLabel
    let place: String
    let link: StandbyLink
    let completion: FollowCompletion<Void>

    func run() {
        link.describe { result in
            guard let cluster = result.value(else: completion) else { return }
            guard cluster.configuration.clusterID != label.clusterID else {
                return completion(.failure(.refusal("the archive is this cluster's own: give --node of a new cluster")))
            }
            let announced = onSuccess(else: completion) { shutClientsOut() }
            requireNoData { link.ask(.becomeStandby, for: { $0.confirming(.standby) }, then: announced) }
        }
    }

    private func shutClientsOut() {
        let shut = onSuccess(else: completion) {
            // A client may have written since the first search.
            requireNoData { link.create(StandbyRecord(archive: label.id, place: place), then: completion) }
        }
        link.askEachMember(.readRole, for: { $0.confirming(.standby) }, then: shut)
    }

    private func requireNoData(then next: @escaping () -> Void) {
        link.ask(.findData, for: \.asNames) { result in
            guard let names = result.value(else: completion) else { return }
            guard let data = names.first else { return next() }
            link.readRecord { read in
                guard let stored = read.value(else: completion) else { return }
                // With a record, the data is another follower's.
                if stored == nil { refuse(data) } else { completion(.success(())) }
            }
        }
    }

    private func refuse(_ data: String) {
        link.ask(.readRole, for: \.asRole) { result in
            guard let role = result.value(else: completion) else { return }
            let advice =
                role == .standby
                ? "It already refuses clients: toystore promote --accept-loss lets them in again, and keeps that data"
                : "Nothing was changed. Check --node, or start a new cluster"
            completion(.failure(.refusal("a standby has to begin empty, but this cluster has \(data). \(advice)")))
        }
    }
}
