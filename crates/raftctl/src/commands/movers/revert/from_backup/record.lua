-- Runs first in each transaction of a revert. It records which keys the transaction writes, and returns that record.
-- ARGV: the journal's database and name, the planned record, and for each of KEYS its number and the type that it may have.
local words = {ARGV[3]}
for place, key in ipairs(KEYS) do
    local found = redis.call('TYPE', key).ok
    if found ~= 'none' and found ~= ARGV[3 + 2 * place] then
        words[#words + 1] = ARGV[2 + 2 * place] .. '!0'
    end
end

local record = table.concat(words, ' ')
if ARGV[2] ~= '' then
    redis.call('SELECT', ARGV[1])
    redis.call('RPUSH', ARGV[2], record)
end
return record
