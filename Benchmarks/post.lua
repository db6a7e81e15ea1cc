-- SPDX-License-Identifier: MIT
-- Copyright (c) the renclave authors

wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
wrk.headers["Authorization"] = os.getenv("BENCH_AUTHORIZATION")
wrk.body = os.getenv("BENCH_BODY") or '{"strength":256}'

-- COUNT in the body stands for a number that differs in each request.
if wrk.body:find("COUNT") then
  local count = 0
  function request()
    count = count + 1
    return wrk.format(nil, nil, nil, (wrk.body:gsub("COUNT", count)))
  end
end

-- BENCH_CALLS names a file with a caller's header and a body on each line, which are sent in turn.
function init()
  local calls, place = {}, 0
  if not os.getenv("BENCH_CALLS") then return end
  for line in io.lines(os.getenv("BENCH_CALLS")) do
    local header, body = line:match("(.-)\t(.*)")
    wrk.headers["Authorization"] = header
    calls[#calls + 1] = wrk.format(nil, nil, nil, body)
  end
  next_call = function()
    place = place % #calls + 1
    return calls[place]
  end
end
if os.getenv("BENCH_CALLS") then
  function request() return next_call() end
end

-- Prints one machine-readable line. Times are in microseconds, as in wrk.
function done(summary, latency, requests)
  local e = summary.errors
  io.write(string.format(
    'figures {"requests":%d,"errors":%d,"p50_us":%d,"p99_us":%d,"max_us":%d}\n',
    summary.requests, e.connect + e.read + e.write + e.timeout + e.status,
    latency:percentile(50), latency:percentile(99), latency.max))
end
