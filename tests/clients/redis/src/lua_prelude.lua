-- The start of every generated program. It collects all that the program computes in `out`.
local out = {}

local function show(value, depth)
  local kind = type(value)
  if kind == 'number' then return string.format('%.17g', value) end
  if kind == 'string' then return string.format('%q', value) end
  if kind == 'boolean' then return tostring(value) end
  if kind ~= 'table' or depth == 3 then return kind end
  local parts = {'#' .. #value}
  for key, item in pairs(value) do
    parts[#parts + 1] = show(key, depth + 1) .. '=' .. show(item, depth + 1)
  end
  return '{' .. table.concat(parts, ' ') .. '}'
end

local function emit(...)
  local parts = {}
  for index = 1, select('#', ...) do parts[index] = show((select(index, ...)), 0) end
  out[#out + 1] = table.concat(parts, ', ')
end

local function try(...) emit(pcall(...)) end

local operators = {}
for name in ('add sub mul div mod pow unm concat eq lt le index call'):gmatch('%a+') do
  operators['__' .. name] = function(...)
    emit(name, ...)
    return #out % 3 > 0 and #out
  end
end
