// Finds out what cjson is about to allocate. It holds memory of malloc's meanwhile, so it cannot be ended at a limit.
#include "sandbox.h"

enum {
    /// The longest number of cjson's, with a comma.
    number_text = 26,
    /// What Lua needs for a table, for an element with room to grow, for a field beyond that, and for a string.
    table_size = 96, element_size = 32, field_size = 16, string_size = 56,
};

// A value may have cycles, or one table many times. So the sum is checked as it grows.
static void measure(toystore_lua *sandbox, lua_State *L, int index, int depth, size_t *size) {
    if (lua.type(L, index) == LUA_TSTRING) {
        size_t count;
        const unsigned char *bytes = (const unsigned char *)lua.tolstring(L, index, &count);
        *size += count + 3;
        for (const unsigned char *end = bytes + count; bytes < end; bytes++) {
            *size += *bytes < 0x20 || *bytes == 0x7f ? 5 : *bytes == '"' || *bytes == '\\' || *bytes == '/';
        }
    } else if (lua.type(L, index) == LUA_TTABLE) {
        make_room(sandbox, L, depth);
        *size += 3;
        int top = lua.gettop(L);
        for (lua.pushnil(L); lua.next(L, index); lua_pop(L, 1)) {
            if (lua.type(L, -2) == LUA_TSTRING) measure(sandbox, L, top + 1, depth + 1, size);
            measure(sandbox, L, top + 2, depth + 1, size);
        }
    } else {
        double number = lua.tonumber(L, index);
        *size += number > -1e4 && number < 1e5 && number == (int)number ? 6 : number_text;
    }
    if (*size > sandbox->meter.budget.exchange) end_script(sandbox, toystore_lua_status_memory);
    check_time(sandbox);
}

void toystore_lua_guard_encode(lua_State *L) {
    toystore_lua *sandbox = sandbox_of(L);
    size_t size = 0;
    if (lua.gettop(L) == 1) measure(sandbox, L, 1, 1, &size);
    toystore_lua_reserve(L, size);
    sandbox->meter.must_finish = true;
}

void toystore_lua_guard_decode(lua_State *L) {
    size_t count = 0;
    const char *text = lua.type(L, 1) == LUA_TSTRING ? lua.tolstring(L, 1, &count) : "";
    size_t size = count;
    for (const char *end = text + count; text < end; text++) {
        if (*text == '"') {
            for (text++; text < end && *text != '"';) text += *text == '\\' && text + 1 < end ? 2 : 1;
            size += string_size;
            if (text == end) break;
        }
        size += *text == '{' || *text == '[' ? table_size : *text == ',' ? element_size : *text == ':' ? field_size : 0;
    }
    toystore_lua_reserve(L, size);
    sandbox_of(L)->meter.must_finish = true;
}
