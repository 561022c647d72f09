// Runs Lua in a state that is restored before each use, and ends it at its limits.
#define _GNU_SOURCE
#include "sandbox.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    call_limit = 1000,
    /// Of the C stack, in bytes.
    stack_limit = 256 << 10,
    source_piece = 256,
    nanoseconds_per_step = 10,
    /// A script that ends within this many nanoseconds need not read its processor time.
    first_check = 1000000,
};
static const char chunk_name[] = "@user_script";

// MARK: Limits

static int64_t now(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * INT64_C(1000000000) + time.tv_nsec;
}

// Processor time does not pass while the thread waits for a core, but reading it is a system call. The coarse clock
// takes a few nanoseconds.
bool toystore_lua_has_time(toystore_lua *sandbox, int64_t steps) {
    struct meter *meter = &sandbox->meter;
    int64_t time = now(CLOCK_MONOTONIC_COARSE);
    if (steps <= (meter->safe_until - time) / nanoseconds_per_step && time < meter->safe_until) return true;
    int64_t left = meter->budget.deadline - now(CLOCK_THREAD_CPUTIME_ID);
    meter->safe_until = time + left;
    return left > 0 && steps <= left / nanoseconds_per_step;
}

// Lua calls this before each instruction and each call of a function. One instruction can compare two long strings.
static void check_limits(lua_State *L, lua_Debug *event) {
    toystore_lua *sandbox = sandbox_of(L);
    struct meter *meter = &sandbox->meter;
    meter->must_finish = false;
    meter->json = NULL;
    if (sandbox->outcome.status != toystore_lua_status_returned) end_script(sandbox, sandbox->outcome.status);
    check_time(sandbox);
    if (event->call_depth > call_limit || meter->stack - (uintptr_t)__builtin_frame_address(0) > stack_limit) {
        end_script(sandbox, toystore_lua_status_depth);
    }
    if (sandbox->heap.held > sandbox->heap.next_collection) toystore_lua_collect(L);
}

struct text {
    const char *bytes;
    size_t count;
    /// Whether Lua has seen a first byte. That of bytecode is ESC.
    bool has_begun;
};

/// Performs a job in the pristine state, within a budget.
static toystore_lua_outcome perform(
    toystore_lua *sandbox, void (*job)(toystore_lua *, struct text *), struct text text, toystore_lua_budget budget) {
    struct meter *meter = &sandbox->meter;
    meter->budget = budget;
    meter->safe_until = now(CLOCK_MONOTONIC_COARSE) + first_check;
    meter->must_finish = false;
    meter->json = NULL;
    meter->stack = (uintptr_t)__builtin_frame_address(0);
    sandbox->outcome = (toystore_lua_outcome){.status = toystore_lua_status_returned};
    struct heap *heap = &sandbox->heap;
    if (heap->pristine) memcpy(heap->arena, heap->pristine, heap->used = heap->pristine_size);

    if (!setjmp(meter->exit)) job(sandbox, &text);

    toystore_lua_free_blocks(heap);
    return sandbox->outcome;
}

// MARK: Compiling and running

// The parser has no hook, and some of its work is quadratic. So it gets small pieces, and the clock is read for each.
static const char *read_source(lua_State *L, void *context, size_t *count) {
    struct text *source = context;
    if (!source->has_begun) {
        source->has_begun = true;
        *count = 1;
        return " ";
    }
    check_time(sandbox_of(L));
    *count = source->count < source_piece ? source->count : source_piece;
    if (*count == 0) return NULL;
    source->count -= *count;
    source->bytes += *count;
    return source->bytes - *count;
}

static const char *read_bytecode(lua_State *L, void *context, size_t *count) {
    (void)L;
    struct text *bytecode = context;
    *count = bytecode->count;
    bytecode->count = 0;
    return bytecode->bytes;
}

static int write_bytecode(lua_State *L, const void *bytes, size_t count, void *sandbox) {
    (void)L;
    toystore_lua_append(sandbox, bytes, count);
    return 0;
}

/// Exports the result or the error on top of the stack.
static void finish(toystore_lua *sandbox, bool has_failed) {
    if (sandbox->outcome.status != toystore_lua_status_returned) return;
    if (has_failed) sandbox->outcome.status = toystore_lua_status_raised;
    toystore_lua_export(sandbox->state, lua.gettop(sandbox->state));
}

static void compile(toystore_lua *sandbox, struct text *source) {
    if (lua.load(sandbox->state, read_source, source, chunk_name)) return finish(sandbox, true);
    sandbox->exchanged = 0;
    lua.dump(sandbox->state, write_bytecode, sandbox);
}

/// Handles an error: notes the script's line, and turns a number into the text that Lua gives it.
static int note_line(lua_State *L) {
    lua_Debug frame;
    for (int level = 1; level < 8 && lua.getstack(L, level, &frame); level++) {
        if (!lua.getinfo(L, "Sl", &frame) || strcmp(frame.source, chunk_name) != 0) continue;
        sandbox_of(L)->outcome.line = frame.currentline;
        break;
    }
    lua.tolstring(L, 1, NULL);
    return 1;
}

/// Calls the prelude's function with the script, which are the arguments, and with the input.
static int start(lua_State *L) {
    toystore_lua_import(L);
    lua.call(L, 2, 1);
    return 1;
}

