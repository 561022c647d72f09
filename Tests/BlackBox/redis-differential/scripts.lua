-- The scripts that compare.py draws, one on each line. Each gets one key, a value and an integer.
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end
local n = redis.call('INCRBY', KEYS[1], ARGV[2]) if n > 9 then redis.call('EXPIREAT', KEYS[1], 4102444800) end return n
redis.call('SET', KEYS[1], ARGV[1]) return redis.call('INCR', KEYS[1])
return {KEYS, ARGV, #ARGV[1], {true, false, 1.9, -1.9, {}}, nil, 'after nil'}
return {redis.call('TYPE', KEYS[1]), type(redis.pcall('GET', KEYS[1])), redis.pcall('LLEN', KEYS[1])}
return redis.call('SET', KEYS[1], tonumber(ARGV[2]) / 3, 'GET')
return {redis.sha1hex(ARGV[1]), string.upper(ARGV[1]), string.format('%q', ARGV[1]), tostring(tonumber(ARGV[1]))}
return {redis.status_reply('FINE'), redis.error_reply('MINE ' .. ARGV[2]), {ok = 'a'}, {err = 'b'}}
return {{double = tonumber(ARGV[2])}, {map = {key = ARGV[1]}}, {set = {[ARGV[1]] = true}}}
redis.setresp(3) return {true, false, redis.call('EXISTS', KEYS[1]), redis.pcall('ZSCORE', KEYS[1], 'a')}
return {pcall(redis.call, 'HLEN', KEYS[1])}
return cjson.encode({cjson.decode(cjson.encode({ARGV[1]})), {key = tonumber(ARGV[2])}})
error('on purpose ' .. ARGV[2])
return undefined
defined = 1
return ARGV[1] + 1
return redis.call('GET', KEYS[1], {})
return redis.call()
return return
