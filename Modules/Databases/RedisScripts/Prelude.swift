/// The Lua code that arranges the globals of scripts.
///
/// Tables are read-only because they are in Redis. Isolation does not depend on it.
enum Prelude {
    static let source = """
        local host = ...
        local globals, error, type, tostring, gcinfo = _G, error, type, tostring, gcinfo

        redis = {
            LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
            REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
            REDIS_VERSION = '7.0.0', REDIS_VERSION_NUM = 0x070000,
            replicate_commands = function() return true end,
            -- These do nothing outside of Redis's debugger.
            debug = function() end, breakpoint = function() return false end,
        }
        \(ScriptAPI.Function.all.enumerated().map { "\($1.rawValue) = host(\($0))" }.joined(separator: "\n"))

        function collectgarbage(option) return option == 'count' and gcinfo() or 0 end
        function load() return nil, 'a script cannot load code' end
        loadstring = load

        -- A buffer that cjson keeps would be outside of the heap that is restored.
        if cjson then
            cjson.encode_keep_buffer(false)
            cjson.encode_keep_buffer, cjson.new = function() return false end, nil
        end

        local function refuse() error('Attempt to modify a readonly table', 2) end
        local function read_only(contents, metatable)
            return setmetatable(
                {}, {__index = contents, __contents = contents, __newindex = refuse, __metatable = metatable})
        end
        local hidden = read_only({}, false)
        for name, value in pairs(globals) do
            if type(value) == 'table' then globals[name] = read_only(value, hidden) end
        end
        getmetatable('').__metatable = read_only({__index = string}, false)
        setfenv(0, _G)
        dofile, loadfile, print, getfenv, setfenv, newproxy = nil

        local reasons = {
            bit = ': install the Debian package lua-bitop on all nodes, and restart them',
            cjson = ': install the Debian package lua-cjson on all nodes, and restart them',
        }
        setmetatable(globals, {__index = function(_, name)
            local reason = reasons[name] or ''
            error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'" .. reason, 2)
        end})

        return function(script, input)
            KEYS, ARGV = input[1], input[2]
            return script()
        end
        """
}