// The pristine stack has note_line, start, and the prelude's function.
static void run(toystore_lua *sandbox, struct text *bytecode) {
    lua_State *L = sandbox->state;
    finish(sandbox, lua.load(L, read_bytecode, bytecode, chunk_name) || lua.pcall(L, 2, 1, 1));
}

toystore_lua_outcome toystore_lua_compile(
    toystore_lua *sandbox, const void *source, size_t count, toystore_lua_budget budget) {
    return perform(sandbox, compile, (struct text){.bytes = source, .count = count}, budget);
}

toystore_lua_outcome toystore_lua_run(
    toystore_lua *sandbox, const void *bytecode, size_t count, toystore_lua_budget budget, void *context) {
    sandbox->context = context;
    return perform(sandbox, run, (struct text){.bytes = bytecode, .count = count}, budget);
}

// MARK: Functions of the host

// The host has returned before anything here can jump.
static int call_host(lua_State *L) {
    toystore_lua *sandbox = sandbox_of(L);
    toystore_lua_export_arguments(L);
    toystore_lua_status status = sandbox->host(sandbox, sandbox->context, (int)lua.tonumber(L, lua_upvalueindex(1)));
    if (status != toystore_lua_status_returned && status != toystore_lua_status_raised) end_script(sandbox, status);
    lua.settop(L, 0);
    toystore_lua_import(L);
    if (status == toystore_lua_status_returned) return 1;
    return lua.type(L, 1) == LUA_TSTRING ? raise_text(L) : lua.error(L);
}

static int make_host_function(lua_State *L) {
    lua.pushcclosure(L, call_host, 1);
    return 1;
}

/// Redis's pcall, which returns the text of an error of redis.call.
static int protected_call(lua_State *L) {
    lua.checkany(L, 1);
    bool has_failed = lua.pcall(L, lua.gettop(L) - 1, LUA_MULTRET, 0);
    if (has_failed && lua.type(L, 1) == LUA_TTABLE) {
        lua.getfield(L, 1, "err");
        lua.type(L, 2) == LUA_TSTRING ? lua.replace(L, 1) : lua_pop(L, 1);
    }
    lua.needstack(L, 1, "too many results");
    lua.pushboolean(L, !has_failed);
    lua.insert(L, 1);
    return lua.gettop(L);
}

// MARK: Life cycle

static int open_libraries(lua_State *L) {
    const lua_CFunction openers[] = {lua.open_base, lua.open_table, lua.open_string, lua.open_math, lua.open_bit};
    for (size_t index = 0; index < sizeof openers / sizeof *openers && openers[index]; index++) {
        lua.pushcclosure(L, openers[index], 0);
        lua.call(L, 0, 0);
    }
    if (lua.open_cjson) {
        lua.pushcclosure(L, lua.open_cjson, 0);
        lua.call(L, 0, 1);
        lua.setfield(L, LUA_GLOBALSINDEX, "cjson");
    }
    lua.openlib(L, "cmsgpack", toystore_lua_msgpack, 0);
    lua.openlib(L, "struct", toystore_lua_struct, 0);
    lua.pushcclosure(L, protected_call, 0);
    lua.setfield(L, LUA_GLOBALSINDEX, "pcall");
    toystore_lua_install_guards(L);
    return 0;
}

static void prepare(toystore_lua *sandbox, struct text *prelude) {
    lua_State *L = sandbox->state = lua.newstate(toystore_lua_allocate, sandbox);
    lua.gc(L, LUA_GCSTOP, 0);
    toystore_lua_find_strings(sandbox);
    lua.pushcclosure(L, note_line, 0);
    lua.pushcclosure(L, start, 0);
    if (lua.cpcall(L, open_libraries, NULL) || lua.load(L, read_source, prelude, "=prelude")) return;
    lua.pushcclosure(L, make_host_function, 0);
    if (lua.pcall(L, 1, 1, 0)) return;
    lua.sethook(L, check_limits, LUA_MASKCALL | LUA_MASKCOUNT, 1);
    struct heap *heap = &sandbox->heap;
    heap->pristine_size = heap->used;
    if ((heap->pristine = malloc(heap->used))) memcpy(heap->pristine, heap->arena, heap->used);
}

toystore_lua *toystore_lua_create(const char *prelude, toystore_lua_host host) {
    toystore_lua *sandbox = calloc(1, sizeof *sandbox);
    if (!sandbox) return NULL;
    sandbox->host = host;
    sandbox->heap.arena = malloc(arena_size);
    sandbox->exchange = malloc(sandbox->exchange_capacity = kept_exchange);
    if (sandbox->heap.arena && sandbox->exchange) {
        // Only the arena is restored, so the prelude gets no other memory.
        toystore_lua_budget budget = {.deadline = INT64_MAX / 2, .memory = arena_size, .unshared = SIZE_MAX};
        perform(sandbox, prepare, (struct text){.bytes = prelude, .count = strlen(prelude)}, budget);
    }
    if (sandbox->heap.pristine) return sandbox;
    toystore_lua_destroy(sandbox);
    return NULL;
}

void toystore_lua_destroy(toystore_lua *sandbox) {
    free(sandbox->heap.arena);
    free(sandbox->heap.pristine);
    free(sandbox->exchange);
    free(sandbox);
}
