import ClusterMessages
import CommandSupport

extension ArchiveSummary {
    /// The lines of `toystore status`.
    var lines: String {
        let size = bytes.map { Quantity.bytes(UInt64(clamping: $0)) }
        let lastWhole: String = ageSeconds.map { ", last whole one \(Quantity.seconds(Double($0))) ago" } ?? ""
        let point = lastPoint.map {
            "last point current \(Quantity.seconds(Double($0.ageSeconds))) ago\($0.whole ? "" : ", partial\(lastWhole)")"
        }
        let parts: [String?] = [place, archiver.map { "by \($0)" }, size, point ?? "no point is known"]
        let gaps: String = (window?.gaps ?? 0) > 0 ? ", with gaps that toystore archive lists" : ""
        let span: String = window.map { "window: \($0.from) to \($0.to)\(gaps)\n" } ?? ""
        let progress: String? = bases.map {
            "bases: \($0.unfinished) unfinished, \(Quantity.bytes(UInt64(clamping: $0.copiedBytes))) copied\n"
        }
        return "archive: \(parts.compactMap(\.self).joined(separator: ", "))\n\(span)\(progress ?? "")"
    }
}

extension StandbySummary {
    /// The line of `toystore status`.
    var line: String {
        guard let followerHeard else { return "standby: its progress is not known\n" }
        let lag = lagSeconds.map { "lag \(Quantity.seconds(Double($0)))" }
        let parts: [String?] = [
            place.map { "follows \($0)" }, point.map { "point \($0)" }, lag ?? "no whole point yet",
            followerHeard ? "a follower is heard" : "no follower is heard",
            promotable.map { $0 ? "can be promoted" : lag == nil ? "cannot be promoted" : "inside a point" },
        ]
        return "standby: \(parts.compactMap(\.self).joined(separator: ", "))\n"
    }
}
