import ClusterMessages
import CommandSupport
import ProcessOutput

/// Where a key is stored, formatted as a small tree.
struct LocationReport {
    private let location: KeyLocation
    private let key: Key

    init(_ location: KeyLocation, of key: Key) {
        self.key = key
        self.location = location
    }

    func text(for screen: Screen) -> String {
        var text = "\(key.quoted): token \(location.token), partition \(location.partition)\n"
        text += branch("owners", location.owners, isLast: location.fallbacks.isEmpty, for: screen)
        if !location.fallbacks.isEmpty {
            text += branch("fallbacks", location.fallbacks, isLast: true, for: screen)
        }
        return screen.wrapped(text)
    }

    private func branch(_ title: String, _ replicas: [KeyLocation.Replica], isLast: Bool, for screen: Screen) -> String
    {
        var text = (isLast ? "└─ " : "├─ ") + title + "\n"
        var table = Table(columns: [.left, .left, .left])
        for (index, replica) in replicas.enumerated() {
            let trunk = (isLast ? "   " : "│  ") + (index == replicas.count - 1 ? "└─ " : "├─ ")
            table.add(
                [
                    trunk + "\(index + 1) \(replica.name)", replica.reachable ? "reachable" : "UNREACHABLE",
                    replica.holds ? "holds the partition" : "",
                ], styles: [1: replica.reachable ? .good : .bad])
        }
        text += table.text(for: screen)
        return text
    }
}
