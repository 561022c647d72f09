/// The release of Toystore. Nodes, client and programs share one version.
public enum Release {
    /// The version in the form of Semantic Versioning: major, minor, patch.
    public static let version = "0.9.0"
    /// The oldest release whose nodes can run beside those of this one.
    package static let previous: String = "0.8"
}
