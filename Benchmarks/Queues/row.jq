# Prints the row of $command at $size, from the figures of all loads so far.
include "figures";
def loads($system; $elements): map(select(.system == $system and .command == $command and .size == $elements));

[
    "`\($command)`", $size, (loads("Toystore", "Valkey", "Kvrocks"; $size) | cell),
    ratio(loads("Toystore"; $size); loads("Valkey"; $size), loads("Toystore"; .[0].size)),
    (loads("Toystore"; $size) as $now | loads("Before"; $size) | select(length > 0) | cell, ratio($now; .))
] | "| \(join(" | ")) |"
