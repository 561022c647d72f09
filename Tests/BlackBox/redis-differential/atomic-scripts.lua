-- The scripts of atomic-commands.txt, each after its name.

-- @transfer
return {redis.call('DECRBY', KEYS[1], ARGV[1]), redis.call('INCRBY', KEYS[2], ARGV[1])}

-- @schedule
local due = redis.call('ZRANGEBYSCORE', KEYS[1], '-inf', ARGV[1], 'LIMIT', 0, 3)
for _, job in ipairs(due) do redis.call('ZREM', KEYS[1], job) redis.call('LPUSH', KEYS[2], job) end
return due

-- @undeclared
redis.call('HSET', 'job:' .. ARGV[1], 'data', ARGV[2]) redis.call('LPUSH', 'jobs', ARGV[1])
return redis.call('HGET', 'job:' .. redis.call('RPOPLPUSH', 'jobs', 'jobs'), 'data')

-- @half-done
redis.call('RPUSH', KEYS[1], ARGV[1]) redis.call('INCR', KEYS[2]) return redis.call('HSET', KEYS[3], 'a', ARGV[1])

-- @add-entries
for i = 1, #ARGV, 2 do redis.call('XADD', KEYS[1], ARGV[i], 'data', ARGV[i + 1]) end

-- @random-members
local counts = {}
for i, verbs in ipairs({{'SRANDMEMBER', 'SISMEMBER'}, {'HRANDFIELD', 'HEXISTS'}, {'ZRANDMEMBER', 'ZSCORE'}}) do
    local members, seen = redis.call(verbs[1], KEYS[i], ARGV[1]), {}
    for _, member in ipairs(members) do
        if (redis.call(verbs[2], KEYS[i], member) or 0) == 0 then return verbs[1] .. ' has invented a member' end
        if seen[member] and tonumber(ARGV[1]) > 0 then return verbs[1] .. ' has repeated a member' end
        seen[member] = true
    end
    counts[i] = #members
end
return counts

-- @pop-and-return
local members = redis.call('SPOP', KEYS[1], ARGV[1])
return {redis.call('SCARD', KEYS[1]), #members > 0 and redis.call('SADD', KEYS[1], unpack(members))}

-- @scan
local cursor, seen, count = '0', {}, 0
repeat
    local page = redis.call(ARGV[1], KEYS[1], cursor, 'COUNT', 3)
    for i = 1, #page[2], ARGV[1] == 'SSCAN' and 1 or 2 do seen[page[2][i]] = true end
    cursor = page[1]
until cursor == '0'
for _ in pairs(seen) do count = count + 1 end
return count

-- @cjson-decode
local value = cjson.decode(ARGV[1]) return {type(value), value == cjson.null, cjson.encode(value)}

-- @cjson-encode
return cjson.encode({ARGV[1], tonumber(ARGV[2]), {}, {[3] = true}, {[ARGV[1]] = cjson.null}})

-- @cmsgpack-pack
local packed = cmsgpack.pack(ARGV[1], tonumber(ARGV[2]), {true, false, {}, {key = ARGV[1]}, {[2] = 1}}, nil)
return {packed, cmsgpack.pack(cmsgpack.unpack(packed)), {cmsgpack.unpack_one(packed)},
    (cmsgpack.unpack_limit(packed, 2))}

-- @cmsgpack-unpack
return cjson.encode({cmsgpack.unpack(ARGV[1])})

-- @struct
local packed = struct.pack(ARGV[1], tonumber(ARGV[2]), ARGV[3])
return {packed, {struct.unpack(ARGV[1], packed)}, {pcall(struct.size, ARGV[1])}}

-- @bit
local a, b, n = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
return {bit.tobit(a), bit.bnot(a), bit.band(a, b), bit.bor(a, b, n), bit.bxor(a, b), bit.lshift(a, n), bit.rshift(a, n),
    bit.arshift(a, n), bit.rol(a, n), bit.ror(a, n), bit.bswap(a), bit.tohex(a), bit.tohex(b, n)}

-- @no-writes
#!lua flags=no-writes
return redis.call(ARGV[1], KEYS[1])
