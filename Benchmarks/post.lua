-- SPDX-License-Identifier: MIT
-- Copyright (c) the renclave authors

-- Makes wrk send each call of a file once, check each answer, and end with the last one.
--
-- Arguments: the file, with an Authorization header (or nothing), a tab and a body on each line; a text that each
-- answer must have; and how often.

local ffi = require("ffi")
ffi.cdef([[
  typedef struct { long seconds, nanoseconds; } moment;
  int clock_gettime(int clock, moment *now);
  int getpid(void);
  int kill(int process, int signal);
]])
local MONOTONIC, INTERRUPT = 1, 2

local function now()
  local moment = ffi.new("moment")
  ffi.C.clock_gettime(MONOTONIC, moment)
  return tonumber(moment.seconds) + tonumber(moment.nanoseconds) / 1e9
end

local calls, sent, answered, mark, marks, began, worker = {}, -1, 0

function setup(thread) worker = thread end

function init(arguments)
  mark, marks, good = arguments[2], tonumber(arguments[3]), 0
  wrk.method = "POST"
  wrk.headers["Content-Type"] = "application/json"
  for line in io.lines(arguments[1]) do
    local tab = line:find("\t", 1, true)
    wrk.headers["Authorization"] = tab > 1 and line:sub(1, tab - 1) or nil
    calls[#calls + 1] = wrk.format(nil, nil, nil, line:sub(tab + 1))
  end
end

-- wrk only examines the first result, and does not send it. An empty one leaves the connection idle.
function request()
  sent = sent + 1
  if sent == 1 then began = now() end
  return calls[math.max(sent, 1)] or ""
end

local function count(body)
  local found, _, last = 0, body:find(mark, 1, true)
  while last do
    found = found + 1
    _, last = body:find(mark, last + 1, true)
  end
  return found
end

function response(status, _, body)
  answered = answered + 1
  if status == 200 and count(body) == marks then
    good = good + 1
  elseif answered == good + 1 then
    io.write("first bad answer: ", status, " ", body:sub(1, 500), "\n")
  end
  if answered == #calls then
    seconds = now() - began
    wrk.thread:stop()
    ffi.C.kill(ffi.C.getpid(), INTERRUPT)
  end
end

-- Prints one machine-readable line.
function done(summary, latency)
  io.write(string.format('figures {"good":%d,"late":%d,"seconds":%f,"p50_us":%d,"p99_us":%d}\n', worker:get("good"),
    summary.errors.timeout, worker:get("seconds") or 0, latency:percentile(50), latency:percentile(99)))
end
