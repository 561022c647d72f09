"""Draws rounds of commands for the atomic port. A round begins with empty databases, and is a list of episodes."""

import re
from binascii import unhexlify
from dataclasses import dataclass
from itertools import takewhile

from generator import ALONE, HERE, KEYS, ONE_KEY, SEVERAL_KEYS, YEAR_2100, Command, Generator, Key, Word

SECTIONS = {
    section.splitlines()[0].split(":")[0]: [line for line in section.splitlines()[1:] if line and line[0] != "#"]
    for section in (HERE / "atomic-commands.txt").read_text().split("\n## ")[1:]
}
LARGE = [name for name in SECTIONS if name.startswith("large")]
SCRIPTS = dict(part.strip().split("\n", 1) for part in (HERE / "atomic-scripts.lua").read_text().split("\n-- ")[1:])
# The scans of commands.txt expect everything on the first page.
ANYWHERE = [line for line in ONE_KEY + SEVERAL_KEYS if "SCAN" not in line] + SECTIONS["anywhere"]
ON_THEIR_OWN = [line for line in ALONE if not re.search("SCAN|PUBSUB|CLIENT", line)] + 4 * SECTIONS["alone"]

DIGITS = b"1 2 3 4 10".split()
#: The keys that sometimes get commands for another type.
MIXED_KEYS = {
    **KEYS,
    "string": [*KEYS["string"], b""],
    "list": [b"l1", b"l1", b"l2", b"l1\x00"],
    "hash": [b"h1", b"h1", b"h1a", b"\xff\xff"],
    "stream": [b"x1", b"x1", b"x1", b"x\x00\xff"],
}
ANY_KEY = sorted({key for keys in MIXED_KEYS.values() for key in keys})
OWN_KEYS = {
    "hll": [b"hll1", b"hll2", b"hll3"],
    "geo": [b"geo1"] * 7 + [b"geo2"],
    "weight": [b"weight-" + digit for digit in DIGITS],
    "record": [b"record-" + digit for digit in DIGITS],
    **{key.decode(): [key] for key in b"big copy renamed result moved digit-list digit-set digit-zset".split()},
    **{key.decode(): [key] for key in b"s1 s2 l1 l2 h1 e1 e2 z1 x1".split()},
}
CHOICES = {
    "side": [b"LEFT", b"RIGHT"],
    "digit": DIGITS,
    # A word is never spoiled. A pattern without * would leave a set unsorted.
    "lookup": list(map(Word, b"weight-* record-*->f record-* missing-*".split())),
    "place": [b"p1", b"p1", b"p2", b"", b"p\xff", b"a"],
    "group": [b"g1"] * 6 + [b"g1\x00\xff", b""],
    "consumer": [b"c1", b"c1", b"c2", b"c1\xff", b""],
    "idle": [b"0", b"0", b"3600000"],
    "new": [b">"],
    "unit": [b"km", b"km", b"KM", b"mi", b"m", b"ft"],
    "distance": b"0 50 120.5 300 30000 400000".split(),
    "with": [b"WITHCOORD", b"WITHDIST", b"WITHHASH"],
    "edge": b"0 1 -1 -32 -33 127 128 -129 255 256 65535 65536 2147483647 -2147483648 4294967296".split(),
    "format": b"b B <h >H <i3 >I4 <l >d <f >is <Ic1 !4xi >Hxs q".split(),
    "json": rb'{"a":[1,2.5,null]} [] {} null 1e3 "\u00e9\ud83d\ude00\/" 12345678901234567 [[true]] [1, {a}'.split(),
    "packed": list(map(unhexlify, b"c0c3 81a161920102 ca3fc00000 d1ff00 d90161 dc0001e0 92 c1".split())),
}
CURSOR, COUNTED = b"cursor", b"counted"
FILLING = 250


@dataclass
class Episode:
    #: Pairs of a client ("", "other" or "waiting") and its command.
    steps: list
    node: int = 0
    protocol: int = 2
    database: int = 0
    #: The keys whose contents are compared afterwards.
    audited: tuple = ()

    @property
    def keys(self):
        return {key for _, command in self.steps for key in command.keys} | set(self.audited)

    @property
    def names(self):
        return {name for _, command in self.steps for name in (command.name, command.arguments[0].decode().upper())}


