// Finds out what a search for a pattern costs (Lua 5.1 Reference Manual, 5.4.1).
//
// Lua's matcher backtracks without a bound, and nothing can interrupt it. Bounds from the sizes alone would refuse
// everyday patterns. So this tries the same alternatives in the same order, and counts them. It decides no result.
#include <ctype.h>
#include <string.h>

#include "sandbox.h"

enum { steps_between_checks = 1024, capture_limit = 32, depth_limit = 200 };

struct search {
    toystore_lua *sandbox;
    const char *begin, *end;
    size_t steps, next_check;
    /// Whether the matcher would raise an error here, and do no more.
    bool is_malformed;
    int depth, capture_count;
    /// The end is NULL while a capture is open. That of a position has no beginning.
    struct capture {
        const char *begin, *end;
    } captures[capture_limit];
};

static void count(struct search *search, size_t steps) {
    search->steps += steps;
    if (search->steps < search->next_check) return;
    // Lua will take all of these steps again, about four in 10 ns.
    require_time(search->sandbox, search->steps / 4);
    search->next_check = search->steps + steps_between_checks;
}

/// Ends the search as a match would.
static const char *malformed(struct search *search) {
    search->is_malformed = true;
    return search->end;
}

/// Returns whether a byte is in the class that `%` and a character stand for.
static bool is_in_class(unsigned char byte, unsigned char class) {
    static const char letters[] = "acdlpsuwxz";
    static int (*const tests[])(int) = {
        isalpha, iscntrl, isdigit, islower, ispunct, isspace, isupper, isalnum, isxdigit};
    const char *letter = class ? strchr(letters, tolower(class)) : NULL;
    if (!letter) return byte == class;
    return (*letter == 'z' ? byte == 0 : tests[letter - letters](byte) != 0) == (class == *letter);
}

/// Returns the end of the item for one byte at the beginning of a pattern, or NULL if it has none.
static const char *end_of_item(const char *item) {
    if (*item == '%') return item[1] ? item + 2 : NULL;
    if (*item != '[') return item + 1;
    // The first member of a set can be a bracket.
    for (item += item[1] == '^' ? 2 : 1; *item;) {
        item += item[0] == '%' && item[1] ? 2 : 1;
        if (*item == ']') return item + 1;
    }
    return NULL;
}

static bool accepts(struct search *search, const char *item, const char *end, unsigned char byte) {
    count(search, end - item);
    if (*item == '%') return is_in_class(byte, item[1]);
    if (*item != '[') return *item == '.' || (unsigned char)*item == byte;
    bool is_complement = item[1] == '^';
    const unsigned char *member = (const unsigned char *)item + 1 + is_complement;
    for (const unsigned char *bracket = (const unsigned char *)end - 1; member < bracket;) {
        int width = member[0] == '%' ? 2 : member[1] == '-' && member + 2 < bracket ? 3 : 1;
        if (width == 2 ? is_in_class(byte, member[1]) : member[0] <= byte && byte <= member[width - 1]) {
            return !is_complement;
        }
        member += width;
    }
    return is_complement;
}

static const char *match(struct search *search, const char *place, const char *pattern);

static const char *open_capture(struct search *search, const char *place, const char *rest) {
    if (search->capture_count == capture_limit) return malformed(search);
    bool is_position = *rest == ')';
    search->captures[search->capture_count++] =
        is_position ? (struct capture){.end = place} : (struct capture){.begin = place};
    const char *end = match(search, place, rest + is_position);
    search->capture_count--;
    return end;
}

static const char *close_capture(struct search *search, const char *place, const char *rest) {
    int index = search->capture_count - 1;
    while (index >= 0 && search->captures[index].end) index--;
    if (index < 0) return malformed(search);
    search->captures[index].end = place;
    const char *end = match(search, place, rest);
    search->captures[index].end = NULL;
    return end;
}

