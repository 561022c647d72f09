/// A known bug of an earlier system or version, which `toystore-sim planted` reintroduces to check that the
/// simulator finds it.
///
/// Each module declares its own bugs in an extension. Their references name the project and the issue, or a paper or
/// project that is known for the bug.
///
/// Unless the package trait `PlantedBugs` is on, ``isPlanted`` is a constant `false` and the compiler removes the bugs.
/// (The type is usable from inline because other modules would otherwise call a function to get that `false`.)
@usableFromInline package struct PlantedBug: Equatable, Sendable {
    /// The name of the property that declares the bug.
    @usableFromInline package let name: String

    /// Creates the bug that is named after the calling property.
    @inlinable package init(name: String = #function) {
        self.name = name
    }

    #if PlantedBugs
    /// The bug that this process runs with. Only the thread that starts the simulation runs sets it, and only between
    /// runs.
    @usableFromInline nonisolated(unsafe) static var planted: PlantedBug?

    /// Whether this bug is active.
    @inlinable package var isPlanted: Bool { Self.planted?.name == name }

    /// Whether this build can plant bugs: the package trait `PlantedBugs` is on.
    package static var isPossible: Bool { true }

    /// Plants this bug in the process, or none. Must not be called during a run.
    package static func plant(_ bug: PlantedBug?) { planted = bug }
    #else
    /// Whether this bug is active: never in this build.
    @inlinable package var isPlanted: Bool { false }

    /// Whether this build can plant bugs: not without the package trait `PlantedBugs`.
    package static var isPossible: Bool { false }

    /// Does nothing in this build.
    package static func plant(_ bug: PlantedBug?) {}
    #endif
}
