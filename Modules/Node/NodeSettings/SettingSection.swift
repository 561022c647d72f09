/// Settings that have a common heading in the help.
package protocol SettingSection {
    /// The configuration that the settings belong to.
    associatedtype Configuration: Configurable
    /// The heading in the help; empty for the general options.
    static var title: String { get }
    /// The settings, in the order of the help.
    static var settings: [Setting<Configuration>] { get }
}
