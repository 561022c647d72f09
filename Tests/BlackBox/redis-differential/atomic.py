"""Sends the same random commands to Redis 7.0 and to the atomic ports of a cluster, after it has emptied them.

It compares the replies, the keyspace notifications, and what the keys hold. Each difference is reduced to a short
example. Redis has to run with LC_ALL=C, which decides how it sorts.
"""

import argparse
import re
import sys
import time
from collections import Counter
from dataclasses import dataclass, replace
from itertools import count
from os.path import commonprefix
from random import Random

from atomic_generator import LARGE, AtomicGenerator, Episode
from atomic_rules import text
from atomic_servers import SCRIPT_NAMES, Difference, Pair, is_missing
from generator import Command, Key

#: Every command that Redis has in these categories is sent, except for those below.
CATEGORIES = b"string keyspace hash list set sortedset bitmap stream hyperloglog geo transaction scripting".split()
NOT_COMPARED = {"DUMP", "RESTORE", "RESTORE-ASKING", "MIGRATE", "MOVE", "SWAPDB", "FUNCTION", "FCALL", "FCALL_RO"}
NOT_COMPARED |= {"OBJECT", "PFDEBUG", "PFSELFTEST"}
#: The values of notify-keyspace-events, which the small rounds take in turn. The marker needs the events of strings.
EVENTS = [b"KEA", b"", b"", b"EA", b"", b"", b"K$lzx", b"", b"", b"KAn", b"", b"", b"E$gsht", b""]


def read_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", type=int)
    parser.add_argument("count", type=int, help="of commands; 3000 reach every kind of round")
    parser.add_argument("redis_port", type=int)
    parser.add_argument("node_ports", type=int, nargs="+")
    parser.add_argument("--keep-going", action="store_true", help="report an example for each command that differs")
    parser.add_argument("--skip", metavar="REGEX", default="", help="leave out these commands, such as 'X.*|GEO.*'")
    parser.add_argument("--rounds", metavar="REGEX", default="", help="only these, such as 'small' or 'large list'")
    parser.add_argument("--no-events", action="store_true", help="do not compare keyspace notifications")
    parser.add_argument("--elements", type=int, default=2000, help="that fill a large collection (2000)")
    parser.add_argument("--patience", type=float, default=30, help="seconds to wait for a reply (30)")
    parser.add_argument("--shrink", type=float, default=3, help="seconds to reduce each example (3)")
    options = parser.parse_args()
    if not any(re.search(options.rounds, name) for name in ["small", *LARGE]):
        parser.error(f"no round has such a name; they are: small, {', '.join(LARGE)}")
    return options


def spell(command):
    def word(argument):
        if argument in SCRIPT_NAMES:
            return SCRIPT_NAMES[argument]
        if len(argument) > 200 or argument.endswith(b"." * 20):
            return f"{repr(argument[:8])[1:]}…{repr(argument[-2:])[1:]}({len(argument)} bytes)"
        return argument.decode() if re.fullmatch(rb"[!#-&(-~]+", argument) else repr(argument)[1:]

    is_long = len(command.arguments) > 50
    return " ".join(map(word, command.arguments[: 5 if is_long else 50])) + is_long * f" … ({len(command.arguments)})"


@dataclass
class Example:
    difference: Difference
    events: bytes
    #: The episodes since the databases were empty. The last one shows the difference.
    episodes: list

    @property
    def size(self):
        return sum(len(bytes(command)) for _, command in self.episodes[-1].steps), len(self.episodes)

    def shrink(self, pair, seconds):
        """Drops the episodes without which the difference remains."""
        deadline, last = time.monotonic() + seconds, self.episodes[-1]

        def suffice(earlier):
            if time.monotonic() > deadline:
                return False
            pair.reset(self.events if self.difference.subject.startswith("events") else b"")
            for episode in earlier:
                pair.play(replace(episode, audited=()))
            if (found := pair.play(last)) and found.subject == self.difference.subject:
                self.difference, self.episodes = found, [*earlier, last]
                return True
            return False

        keys = self.difference.command and self.difference.command.keys or last.keys
        if is_missing(self.difference.ours) or suffice([]):
            return
        suffice([each for each in self.episodes[:-1] if each.keys & keys])
        width = len(self.episodes)
        while width := width // 2:
            for start in reversed(range(0, len(self.episodes) - 1, width)):
                suffice(self.episodes[:start] + self.episodes[start + width : -1])

    def __str__(self):
        found, last = self.difference, self.episodes[-1]
        lines = [f"({len(self.episodes) - 12} earlier episodes)"] if len(self.episodes) > 12 else []
        for episode in self.episodes[-12:]:
            steps = "; ".join(f"{client} {spell(command)}".strip() for client, command in episode.steps)
            lines.append(steps if episode.database == last.database else f"(database {episode.database}) {steps}")
        if not found.command:
            lines.append(f"-> the events, with {self.events.decode()}")
        elif [("", found.command)] != last.steps:
            lines.append(f"-> {spell(found.command)}")
        ours, theirs = bytes(found.ours), bytes(found.theirs)
        start = max(0, len(commonprefix([ours, theirs])) - 120)
        for name, reply in ((f"node, RESP{last.protocol}:", ours), ("Redis:", theirs)):
            lines.append(f"{name:12} {f'(from byte {start}) ' if start else ''}{repr(reply[start : start + 280])[1:]}")
        return "\n".join(f"  {line}" for line in lines if line)


