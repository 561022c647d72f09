import CEmbeddedFiles

/// A file of the dashboard, which is compiled into the program.
package struct DashboardFile: Hashable, Sendable {
    /// The path at which a node serves the file.
    package let path: String
    /// The file's `Content-Type`.
    package let mediaType: String
    /// The file's content.
    package let bytes: [UInt8]

    /// The `Content-Security-Policy` with which the files must be served.
    ///
    /// The page loads nothing but its own files, talks only to its node, and cannot be framed. Trusted Types without a
    /// policy make the browser reject every attempt to turn a string into markup or code.
    package static let securityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'; trusted-types 'none'"

    /// All files. The first one is the page, at `/`.
    package static let all: [DashboardFile] = (0..<toystore_dashboard_file_count).map {
        DashboardFile(toystore_dashboard_files[$0])
    }

    /// Returns the file at a path, or `nil` if there is none.
    package static func at(_ path: Substring) -> DashboardFile? {
        all.first { $0.path == path }
    }

    private init(_ file: toystore_file) {
        let name = String(cString: file.name)
        path = name == "index.html" ? "/" : "/dashboard/\(name)"
        bytes = Array(String(cString: file.text).utf8)
        mediaType =
            switch name.split(separator: ".").last {
            case "html": "text/html; charset=utf-8"
            case "css": "text/css; charset=utf-8"
            case "js": "text/javascript; charset=utf-8"
            case "svg": "image/svg+xml"
            default: preconditionFailure("\(name) has no media type")
            }
    }
}
