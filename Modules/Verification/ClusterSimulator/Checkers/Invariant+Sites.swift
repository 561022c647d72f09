import Histories

/// The promises of local quorums, which ``SiteDrill`` and ``SiteScript`` check.
extension Invariant {
    static let ofSites: [Invariant] = [
        .sitesReadTheirWrites, .localWritesReplace, .localWritesIgnoreOtherSites, .concurrentWritesStay,
        .sitesOutlastCuts, .sitesHaveTheirShares, .recordsStaySmall, .catchingUpIsFrugal,
    ]

    /// The writes of a destroyed site are excused.
    static let sitesReadTheirWrites: Invariant = Invariant(
        "sitesReadTheirWrites", "a strict local read knows every strict local write that its site has acknowledged")
    static let localWritesReplace: Invariant = Invariant(
        "localWritesReplace", "a strict local write without a context replaces those writes")
    static let localWritesIgnoreOtherSites: Invariant = Invariant(
        "localWritesIgnoreOtherSites", "no write of another site makes a local write fail")
    static let concurrentWritesStay: Invariant = Invariant(
        "concurrentWritesStay",
        "a write is replaced only by one whose context covers it, or by one without a context where it had arrived")
    static let sitesOutlastCuts: Invariant = Invariant(
        "sitesOutlastCuts", "in a cut, each site serves plain keys, nobody is evicted, and other requests end early")
    static let sitesHaveTheirShares: Invariant = Invariant(
        "sitesHaveTheirShares", "each site with three members has three owners of each partition")
    /// Every run checks it, also without sites.
    static let recordsStaySmall: Invariant = Invariant(
        "recordsStaySmall", "the record of a key does not grow with the number of its writes")
    static let catchingUpIsFrugal: Invariant = Invariant(
        "catchingUpIsFrugal", "after a cut, the link between two sites carries at most three copies of what was missed")
}