/// Matches `%1` to `%9`.
static const char *match_captured(struct search *search, const char *place, int index, const char *rest) {
    if (index < 0 || index >= search->capture_count || !search->captures[index].end) return malformed(search);
    struct capture capture = search->captures[index];
    if (!capture.begin || capture.end - capture.begin > search->end - place) return NULL;
    size_t length = capture.end - capture.begin;
    count(search, length / 32);
    return memcmp(capture.begin, place, length) == 0 ? match(search, place + length, rest) : NULL;
}

/// Matches `%b` and the two `marks`.
static const char *match_balanced(struct search *search, const char *place, const char *marks) {
    if (!marks[0] || !marks[1]) return malformed(search);
    if (*place != marks[0]) return NULL;
    for (size_t open = 1; ++place < search->end; count(search, 1)) {
        open += *place == marks[1] ? -1 : *place == marks[0];
        if (open == 0) return match(search, place + 1, marks + 2);
    }
    return NULL;
}

/// Matches `%f` and a set. A string of Lua's has a zero after its end.
static const char *match_frontier(struct search *search, const char *place, const char *set) {
    const char *rest = *set == '[' ? end_of_item(set) : NULL;
    if (!rest) return malformed(search);
    bool was_in_set = accepts(search, set, rest, place == search->begin ? 0 : place[-1]);
    return !was_in_set && accepts(search, set, rest, *place) ? match(search, place, rest) : NULL;
}

/// Matches an item with one of `?`, `*`, `+` and `-`.
static const char *match_repeated(struct search *search, const char *place, const char *item, const char *quantifier) {
    const char *end = NULL, *next = place;
    if (*quantifier == '-') {
        while (!(end = match(search, next, quantifier + 1))) {
            if (next == search->end || !accepts(search, item, quantifier, *next++)) break;
        }
        return end;
    }
    const char *last = *quantifier == '?' && place < search->end ? place + 1 : search->end;
    while (next < last && accepts(search, item, quantifier, *next)) next++;
    for (ptrdiff_t length = next - place; !end && length >= (*quantifier == '+'); length--) {
        end = match(search, place + length, quantifier + 1);
    }
    return end;
}

static const char *match_items(struct search *search, const char *place, const char *pattern) {
    for (; *pattern; place++) {
        if (pattern[0] == '(') return open_capture(search, place, pattern + 1);
        if (pattern[0] == ')') return close_capture(search, place, pattern + 1);
        if (pattern[0] == '$' && !pattern[1]) return place == search->end ? place : NULL;
        if (pattern[0] == '%') {
            if (pattern[1] == 'b') return match_balanced(search, place, pattern + 2);
            if (pattern[1] == 'f') return match_frontier(search, place, pattern + 2);
            if (isdigit((unsigned char)pattern[1])) return match_captured(search, place, pattern[1] - '1', pattern + 2);
        }
        const char *next = end_of_item(pattern);
        if (!next) return malformed(search);
        count(search, (next - pattern) / 2);
        if (*next && strchr("?*+-", *next)) return match_repeated(search, place, pattern, next);
        if (place == search->end || !accepts(search, pattern, next, *place)) return NULL;
        pattern = next;
    }
    return place;
}

/// Returns the end of the match that begins at a place, or NULL. Lua's matcher recurses no deeper than this.
static const char *match(struct search *search, const char *place, const char *pattern) {
    count(search, 1);
    if (++search->depth > depth_limit) end_script(search->sandbox, toystore_lua_status_depth);
    const char *end = match_items(search, place, pattern);
    search->depth--;
    return end;
}

void toystore_lua_expect_search(
    toystore_lua *sandbox, const char *subject, size_t length, size_t offset, const char *pattern, bool is_anchored,
    int matches, size_t steps_per_match) {
    struct search search = {.sandbox = sandbox, .begin = subject, .end = subject + length};
    for (const char *place = subject + offset; matches > 0 && place <= search.end;) {
        const char *end = match(&search, place, pattern);
        if (end) {
            matches--;
            count(&search, 4 + steps_per_match);
        }
        if (is_anchored || search.is_malformed) return;
        place = end && end > place ? end : place + 1;
    }
}
