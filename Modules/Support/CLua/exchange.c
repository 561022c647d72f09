// Turns Lua's values into the bytes of the exchange, and back. No metamethod runs meanwhile.
#include <stdlib.h>
#include <string.h>

#include "sandbox.h"

/// The host needs more memory for a value than its few bytes here, so their number has a limit too.
enum { bytes_per_value = 16 };
/// The number of entries from which a table is imported with a shelf (strings.c).
enum { large_table = 64 };

const void *toystore_lua_exchanged(const toystore_lua *sandbox, size_t *count) {
    *count = sandbox->exchanged;
    return sandbox->exchange;
}

static bool resize(toystore_lua *sandbox, size_t capacity) {
    char *exchange = realloc(sandbox->exchange, capacity);
    if (!exchange) return false;
    sandbox->exchange = exchange;
    sandbox->exchange_capacity = capacity;
    return true;
}

bool toystore_lua_exchange(toystore_lua *sandbox, const void *bytes, size_t count) {
    if (count == 0 && sandbox->exchange_capacity > kept_exchange) resize(sandbox, kept_exchange);
    if (count > sandbox->exchange_capacity && !resize(sandbox, count)) return false;
    if (count) memcpy(sandbox->exchange, bytes, count);
    sandbox->exchanged = count;
    return true;
}

void toystore_lua_append(toystore_lua *sandbox, const void *bytes, size_t count) {
    size_t size = sandbox->exchanged + count, limit = sandbox->meter.budget.exchange;
    await_memory(sandbox, size);
    if (size > limit || (size > sandbox->exchange_capacity && !resize(sandbox, 2 * size < limit ? 2 * size : limit))) {
        end_script(sandbox, toystore_lua_status_memory);
    }
    if (count) memcpy(sandbox->exchange + sandbox->exchanged, bytes, count);
    sandbox->exchanged = size;
}

static void begin_value(toystore_lua *sandbox, toystore_lua_tag tag, const void *bytes, size_t count) {
    if (++sandbox->exchanged_values > sandbox->meter.budget.exchange / bytes_per_value) {
        end_script(sandbox, toystore_lua_status_memory);
    }
    toystore_lua_append(sandbox, &tag, 1);
    toystore_lua_append(sandbox, bytes, count);
}

static void write_value(toystore_lua *sandbox, lua_State *L, int index, int depth);

static void write_table(toystore_lua *sandbox, lua_State *L, int index, int depth) {
    make_room(sandbox, L, depth);
    struct {
        uint32_t elements, fields;
    } counts = {0, 0};
    begin_value(sandbox, toystore_lua_tag_table, &counts, sizeof counts);
    size_t place = sandbox->exchanged - sizeof counts;
    int top = lua.gettop(L);
    for (; lua.rawgeti(L, index, counts.elements + 1), lua.type(L, -1) != LUA_TNIL; lua_pop(L, 1)) {
        write_value(sandbox, L, top + 1, depth + 1);
        counts.elements++;
    }
    // The nil that has ended the elements is the first key.
    for (; lua.next(L, index); lua_pop(L, 1)) {
        double key = lua.type(L, -2) == LUA_TNUMBER ? lua.tonumber(L, -2) : 0;
        if (key >= 1 && key <= counts.elements && key == (uint32_t)key) continue;
        write_value(sandbox, L, top + 1, depth + 1);
        write_value(sandbox, L, top + 2, depth + 1);
        counts.fields++;
    }
    memcpy(sandbox->exchange + place, &counts, sizeof counts);
}

static void write_value(toystore_lua *sandbox, lua_State *L, int index, int depth) {
    switch (lua.type(L, index)) {
    case LUA_TNIL:
        return begin_value(sandbox, toystore_lua_tag_null, NULL, 0);
    case LUA_TBOOLEAN:
        return begin_value(sandbox, lua.toboolean(L, index) ? toystore_lua_tag_yes : toystore_lua_tag_no, NULL, 0);
    case LUA_TNUMBER:
        return begin_value(sandbox, toystore_lua_tag_number, &(double){lua.tonumber(L, index)}, sizeof(double));
    case LUA_TSTRING: {
        size_t count;
        const char *bytes = lua.tolstring(L, index, &count);
        begin_value(sandbox, toystore_lua_tag_string, &(uint32_t){(uint32_t)count}, sizeof(uint32_t));
        return toystore_lua_append(sandbox, bytes, count);
    }
    case LUA_TTABLE:
        return write_table(sandbox, L, index, depth);
    default:
        return begin_value(sandbox, toystore_lua_tag_other, NULL, 0);
    }
}

void toystore_lua_export(lua_State *L, int index) {
    toystore_lua *sandbox = sandbox_of(L);
    sandbox->exchanged = sandbox->exchanged_values = 0;
    write_value(sandbox, L, index, 0);
}

void toystore_lua_export_arguments(lua_State *L) {
    toystore_lua *sandbox = sandbox_of(L);
    int count = lua.gettop(L);
    sandbox->exchanged = sandbox->exchanged_values = 0;
    begin_value(sandbox, toystore_lua_tag_table, (uint32_t[]){count, 0}, 2 * sizeof(uint32_t));
    for (int index = 1; index <= count; index++) write_value(sandbox, L, index, 0);
}

#define READ(type, cursor) (*(type *)memcpy(&(type){0}, (*(cursor) += sizeof(type)) - sizeof(type), sizeof(type)))

// The host has encoded the value, so it is well formed.
static void push_value(toystore_lua *sandbox, lua_State *L, const char **cursor, int depth, struct shelf *shelf) {
    check_time(sandbox);
    toystore_lua_tag tag = READ(toystore_lua_tag, cursor);
    switch (tag) {
    case toystore_lua_tag_null:
    case toystore_lua_tag_other:
        return lua.pushnil(L);
    case toystore_lua_tag_no:
    case toystore_lua_tag_yes:
        return lua.pushboolean(L, tag == toystore_lua_tag_yes);
    case toystore_lua_tag_number:
        return lua.pushnumber(L, READ(double, cursor));
    case toystore_lua_tag_string: {
        uint32_t count = READ(uint32_t, cursor);
        toystore_lua_push_string(sandbox, L, shelf, *cursor, count);
        *cursor += count;
        return;
    }
    case toystore_lua_tag_table: {
        uint32_t elements = READ(uint32_t, cursor), fields = READ(uint32_t, cursor);
        make_room(sandbox, L, depth);
        lua.createtable(L, elements, fields);
        struct shelf own = {.size = (size_t)elements + fields};
        if (!shelf && own.size >= large_table) shelf = &own;
        for (uint32_t index = 1; index <= elements; index++) {
            push_value(sandbox, L, cursor, depth + 1, shelf);
            lua.rawseti(L, -2, index);
        }
        while (fields--) {
            push_value(sandbox, L, cursor, depth + 1, shelf);
            push_value(sandbox, L, cursor, depth + 1, shelf);
            lua.rawset(L, -3);
        }
        toystore_lua_clear_shelf(sandbox, &own);
    }
    }
}

void toystore_lua_import(lua_State *L) {
    toystore_lua *sandbox = sandbox_of(L);
    const char *cursor = sandbox->exchange;
    push_value(sandbox, L, &cursor, 0, NULL);
}
