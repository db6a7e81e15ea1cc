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

-- Prints one machine-readable line. Times are in microseconds, as in wrk.
function done(summary, latency, requests)
  local e = summary.errors
  io.write(string.format(
    'figures {"requests":%d,"errors":%d,"p50_us":%d,"p99_us":%d,"max_us":%d}\n',
    summary.requests, e.connect + e.read + e.write + e.timeout + e.status,
    latency:percentile(50), latency:percentile(99), latency.max))
end