class Run:
    def __init__(self, options):
        self.options, self.pair = options, Pair(options.redis_port, options.node_ports, options.patience)
        self.examples, self.counts, self.sent = {}, Counter(), 0
        self.names = {name for category in CATEGORIES for name in self.commands_in(category)} - NOT_COMPARED
        self.reads = self.commands_in(b"read")
        #: The commands that have got no reply. To send them again would only take time.
        self.hanging = set()
        # Redis ends a blocked command only at one of its ticks.
        self.pair.redis.connection().call(b"CONFIG", b"SET", b"hz", b"100")

    def commands_in(self, category):
        names = self.pair.redis.connection().call(b"ACL", b"CAT", category).elements
        return {text(name).decode().upper().split("|")[0] for name in names}

    def rounds(self):
        for number in count():
            turn, is_large = divmod(number, 2)
            name = LARGE[turn % len(LARGE)] if is_large else "small"
            events = b"" if is_large or number == 0 else EVENTS[(turn - 1) % len(EVENTS)]
            if not re.search(self.options.rounds, name):
                continue
            generator = AtomicGenerator(Random(f"{self.options.seed} {number}"), self.options.elements, bool(events))
            if is_large:
                episodes = generator.large_round(name)
            else:
                episodes = generator.small_round() if number else generator.round_with(self.names)
            yield episodes, b"" if self.options.no_events or "events" in self.examples else events, is_large

    def with_audits(self, episodes, audits_each):
        """Yields the episodes that are not skipped, and then those that compare the keys."""
        for episode in episodes:
            self.sent += len(episode.steps)
            if not any(name in self.hanging or re.fullmatch(self.options.skip, name) for name in episode.names):
                is_audited = audits_each and not episode.names <= self.reads
                yield replace(episode, audited=sorted(episode.keys) if is_audited else ())
        for database in sorted({episode.database for episode in episodes}):
            yield Episode([("", Command.of(b"KEYS", b"*"))], database=database)
            keys = sorted(map(text, self.pair.redis.connection(database=database).call(b"KEYS", b"*").elements))
            yield Episode([], database=database, audited=list(map(Key, keys[:: len(keys) // 60 + 1])))

    def play(self, episodes, events, is_large):
        self.pair.reset(events)
        history = []
        for episode in self.with_audits(episodes, audits_each=self.options.keep_going and not is_large):
            history.append(episode)
            if not (found := self.pair.play(episode)):
                continue
            example = Example(found, events, history.copy())
            self.counts[found.subject] += 1
            if example.size <= self.examples.get(found.subject, example).size:
                self.examples[found.subject] = example
            if is_missing(found.ours):
                self.hanging.add(found.command and found.command.name)
            if is_missing(found.ours) or not self.options.keep_going:
                return
            history += self.resynchronize(episode)

    def resynchronize(self, episode):
        """Deletes the keys that an episode has left different, and returns the episodes that have done so."""
        servers = self.pair.nodes, self.pair.redis
        ours, theirs = (each.connection(database=episode.database).call(b"KEYS", b"*") for each in servers)
        keys = {key for key in episode.keys if self.pair.compare_contents([key], episode)}
        if ours.head[:1] == b"*":
            keys |= set(map(text, ours.elements)) ^ set(map(text, theirs.elements))
        if not keys:
            return []
        deletion = Episode([("", Command.of(b"DEL", *map(Key, sorted(keys))))], database=episode.database)
        self.pair.play(deletion)
        return [deletion]


def main(options):
    run, failure = Run(options), ""
    try:
        for each in run.rounds():
            run.play(*each)
            if run.sent >= options.count or (run.examples and not options.keep_going):
                break
        for example in run.examples.values():
            example.shrink(run.pair, options.shrink)
        run.pair.reset(b"")
    except (OSError, KeyboardInterrupt) as error:
        failure = f" The run has ended early: {error!r}"
    for subject, example in sorted(run.examples.items()):
        print(f"{subject}, {run.counts[subject]}×:\n{example}", flush=True)
    if run.examples or failure:
        sys.exit(f"With seed {options.seed}, {run.sent} commands have {run.counts.total()} differences.{failure}")
    print(f"{run.sent} random commands have the replies, events and effects of Redis")


if __name__ == "__main__":
    main(read_options())
