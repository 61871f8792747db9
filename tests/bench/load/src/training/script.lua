-- Adds an article to a basket, with the libraries that scripts usually need.
local basket = cjson.decode(redis.call('get', KEYS[1]) or '[]')
table.insert(basket, {name = string.format('article %d in blue', ARGV[1]), price = tonumber(ARGV[1]) / 4})
table.sort(basket, function(left, right) return left.price < right.price end)
if #basket > 6 then table.remove(basket, 1) end

local total, words = 0, {}
for _, article in ipairs(cmsgpack.unpack(cmsgpack.pack(basket))) do
  total = total + math.floor(article.price)
  for word in string.gmatch(article.name, '%a+') do words[#words + 1] = string.upper(word) end
end
redis.call('set', KEYS[1], cjson.encode(basket))
redis.call('hincrby', KEYS[2], 'baskets', total)
return {total, (string.gsub(table.concat(words, ' '), '%s', '-'))}