class AtomicGenerator(Generator):
    """The generator of one round. `elements` is about the size of a large collection."""

    def __init__(self, random, elements, has_events):
        super().__init__(random)
        self.elements, self.has_events = elements, has_events
        self.last_rank = self.entries = 0
        self.databases = random.choice([[0], [0], [15], [0, 0, 0, 0, 1]])

    def small_round(self):
        """Returns a round in which half of the commands are for one type, so that its values get a history."""
        kind = self.random.choice(["string", "list", "hash", "set", "zset", "stream", "stream", "geo|hll|digit"])
        focus = [line for line in ANYWHERE if re.search(rf"\b({kind})\b", line)]
        drawn = [self.place(self.episode(self.random.choice([focus, ANYWHERE]))) for _ in range(130)]
        return [*self.opening(), *drawn, self.place(self.flush())]

    def round_with(self, names):
        """Returns a round that has all of these commands and all scripts, so that even a short run sends them."""
        missing = set(names) - {"FLUSHDB", "FLUSHALL"}
        episodes = self.opening() + self.each_of(SECTIONS["scripts"] + SECTIONS["intact"] + SECTIONS["served"])
        for _ in range(100_000):
            entries, episode = self.entries, self.place(self.episode(ANYWHERE))
            if missing & episode.names:
                episodes.append(episode)
                missing -= episode.names
            else:
                self.entries = entries
            if not missing:
                return episodes
        raise SystemExit(f"These commands are never sent. Add them to atomic-commands.txt: {sorted(missing)}")

    def large_round(self, name):
        lines = SECTIONS[name]
        if "((" not in lines[0]:
            return self.each_of(self.random.sample(lines, len(lines)))
        mixed = self.random.sample(lines * 3, len(lines) * 3)
        return self.each_of(lines[:1] * (self.elements // FILLING) + mixed)

    def opening(self):
        lines = SECTIONS["opening"]
        return [episode for database in sorted(set(self.databases)) for episode in self.each_of(lines, database)]

    def each_of(self, lines, database=None):
        database = self.databases[0] if database is None else database
        return [self.place(self.draw([line], spoils=False), database) for line in lines]

    def place(self, commands, database=None):
        steps = [
            (each.name.lower(), Command.of(*each.arguments[1:])) if each.name in ("OTHER", "WAITING") else ("", each)
            for each in commands
        ]
        database = self.random.choice(self.databases) if database is None else database
        return Episode(steps, self.random.randrange(60), self.random.choice([2, 3]), database)

    def episode(self, lines):
        kinds = {
            lambda: self.draw(lines): 68,
            lambda: self.several(lines, 6): 3,
            lambda: self.draw(ON_THEIR_OWN): 4,
            lambda: self.draw(SECTIONS["intact"], spoils=False): 1.5,
            # The events of a command depend on whether it has waited.
            lambda: self.draw(SECTIONS["served"], spoils=False): 0 if self.has_events else 1,
            lambda: self.draw(SECTIONS["scripts"], spoils=False): 6,
            lambda: self.command_in_script(lines): 8,
            self.script: 2,
            lambda: self.transaction(lines): 6,
        }
        return self.random.choices(list(kinds), list(kinds.values()))[0]()

    def several(self, lines, most):
        return [command for _ in range(self.random.randint(1, most)) for command in self.draw(lines)]

    def flush(self):
        line = "WATCH key; other {FLUSHDB|FLUSHALL} [SYNC|ASYNC]; MULTI; DBSIZE; EXEC; KEYS *"
        return self.draw([line if self.random.random() < 0.3 else "DBSIZE"], spoils=False)

    def command_in_script(self, lines):
        first, *rest = self.draw(lines)
        source = self.random.choice([b"", b"", b"redis.setresp(3) "])
        source += b"return redis.%s(unpack(ARGV))" % self.random.choice([b"call", b"pcall"])
        # A script returns a map in the order of Lua's table.
        if first.name in ("LCS", "XINFO", "XREAD", "XREADGROUP"):
            source = source.removeprefix(b"redis.setresp(3) ")
        keys = self.random.choice([[], sorted(first.keys)])
        verb = self.random.choice([b"EVAL"] * 5 + [b"EVAL_RO"])
        return [Command([verb, source, b"%d" % len(keys), *keys, *first.arguments], first.name), *rest]

    def transaction(self, lines):
        """Returns a transaction. The client may have watched the keys of a command that comes before it."""
        before = []
        if self.random.random() < 0.5:
            before = self.draw(lines)
            # PFCOUNT counts as a write if Redis caches the count.
            watched = sorted(before[0].keys - set(OWN_KEYS["hll"]))
            if self.random.random() < 0.5:
                before = [Command.of(b"other", *each.arguments) for each in before]
            before.insert(0, Command.of(b"WATCH", *watched, self.argument("key")))
        body = self.several(lines, 3)
        if self.random.random() < 0.2:
            body += self.draw(SECTIONS["scripts"], spoils=False)
        return [*before, Command.of(b"MULTI"), *body, Command.of(self.random.choice([b"EXEC"] * 9 + [b"DISCARD"]))]

    def draw(self, lines, key=None, spoils=True):
        line = re.sub(r"\(\((.*?)\)\)", lambda match: " ".join([match[1]] * FILLING), self.random.choice(lines))
        commands = super().draw([line], spoils=False)
        for arguments in (command.arguments for command in commands if COUNTED in command.arguments):
            index = arguments.index(COUNTED)
            arguments[index] = b"%d" % len(list(takewhile(lambda each: isinstance(each, Key), arguments[index + 1 :])))
        if spoils and self.random.random() < 0.12:
            arguments = commands[0].arguments
            if self.random.random() < 0.15:
                del arguments[self.random.randint(1, len(arguments)) :]
            else:
                self.spoil(arguments, may_add_key=True)
        return commands

    def argument(self, kind, key=None):
        random = self.random
        if kind in MIXED_KEYS or kind == "key":
            self.last_key = Key(random.choice(ANY_KEY if kind == "key" or random.random() < 0.04 else MIXED_KEYS[kind]))
            return self.last_key
        if kind in OWN_KEYS:
            return Key(random.choice(OWN_KEYS[kind]))
        if kind in CHOICES:
            return random.choice(CHOICES[kind])
        if kind in SCRIPTS:
            return SCRIPTS[kind].encode()
        match kind:
            case "date":
                return b"%d" % (YEAR_2100 + random.choice([0, 1, 1000]))
            case "instant":
                return self.argument("date") + random.choice([b"000", b"499", b"500"])
            case "text":
                return bytes(random.choices(b"abcd", k=random.randrange(25)))
            case "longitude" | "latitude":
                is_far, (middle, most) = random.random() < 0.1, (13, 180) if kind == "longitude" else (52, 85)
                return b"%.6f" % (random.uniform(-most, most) if is_far else random.uniform(middle - 1, middle + 1))
            case "next-id":
                self.entries += 1
                return b"%d-%d" % divmod(self.entries, 3)
            case "partial-id":
                return b"%d-*" % (self.entries // 3)
            case "id":
                time, sequence = divmod(random.randint(0, self.entries + 1), 3)
                return b"%d" % time if random.random() < 0.15 else b"%d-%d" % (time, sequence)
            case "from" | "to":
                end = b"-" if kind == "from" else b"+"
                return random.choice([end, end, self.argument("id"), b"(" + self.argument("id")])
            case "rank" | "-rank":
                self.last_rank = random.randrange(self.elements)
                return b"%d" % (self.last_rank if kind == "rank" else -self.last_rank)
            case "near":
                return b"%d" % (self.last_rank + random.choice([0, 1, 10, 40, 350]))
            case "most":
                return b"%d" % (self.elements * random.uniform(0.7, 1))
            case "item":
                return item(self.argument("rank"))
            case "near-limit":
                return random.choice([b"[", b"("]) + item(self.argument("near"))
            case "item-limit" | "long-limit":
                return random.choice([b"[", b"("]) + self.argument(kind.removesuffix("-limit"))
            case "long":
                # They differ only at the end, so that an index of prefixes or of hashes gets their order wrong.
                return b"m" * 9000 + random.choice([b"", b"\x00", b"a", b"b", b"c" * 30_000, b"\xff"])
            case "huge":
                return random.randbytes(random.randrange(530_000, 700_000))
        return super().argument(kind)


def item(number):
    return b"%07d:" % int(number) + b"." * (60 + int(number) % 130)
