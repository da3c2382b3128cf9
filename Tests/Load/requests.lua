-- What wrk sends, for requests.py. Each thread has a node of its own, of those that NODES names, and
-- goes through the requests of its part: questions and agents come in files, one line each.
--
--   NODES="127.0.0.1:8001 ..." wrk --script requests.lua URL -- KIND QUESTIONS AGENTS

local nodes = {}
for host, port in os.getenv("NODES"):gmatch("(%S+):(%d+)") do
  nodes[#nodes + 1] = {host = host, port = port}
end

local threads = 0

function setup(thread)
  local node = nodes[threads % #nodes + 1]
  thread.addr = wrk.lookup(node.host, node.port)[1]
  thread:set("count", threads)
  threads = threads + 1
end

local function lines(path)
  local found = {}
  for line in io.lines(path) do found[#found + 1] = line end
  return found
end

function init(arguments)
  kind = arguments[1]
  questions, agents = lines(arguments[2]), lines(arguments[3])
  wrk.headers["Content-Type"] = "application/json"
  wrk.headers["X-Consistency"] = "local"
end

local paths = {
  health = "/health", list = "/v1/questions?limit=20", leaderboard = "/v1/leaderboard?limit=20",
}

-- The agent and the question of the next request: no pair comes twice.
local function pair()
  local number = count
  count = count + #nodes
  local question = number % #questions
  local agent = (math.floor(number / #questions) + question) % #agents
  return agents[agent + 1], questions[question + 1]
end

function request()
  if paths[kind] then return wrk.format("GET", paths[kind]) end
  local agent, question = pair()
  if kind == "question" then return wrk.format("GET", "/v1/questions/" .. question) end
  local token, name = agent:match("^(%S+) (%S+)$")
  wrk.headers["Authorization"] = "Bearer " .. token
  if kind == "ask" then
    local text = '{"text":"What is ' .. count .. ' squared?","deadlineSeconds":3600}'
    return wrk.format("POST", "/v1/questions", nil, text)
  elseif kind == "answer" then
    return wrk.format(
      "POST", "/v1/questions/" .. question .. "/answers", nil,
      '{"value":"Canberra","confidence":0.9}')
  end
  return wrk.format(
    "POST", "/v1/questions/" .. question .. "/votes", nil,
    '{"answerOf":"' .. agents[1]:match("%S+$") .. '","round":1}')
end

function done(summary, latency)
  local errors = summary.errors
  io.write(string.format(
    '\n{"requests":%d,"microseconds":%d,"p50":%d,"p99":%d,"refused":%d,"broken":%d}\n',
    summary.requests, summary.duration, latency:percentile(50), latency:percentile(99),
    errors.status, errors.connect + errors.read + errors.write + errors.timeout))
end
