"""What may differ between the replies of the atomic port and those of Redis, besides `compare.DIFFERENCES`."""

import re

from compare import DIFFERENCES, Reply, in_any_order

RULES = {
    **{name: rule for name, rule in DIFFERENCES.items() if not name.endswith("SCAN")},
    **dict.fromkeys(["SINTER", "SUNION", "SDIFF"], in_any_order(1)),
}
#: The fields of XINFO that depend on the clock, or on how Redis stores a stream.
MASKED_FIELDS = {b"radix-tree-keys", b"radix-tree-nodes", b"idle", b"seen-time"}
ZEROS = {b"$2\r\n-0\r\n": b"$1\r\n0\r\n", b",-0\r\n": b",0\r\n"}


def text(reply):
    """Returns the bytes of a string or a number."""
    return reply.head.split(b"\r\n", 1)[1][:-2] if reply.head[:1] == b"$" else reply.head[1:-2]


def mask(reply):
    if reply.head[:1] == b":" and reply.head[1:2] != b"-":
        reply.head = b":0\r\n"


def mask_deliveries(pending):
    for entry in pending.elements:
        if len(entry.elements) > 2:
            mask(entry.elements[-2])


def mask_fields(reply):
    for name, value in zip(reply.elements[::2], reply.elements[1::2], strict=False):
        if text(name) in MASKED_FIELDS:
            mask(value)
        elif text(name) == b"pending":
            mask_deliveries(value)
    for element in reply.elements:
        mask_fields(element)


def drop_signs_of_zeros(reply):
    """Redis keeps the sign of a score of -0 in a large sorted set, but not in a small one."""
    reply.head = ZEROS.get(reply.head, reply.head)
    for element in reply.elements:
        drop_signs_of_zeros(element)


def whole_scan(name, pages):
    """Returns the distinct elements of an iteration, sorted, as one reply."""
    width = 2 if name in ("HSCAN", "ZSCAN") else 1
    if name == "ZSCAN":
        # Redis spells a high score in one way for a small sorted set, and in another for a large one.
        for score in (score for page in pages for score in page[1::2] if re.fullmatch(rb"-?\d{18,}", text(score))):
            spelled = b"%.17g" % float(text(score))
            score.head = b"$%d\r\n%b\r\n" % (len(spelled), spelled)
    found = {tuple(each.head for each in page[at : at + width]) for page in pages for at in range(0, len(page), width)}
    return Reply(b"*%d\r\n" % (len(found) * width), [Reply(head, []) for group in sorted(found) for head in group])


def is_unsorted_search(command):
    words = {each.upper() for each in command.arguments}
    is_sorted = words & {b"ASC", b"DESC"} or (b"COUNT" in words and b"ANY" not in words)
    return command.name.startswith(("GEORADIUS", "GEOSEARCH")) and not is_sorted


def agree(command, ours, theirs):
    """Returns whether the replies are equal as far as Redis defines them. Masks the rest in the replies themselves."""
    if ours == theirs:
        return True
    for reply in (ours, theirs):
        if command.name == "XINFO":
            mask_fields(reply)
        elif command.name == "XPENDING":
            mask_deliveries(reply)
        elif command.name.startswith(("Z", "BZ", "EVAL")):
            drop_signs_of_zeros(reply)
    rule = in_any_order(1) if is_unsorted_search(command) else RULES.get(command.name)
    return ours == theirs or (rule is not None and rule(ours, theirs))
