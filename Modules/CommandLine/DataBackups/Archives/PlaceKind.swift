import ArchivePlaces
import ClusterArchive
import CommandSupport
import Glibc

/// What the argument of `restore` or `archive` names.
package enum PlaceKind {
    case backup
    case archive

    /// Looks at the place. The preference decides if a folder has both, or neither.
    package init(of text: String, prefersArchive: Bool) throws(CommandFailure) {
        func has(_ name: String) -> Bool { access("\(text)/\(name)", F_OK) == 0 }
        let hasBackup = has("manifest")
        var hasArchive = has(ArchiveNames.labels) || has(ArchiveNames.points)
        if !hasBackup, case .s3 = try ArchivePlace(argument: text) { hasArchive = true }
        self = (hasBackup == hasArchive ? prefersArchive : hasArchive) ? .archive : .backup
    }
}
