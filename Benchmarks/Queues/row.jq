# Prints the row of $command at $size, from the figures of all loads so far. A ratio compares loads of the same run.
def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def rounded($scale): . * $scale | round / $scale;
def loads($system; $elements): map(select(.system == $system and .command == $command and .size == $elements));
def cell:
    if length == 0 then "" else
        [(map(.microseconds) | median | round), (map(.perSecond / 1000) | median | rounded(10)),
            (map(.mebibytes) | max | round)] | join("; ")
    end;
def ratio($others):
    [loads("Toystore"; $size), $others] | transpose | map(select(all) | .[0].microseconds / .[1].microseconds)
    | if length == 0 then "" else median | rounded(100) end;

[
    "`\($command)`", $size, (loads("Toystore", "Valkey", "Kvrocks"; $size) | cell),
    ratio(loads("Valkey"; $size)), ratio(loads("Toystore"; .[0].size))
] | "| \(join(" | ")) |"
