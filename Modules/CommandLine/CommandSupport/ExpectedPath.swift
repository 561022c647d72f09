import Glibc

/// What `restore` and `import` read. Each names the other if it is given the other's input.
package enum ExpectedPath {
    case backup
    case export

    /// Throws if the path exists, and is of the other kind.
    package func check(_ path: String) throws(CommandFailure) {
        var information = stat()
        guard stat(path, &information) == 0 else { return }
        switch (self, information.st_mode & S_IFMT == S_IFDIR) {
        case (.backup, false):
            throw CommandFailure(.usage, "\(path) is a file, and not a backup. For an export, use toystore import.")
        case (.export, true):
            throw CommandFailure(
                .usage, "\(path) is a directory, and not an export. For a backup, use toystore restore.")
        case (.backup, true), (.export, false):
            break
        }
    }
}
