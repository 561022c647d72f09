/// The release of Toystore. Nodes, client and programs share one version.
public enum Release {
    /// The version in the form of Semantic Versioning: major, minor, patch.
    public static let version = "0.9.0"

    /// Returns whether a release reads extension fields (``ExtensionTag``): releases from 0.2 on do. Returns `false`
    /// for text that is not a version.
    public static func readsExtensions(_ version: String) -> Bool {
        isAtLeast(minor: 2, version)
    }

    /// Returns whether a release keeps the loads of members with unequal weights near their shares: releases from 0.3
    /// on do. Returns `false` for text that is not a version.
    public static func balancesWeights(_ version: String) -> Bool {
        isAtLeast(minor: 3, version)
    }

    /// Returns whether a release takes part in anti-entropy: releases from 0.3 on do. Returns `false` for text that is
    /// not a version.
    public static func comparesCopies(_ version: String) -> Bool {
        isAtLeast(minor: 3, version)
    }

    private static func isAtLeast(minor wanted: Int, _ version: String) -> Bool {
        // Each view asks this for every member, and nearly all of them run this release.
        if version == Self.version { return true }
        let numbers = version.split(separator: "-", maxSplits: 1).first?.split(separator: ".").map { Int($0) } ?? []
        guard numbers.count == 3, let major = numbers[0], let minor = numbers[1] else { return false }
        return major > 0 || minor >= wanted
    }
}
