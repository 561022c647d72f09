# Makes a row of the table from the figures of all runs of one load.
def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def digits: if . < 10 then . * 10 | round / 10 else round end;
def two: . * 100 | round / 100;
def of($name): map(select(.system == $name));
def cell:
    if length == 0 then ""
    else [map(.microseconds), map(.perSecond / 1000), map(.p99)] | map(median | digits) | join("; ")
    end;
def ratios($other):
    [of("Toystore"), of($other)] | transpose | map(.[0].microseconds / .[1].microseconds)
    | "\(median | two) (\(min | two)–\(max | two))";

[
    $load, (of("Toystore", "Valkey", "etcd") | cell), ratios("Valkey"),
    (select(of("Before") != []) | (of("Before") | cell), ratios("Before"))
] | "| \(join(" | ")) |"
