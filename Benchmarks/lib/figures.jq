# Functions for lists of the figures that queue_load.py and table_load.py print.
def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def rounded($scale): . * $scale | round / $scale;
def cell:
    if length == 0 then "" else
        [(map(.microseconds) | median | round), (map(.perSecond / 1000) | median | rounded(10)),
            (map(.mebibytes) | max | round)] | join("; ")
    end;
# Compares the loads of the same run.
def ratio($loads; $others):
    [$loads, $others] | transpose | map(select(all) | .[0].microseconds / .[1].microseconds)
    | if length == 0 then "" else median | rounded(100) end;
