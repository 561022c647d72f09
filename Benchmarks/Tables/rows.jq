# Prints a row for each of the systems in the arguments, from the figures of all runs of one load.
include "figures";
def loads($system): map(select(.system == $system));
def figure(value; $scale): map(value) | if length == 0 then "" else median | rounded($scale) end;

. as $all | $ARGS.positional[] as $system | loads($system) | select(length > 0) | [
    $title, $system, figure(.microseconds; 1), figure(.microsecondsLater; 1),
    ratio(.; $all | loads("PostgreSQL", "Before")), figure(.kilobytes; 10), figure(.kilobytesLater; 10),
    figure(.perSecond; 1), figure(100 * .refused / (.done + .refused); 10),
    figure(.busiest | values * 100; 1), figure(.mebibytes | values; 1)
] | "| \(join(" | ")) |"
