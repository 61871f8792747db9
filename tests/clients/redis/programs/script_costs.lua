-- lock: acquire and release
redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', 30000)
if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end

-- limiter: fixed window
local used = redis.call('incr', KEYS[1])
if used == 1 then redis.call('expire', KEYS[1], 600) end
return {1000 >= used, redis.call('pttl', KEYS[1])}

-- limiter: token bucket
local now = tonumber(redis.call('time')[1])
local bucket = redis.call('hmget', KEYS[1], 'tokens', 'at')
local tokens = math.min(100, (tonumber(bucket[1]) or 100) + (now - (tonumber(bucket[2]) or now)) * 0.5)
redis.call('hset', KEYS[1], 'tokens', math.max(0, tokens - 1), 'at', now)
return tokens >= 1

-- queue: add, take and finish a job
local id = redis.call('incr', KEYS[1])
local job = KEYS[1] .. ':' .. id
redis.call('hset', job, 'data', ARGV[1], 'options', cjson.encode({attempts = 3, delay = 0}))
redis.call('lpush', 'waiting', id)
redis.call('zadd', 'active', id, redis.call('rpop', 'waiting'))
local fields = redis.call('hgetall', job)
redis.call('zrem', 'active', id)
redis.call('del', job)
return fields

-- commands: 100 reads
redis.call('setnx', KEYS[1], ARGV[1])
for _ = 1, 100 do redis.call('get', KEYS[1]) end

-- commands: 100 writes
for i = 1, 100 do redis.call('set', KEYS[1] .. i, ARGV[1]) end

-- commands: a list of 1,000 similar jobs
for i = redis.call('llen', KEYS[1]) + 1, 1000 do redis.call('rpush', KEYS[1], i .. ARGV[1]) end
return #redis.call('lrange', KEYS[1], 0, -1)

-- reply: a constant
return 1

-- reply: 200 rows
local rows = {}
for i = 1, 200 do rows[i] = {i, 'name'} end
return rows

-- language: arithmetic
local sum = 0
for i = 1, 1e5 do sum = (sum + i * 3) % 1009 end

-- language: recursion
local function fibonacci(n) return n < 2 and n or fibonacci(n - 1) + fibonacci(n - 2) end
return fibonacci(20)

-- language: closures and methods
local class = {__index = {apply = function(self, ...) return self.action(...) end}}
for i = 1, 5000 do setmetatable({action = function(n) return n + i end}, class):apply(1) end

-- language: pcall
for i = 1, 1e4 do pcall(assert, i % 10 > 0) end

-- language: coroutines
for _ in coroutine.wrap(function() for i = 1, 1e4 do coroutine.yield(i) end end) do end

-- tables: insert, ipairs and remove
local list, sum = {}, 0
for i = 1, 1e4 do table.insert(list, i) end
for _, item in ipairs(list) do sum = sum + item end
while table.remove(list) do end

-- tables: string keys and pairs
local map, sum = {}, 0
for i = 1, 5000 do map['key:' .. i] = i end
for _, value in pairs(map) do sum = sum + value end

-- tables: sparse keys
local map = {}
for i = 1, 1e4 do map[i * 7919 % 1000003] = i end

-- tables: sort
local list = {}
for i = 1, 2000 do list[i] = i * 7919 % 2003 end
table.sort(list)
table.sort(list, function(left, right) return left > right end)

-- tables: unpack and concat
local list = {}
for i = 1, 100 do list[i] = 'item' end
for _ = 1, 200 do table.concat({unpack(list)}, ',') end

-- strings: append
local text = ''
for _ = 1, 300 do text = text .. 'abc' end

-- strings: format and tonumber
for i = 1, 2000 do tonumber(string.format('%d.%02d', i, i % 100)) end

-- strings: sub, byte and upper
for i = 1, 5000 do ARGV[1]:sub(i % 50, 60):upper():byte(1) end

-- patterns: find and match
for _ = 1, 2000 do
  ARGV[1]:find('retry', 1, true)
  ARGV[1]:match('"queue":"(%w+)"')
end

-- patterns: gmatch and gsub
for _ = 1, 200 do
  for _ in ARGV[1]:gmatch('[^,]+') do end
  ARGV[1]:gsub('%d', '#'):gsub('%a+', string.len)
end

-- cjson: decode
for _ = 1, 1000 do cjson.decode(ARGV[1]) end

-- cjson: encode
local job = cjson.decode(ARGV[1])
for _ = 1, 1000 do cjson.encode(job) end

-- cmsgpack: pack and unpack
local job = cjson.decode(ARGV[1])
for _ = 1, 1000 do cmsgpack.unpack(cmsgpack.pack(job)) end

-- struct: pack and unpack
for i = 1, 2000 do struct.unpack('>I4Hd', struct.pack('>I4Hd', i, 7, 0.5)) end

-- bit and math
local hash = 0
for i = 1, 1e4 do hash = bit.bxor(bit.lshift(hash, 5), math.floor(i / 3)) end

-- redis.sha1hex
for _ = 1, 1000 do redis.sha1hex(ARGV[1]) end
