// What the files of the sandbox share.
#pragma once
#include <setjmp.h>

#include "CLua.h"
#include "library.h"

/// What the current compilation or script has used, and how to end it.
struct meter {
    jmp_buf exit;
    toystore_lua_budget budget;
    /// The monotonic time before which the deadline cannot pass.
    int64_t safe_until;
    /// Whether the running function holds memory of malloc's, which a jump out of it would leak.
    bool must_finish;
    /// The text that the running function decodes, or NULL.
    char *json;
    size_t json_size;
    /// The address of the first frame on the C stack.
    uintptr_t stack;
};

/// What a sandbox keeps between scripts, in bytes.
enum { arena_size = 1 << 20, kept_exchange = 64 << 10 };

struct heap {
    char *arena;
    size_t used;
    /// A copy of the arena as the prelude has left it.
    char *pristine;
    size_t pristine_size;
    /// The blocks outside of the arena, and their size.
    struct block *blocks;
    size_t held;
    /// The size of these blocks at which the collector runs.
    size_t next_collection;
};

static inline bool is_in_arena(const struct heap *heap, const void *bytes) {
    return (uintptr_t)bytes - (uintptr_t)heap->arena < arena_size;
}

struct toystore_lua {
    lua_State *state;
    /// Lua's table of all strings, or NULL if the library has an unknown layout.
    struct string_table *strings;
    struct heap heap;
    char *exchange;
    size_t exchanged, exchange_capacity, exchanged_values;
    toystore_lua_host host;
    void *context;
    struct meter meter;
    toystore_lua_outcome outcome;
};

static inline toystore_lua *sandbox_of(lua_State *L) {
    void *sandbox;
    lua.getallocf(L, &sandbox);
    return sandbox;
}

/// Ends the script at once. The jump passes over every pcall and coroutine, and leaves the state unusable.
static inline _Noreturn void end_script(toystore_lua *sandbox, toystore_lua_status status) {
    sandbox->outcome.status = status;
    longjmp(sandbox->meter.exit, 1);
}

static inline size_t memory_left(const toystore_lua *sandbox) {
    size_t used = arena_size + sandbox->heap.held, limit = sandbox->meter.budget.memory;
    return used < limit ? limit - used : 0;
}

/// Waits for the host if the heap or the exchange is about to have a size that needs its consent.
static inline void await_memory(toystore_lua *sandbox, size_t size) {
    if (size <= sandbox->meter.budget.unshared) return;
    sandbox->meter.budget.unshared = SIZE_MAX;
    sandbox->host(sandbox, sandbox->context, toystore_lua_await_memory);
}

/// Returns whether the script has time left for some steps of about 10 ns.
bool toystore_lua_has_time(toystore_lua *sandbox, int64_t steps);

/// Ends the script unless it has time left for some steps, during which nothing can interrupt it.
static inline void require_time(toystore_lua *sandbox, int64_t steps) {
    if (!toystore_lua_has_time(sandbox, steps)) end_script(sandbox, toystore_lua_status_time);
}

/// Ends the script if its time is up.
static inline void check_time(toystore_lua *sandbox) { require_time(sandbox, 0); }

/// Prepares for going through a table at a depth. One that was emptied is slow to traverse.
static inline void make_room(toystore_lua *sandbox, lua_State *L, int depth) {
    if (depth >= toystore_lua_nesting_limit || !lua.checkstack(L, 4)) end_script(sandbox, toystore_lua_status_depth);
    check_time(sandbox);
}

/// Raises an error with the position of the caller. Its text is on the stack.
static inline int raise_text(lua_State *L) {
    lua.where(L, 1);
    lua.insert(L, -2);
    lua.concat(L, 2);
    return lua.error(L);
}

static inline int fail(lua_State *L, const char *text) { return lua.errorf(L, "%s", text); }

/// Returns the bytes of the exchange as the result of a function.
static inline int push_exchange(lua_State *L) {
    lua.pushlstring(L, sandbox_of(L)->exchange, sandbox_of(L)->exchanged);
    return 1;
}

/// A real number, and its bits.
union real {
    float single;
    uint32_t single_bits;
    double full;
    uint64_t full_bits;
};

/// Returns the signed number in the low 1 to 8 bytes.
static inline int64_t sign_extended(uint64_t bits, size_t width) {
    return (int64_t)(bits << (64 - 8 * width)) >> (64 - 8 * width);
}

// memory.c

void *toystore_lua_allocate(void *sandbox, void *bytes, size_t size, size_t new_size);
/// Frees all garbage, and decides when to do that again.
void toystore_lua_collect(lua_State *L);
/// Ends the script unless it may allocate this much.
void toystore_lua_reserve(lua_State *L, size_t size);
/// Frees all outside of the arena, which leaves the state unusable.
void toystore_lua_free_blocks(struct heap *heap);

// exchange.c

/// Adds bytes to the exchange.
void toystore_lua_append(toystore_lua *sandbox, const void *bytes, size_t count);
/// Replaces the exchange by the value at a positive index of the stack.
void toystore_lua_export(lua_State *L, int index);
/// Replaces the exchange by a table of all values on the stack.
void toystore_lua_export_arguments(lua_State *L);
/// Pushes the value in the exchange.
void toystore_lua_import(lua_State *L);

// strings.c

/// A hash table for strings that are taken out of Lua's. Its chains are allocated at the first collision.
struct shelf {
    struct string **chains;
    size_t size;
};

/// Looks for Lua's table of strings, while the whole state is in the arena.
void toystore_lua_find_strings(toystore_lua *sandbox);
/// Pushes a string. With a shelf, nothing else may create a string or run the collector until that is cleared.
void toystore_lua_push_string(
    toystore_lua *sandbox, lua_State *L, struct shelf *shelf, const char *bytes, size_t count);
/// Returns all strings to Lua, and frees the shelf.
void toystore_lua_clear_shelf(toystore_lua *sandbox, struct shelf *shelf);

// guards.c

/// Puts a guard before each library function that needs one.
void toystore_lua_install_guards(lua_State *L);

// json.c

void toystore_lua_guard_encode(lua_State *L);
void toystore_lua_guard_decode(lua_State *L);
/// Stops a decoding that is about to allocate, if the script is at a limit.
void toystore_lua_watch_decoding(toystore_lua *sandbox, size_t size);

// msgpack.c, struct.c

extern const luaL_Reg toystore_lua_msgpack[], toystore_lua_struct[];

// patterns.c

/// Ends the script unless it has time to search for a pattern from an offset on, up to the end of `matches` matches.
void toystore_lua_expect_search(
    toystore_lua *sandbox, const char *subject, size_t length, size_t offset, const char *pattern, bool is_anchored,
    int matches, size_t steps_per_match);
