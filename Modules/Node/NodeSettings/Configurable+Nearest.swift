extension Configurable {
    /// Returns the setting that a misspelled `name` most likely means, or `nil` if none is similar.
    ///
    /// A setting is similar if at most a third of the letters, and at most three, were added, dropped, changed or
    /// swapped. If there is none, a setting matches whose key begins with `name`, or with which `name` begins (`http`,
    /// `data-directory`). Case does not matter, nor does `_` instead of `-`.
    static func setting(near name: String) -> Setting<Self>? {
        let written = normalized(name)
        guard (2...32).contains(written.count) else { return nil }

        let allowance = min(3, max(1, written.count / 3))
        var best: (setting: Setting<Self>, distance: Int)?
        for setting in settings {
            let distance = editDistance(written, Array(setting.key.utf8))
            if distance <= allowance, best.map({ distance < $0.distance }) ?? true {
                best = (setting, distance)
            }
        }
        return best?.setting
            ?? settings.first { setting in
                let key = Array(setting.key.utf8)
                return min(key.count, written.count) > 2 && (key.starts(with: written) || written.starts(with: key))
            }
    }

    private static func normalized(_ name: String) -> [UInt8] {
        name.lowercased().utf8.map { $0 == UInt8(ascii: "_") ? UInt8(ascii: "-") : $0 }
    }

    /// Returns the optimal string alignment distance: the least number of letters to add, drop, change or swap with
    /// their neighbour, each at most once, that turns one text into the other. O(n·m).
    private static func editDistance(_ left: [UInt8], _ right: [UInt8]) -> Int {
        var older = [Int]()
        var previous = Array(0...right.count)
        for row in left.indices {
            var current = [row + 1]
            for column in right.indices {
                let isEqual = left[row] == right[column]
                var distance = min(
                    previous[column + 1] + 1, current[column] + 1, previous[column] + (isEqual ? 0 : 1))
                if row > 0, column > 0, left[row] == right[column - 1], left[row - 1] == right[column] {
                    distance = min(distance, older[column - 1] + 1)
                }
                current.append(distance)
            }
            older = previous
            previous = current
        }
        return previous[right.count]
    }
}
