// Keeps cjson within the limits. It holds memory of malloc's while it runs, so a jump out of it would leak that.
#include <string.h>

#include "sandbox.h"

enum {
    /// The longest number of cjson's, with a comma.
    number_text = 26,
    /// About the most that Lua needs for a byte of JSON.
    decoded_size = 48,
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
    toystore_lua *sandbox = sandbox_of(L);
    struct meter *meter = &sandbox->meter;
    if (lua.type(L, 1) != LUA_TSTRING) return;
    meter->json = (char *)lua.tolstring(L, 1, &meter->json_size);
    if (decoded_size * meter->json_size > memory_left(sandbox)) toystore_lua_collect(L);
    meter->must_finish = true;
}

// Without the rest of its text, cjson fails by itself, and frees its memory. The script never sees the changed string,
// because it is ended before its next instruction.
void toystore_lua_watch_decoding(toystore_lua *sandbox, size_t size) {
    bool lacks_memory = size > memory_left(sandbox);
    if (!lacks_memory && toystore_lua_has_time(sandbox, 0)) return;
    sandbox->outcome.status = lacks_memory ? toystore_lua_status_memory : toystore_lua_status_time;
    memset(sandbox->meter.json, 0, sandbox->meter.json_size);
    sandbox->meter.json = NULL;
}
