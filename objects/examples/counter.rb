# Serves a persistent counter, or calls any object.
#
#   ruby counter.rb PATH                  serve
#   ruby counter.rb PATH METHOD PARAMS    call, as in: /counter add [1]
require "json"
require "socket"

def call(path, method, params)
  reply = UNIXSocket.open(path) do |socket|
    socket.puts({ jsonrpc: "2.0", id: 1, method: method, params: params }.to_json)
    JSON.parse(socket.readline)
  end
  reply.fetch("result") { raise reply["error"]["message"] }
end

def failure(code, message) = { error: { code: code, message: message } }

def run(state, method, params)
  case [method, params]
  in ["add", [Integer => amount]] then { result: state[:count] += amount }
  in ["add", _] then failure(-32602, "add takes an integer")
  in ["rpc.get", ["count"]] then { result: state[:count] }
  in ["rpc.describe", _] then { result: { class: "Counter", methods: ["add"], values: state } }
  else failure(-32601, "no such method or attribute")
  end
end

# Returns nil for a notification.
def answer(state, line)
  JSON.parse(line, symbolize_names: true) => { method: String => method, **request }
  reply = run(state, method, request[:params])
  { jsonrpc: "2.0", id: request[:id], **reply }.to_json if request.key?(:id)
rescue JSON::ParserError, NoMatchingPatternError
  { jsonrpc: "2.0", id: nil, **failure(-32600, "invalid request") }.to_json
end

def serve(path)
  File.umask(0o177) # only the owner may call
  server = UNIXServer.new(path)
  state = { count: 0 }
  lock = Mutex.new
  loop do
    Thread.new(server.accept) do |socket|
      socket.each_line do |line|
        reply = lock.synchronize { answer(state, line) }
        socket.puts(reply) if reply
      end
    rescue Errno::EPIPE, Errno::ECONNRESET
      # The caller has gone.
    ensure
      socket.close
    end
  end
end

case ARGV
in [path] then serve(path)
in [path, method, params] then puts call(path, method, JSON.parse(params)).to_json
else abort "usage: counter.rb PATH [METHOD PARAMS]"
end
