// Lets Lua take many similar strings in linear time.
//
// Lua keeps one copy of each string, in a hash table. Version 5.1 hashes at most 32 bytes of a string, so the jobs of a
// queue can all be in one chain, which each new one has to pass. Redis has changed the hash in its own copy of Lua
// (redis#9449), but the system's library has no hook for it.
//
// So while a large table is imported, colliding strings wait on a shelf, by a hash of all their bytes. Lua cannot miss
// them: neither a script nor the collector runs meanwhile, and a string is put back before its equal is pushed.
#include <string.h>

#include "sandbox.h"

// The beginnings of three structures that Lua's API hides. They are used only if a probe confirms them.

struct string {
    struct string *next;
    uint8_t flags[3];
    uint32_t hash;
    size_t count;
    char bytes[];
};

struct string_table {
    struct string **chains;
    uint32_t count, size;
};

struct thread {
    void *other[4];
    struct string_table *strings;
};

static struct string *push(lua_State *L, const char *bytes, size_t count) {
    lua.pushlstring(L, bytes, count);
    return (struct string *)lua.tolstring(L, -1, NULL) - 1;
}

static struct string **chain_in_table(const struct string_table *table, const struct string *string) {
    return &table->chains[string->hash & (table->size - 1)];
}

static struct string **chain_on_shelf(const struct shelf *shelf, const char *bytes, size_t count) {
    uint64_t hash = count;
    for (size_t offset = 0; offset < count; offset += 8) {
        uint64_t word = 0;
        count - offset >= 8 ? memcpy(&word, bytes + offset, 8) : memcpy(&word, bytes + offset, count - offset);
        hash = (hash ^ word) * UINT64_C(0x9e3779b97f4a7c15);
        hash ^= hash >> 32;
    }
    return &shelf->chains[(hash * UINT64_C(0x9e3779b97f4a7c15) >> 32) % shelf->size];
}

/// Moves the string behind a link to the front of another chain.
static void move(struct string **link, struct string **chain) {
    struct string *string = *link;
    *link = string->next;
    string->next = *chain;
    *chain = string;
}

void toystore_lua_find_strings(toystore_lua *sandbox) {
    static const char text[] = "a new string is the first of its chain";
    struct string *probe = push(sandbox->state, text, sizeof text);
    struct string_table *table = ((struct thread *)sandbox->state)->strings;
    if (is_in_arena(&sandbox->heap, table) && is_in_arena(&sandbox->heap, chain_in_table(table, probe))
        && *chain_in_table(table, probe) == probe && probe->count == sizeof text) {
        sandbox->strings = table;
    }
    lua_pop(sandbox->state, 1);
}

void toystore_lua_push_string(
    toystore_lua *sandbox, lua_State *L, struct shelf *shelf, const char *bytes, size_t count) {
    if (!shelf || !sandbox->strings) return lua.pushlstring(L, bytes, count);
    if (shelf->chains) {
        struct string **link = chain_on_shelf(shelf, bytes, count);
        while (*link && ((*link)->count != count || memcmp((*link)->bytes, bytes, count))) link = &(*link)->next;
        if (*link) move(link, chain_in_table(sandbox->strings, *link));
    }
    struct string *pushed = push(L, bytes, count);
    for (struct string **link = chain_in_table(sandbox->strings, pushed); *link;) {
        if (*link == pushed || (*link)->hash != pushed->hash) {
            link = &(*link)->next;
            continue;
        }
        size_t size = shelf->size * sizeof *shelf->chains;
        if (!shelf->chains) shelf->chains = memset(toystore_lua_allocate(sandbox, NULL, 0, size), 0, size);
        move(link, chain_on_shelf(shelf, (*link)->bytes, (*link)->count));
    }
}

void toystore_lua_clear_shelf(toystore_lua *sandbox, struct shelf *shelf) {
    if (!shelf->chains) return;
    for (struct string **link = shelf->chains; link < shelf->chains + shelf->size; link++) {
        while (*link) move(link, chain_in_table(sandbox->strings, *link));
    }
    toystore_lua_allocate(sandbox, shelf->chains, shelf->size * sizeof *shelf->chains, 0);
}
