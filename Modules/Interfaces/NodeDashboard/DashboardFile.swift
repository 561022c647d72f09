/// A file of the dashboard, which is compiled into the program.
public struct DashboardFile: Hashable, Sendable {
    /// The path at which a node serves the file.
    public let path: String
    /// The file's `Content-Type`.
    public let mediaType: String
    /// The file's content.
    public let bytes: [UInt8]

    /// The `Content-Security-Policy` with which the files must be served.
    ///
    /// The page loads nothing but its own files, talks only to its node, and cannot be framed. Trusted Types without a
    /// policy make the browser reject every attempt to turn a string into markup or code.
    public static let securityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'; trusted-types 'none'"

    /// All files. The first one is the page, at `/`.
    public static let all: [DashboardFile] = [
        DashboardFile(path: "/", mediaType: "text/html; charset=utf-8", bytes: PackageResources.index_html),
        DashboardFile(path: "/dashboard/icon.svg", mediaType: "image/svg+xml", bytes: PackageResources.icon_svg),
        style("theme", PackageResources.theme_css),
        style("parts", PackageResources.parts_css),
        style("pictures", PackageResources.pictures_css),
        script("main", PackageResources.main_js),
        script("api", PackageResources.api_js),
        script("dom", PackageResources.dom_js),
        script("format", PackageResources.format_js),
        script("cluster", PackageResources.cluster_js),
        script("summary", PackageResources.summary_js),
        script("ring", PackageResources.ring_js),
        script("charts", PackageResources.charts_js),
        script("usage", PackageResources.usage_js),
        script("members", PackageResources.members_js),
        script("maintenance", PackageResources.maintenance_js),
        script("keys", PackageResources.keys_js),
        script("bytes", PackageResources.bytes_js),
        script("editor", PackageResources.editor_js),
        script("listing", PackageResources.listing_js),
        script("live", PackageResources.live_js),
        script("explanation", PackageResources.explanation_js),
        script("changes", PackageResources.changes_js),
        script("tables", PackageResources.tables_js),
        script("items", PackageResources.items_js),
        script("records", PackageResources.records_js),
        script("attributes", PackageResources.attributes_js),
        script("databases", PackageResources.databases_js),
        script("collections", PackageResources.collections_js),
        script("elements", PackageResources.elements_js),
        script("entries", PackageResources.entries_js),
        script("atomic", PackageResources.atomic_js),
    ]

    /// Returns the file at a path, or `nil` if there is none.
    public static func at(_ path: Substring) -> DashboardFile? {
        all.first { $0.path == path }
    }

    private static func style(_ name: String, _ bytes: [UInt8]) -> DashboardFile {
        DashboardFile(path: "/dashboard/\(name).css", mediaType: "text/css; charset=utf-8", bytes: bytes)
    }

    private static func script(_ name: String, _ bytes: [UInt8]) -> DashboardFile {
        DashboardFile(path: "/dashboard/\(name).js", mediaType: "text/javascript; charset=utf-8", bytes: bytes)
    }
}
