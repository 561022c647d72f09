"""What a release promises, as lines of text, and which of them a later one breaks."""

from collections.abc import Iterable
from typing import NamedTuple

# Most lines offer something, and must stay. A line with this word asks something of users, such as a method of a
# protocol. It may go, but no such line may be added for something that was released.
REQUIRES = " requires "


class Promise(NamedTuple):
    scope: str  # a module, a program or a protocol
    text: str

    def __str__(self) -> str:
        return f"{self.scope}: {self.text}"

    @staticmethod
    def parse(line: str) -> "Promise":
        return Promise(*line.split(": ", 1))


def breaks(released: Iterable[Promise], current: Iterable[Promise]) -> list[str]:
    """Returns a sentence for each promise that is broken."""
    old, new = set(released), set(current)
    gone = [f"gone or changed: {each}" for each in old - new if REQUIRES not in each.text]
    demanded = [
        f"newly required: {each}"
        for each in new - old
        if REQUIRES in each.text and Promise(each.scope, each.text.split(REQUIRES)[0]) in old
    ]
    return sorted(gone + demanded)
