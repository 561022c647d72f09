import StateMachines

extension ArchiveFailure {
    static let closedReader: ArchiveFailure = ArchiveFailure(.invalid, "the reading of the archive was stopped")

    static let missingNote: ArchiveFailure = ArchiveFailure(
        .damaged,
        "the archive's file in \(ArchiveNames.notes)/ is missing, so its window and its named backups are unknown: "
            + "put a copy of it back, or wait until the cluster writes the next")

    static func missingFile(_ name: String) -> ArchiveFailure { flaw(of: name, "is missing") }

    static func damagedFile(_ name: String, _ reason: DecodingFailure) -> ArchiveFailure {
        flaw(of: name, "is damaged (\(reason))")
    }

    static func missingPoints(_ numbers: ClosedRange<Int>) -> ArchiveFailure {
        let others = numbers.count > 1 ? ", with the manifests up to point \(numbers.upperBound)" : ""
        return flaw(of: ArchiveNames.stem(numbers.lowerBound, in: ArchiveNames.points) + "-*", "is missing\(others)")
    }

    static func fork(_ first: PointName, _ second: PointName) -> ArchiveFailure {
        ArchiveFailure(
            .damaged,
            "the archive's files \(first.fileName) and \(second.fileName) belong to different histories, as if two "
                + "copies of a cluster had written to it: move the manifests of one away, or choose an earlier point")
    }

    package static func lostPoint(_ number: Int) -> ArchiveFailure {
        ArchiveFailure(.damaged, "the archive's place has gone back, and has another point \(number) than before")
    }

    static func brokenBase(of title: String) -> ArchiveFailure {
        ArchiveFailure(.damaged, "the archive's copy of \(title) lacks rows or is out of order: please report this bug")
    }

    static func retired(_ point: Int) -> ArchiveFailure {
        ArchiveFailure(
            .outsideWindow,
            "the cluster has retired files that point \(point) needs: choose a later time, and raise --archive-keep "
                + "if that is near the start of the window")
    }

    private static func flaw(of name: String, _ predicate: String) -> ArchiveFailure {
        var text = "the archive's file \(name) \(predicate): put a copy of it back"
        if ArchiveNames.serial(ofNote: name) != nil {
            text += ", or move it away to read the points without it"
        } else if ArchiveNames.number(in: name) != nil {
            text += ", or choose another time: toystore archive PLACE --verify names the last one before the loss"
        }
        return ArchiveFailure(.damaged, text)
    }
}
