// Serves a persistent counter, or calls any object. Compile it with: mcs -r:System.Json Counter.cs
//
//   mono Counter.exe PATH                  serve
//   mono Counter.exe PATH METHOD PARAMS    call, as in: /counter add [1]
using System;
using System.IO;
using System.Json;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading;

class Counter {
    long count;

    [DllImport("libc.so.6")] static extern uint umask(uint mask);

    static Socket NewSocket() => new Socket(AddressFamily.Unix, SocketType.Stream, 0);

    static void Send(Stream stream, JsonValue id, JsonObject message) {
        message["jsonrpc"] = "2.0";
        message["id"] = id;
        new StreamWriter(stream) { AutoFlush = true }.WriteLine(message.ToString());
    }

    static JsonValue Call(string path, string method, JsonValue parameters) {
        using (var socket = NewSocket()) {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            var stream = new NetworkStream(socket);
            Send(stream, 1, new JsonObject { ["method"] = method, ["params"] = parameters });
            var line = new StreamReader(stream).ReadLine();
            if (line == null) throw new IOException("the server has ended");
            var reply = JsonValue.Parse(line);
            if (reply.ContainsKey("result")) return reply["result"];
            throw new IOException((string)reply["error"]["message"]);
        }
    }

    static JsonObject Success(JsonValue result) => new JsonObject { ["result"] = result };

    static JsonObject Failure(int code, string text) =>
        new JsonObject { ["error"] = new JsonObject { ["code"] = code, ["message"] = text } };

    JsonObject Run(string method, JsonArray parameters) {
        var only = parameters?.Count == 1 ? parameters[0]?.ToString() : null;
        if (method == "add")
            return long.TryParse(only, out long amount) ? Success(count = checked(count + amount))
                                                        : Failure(-32602, "add takes an integer");
        if (method == "rpc.get" && only == "\"count\"") return Success(count);
        if (method == "rpc.describe")
            return Success(new JsonObject { ["class"] = "Counter",
                                            ["methods"] = new JsonArray { "add" },
                                            ["values"] = new JsonObject { ["count"] = count } });
        return Failure(-32601, "no such method or attribute");
    }

    void Answer(Stream stream, string line) {
        JsonValue id = null;
        JsonObject reply;
        try {
            var request = (JsonObject)JsonValue.Parse(line);
            var isNotification = !request.TryGetValue("id", out id);
            request.TryGetValue("params", out JsonValue parameters);
            lock (this) reply = Run(request["method"], parameters as JsonArray);
            if (isNotification) return;
        } catch (Exception e) {
            reply = Failure(-32600, e.Message);
        }
        Send(stream, id, reply);
    }

    void Converse(Socket socket) {
        try {
            using (var lines = new StreamReader(new NetworkStream(socket, ownsSocket: true)))
                for (string line; (line = lines.ReadLine()) != null;)
                    Answer(lines.BaseStream, line);
        } catch (IOException) {
            // The caller has gone.
        }
    }

    void Serve(string path) {
        umask(0b001_111_111); // only the owner may call
        var server = NewSocket();
        server.Bind(new UnixDomainSocketEndPoint(path));
        server.Listen(64);
        while (true) {
            var socket = server.Accept();
            new Thread(() => Converse(socket)).Start();
        }
    }

    static void Main(string[] args) {
        if (args.Length == 1)
            new Counter().Serve(args[0]);
        else if (args.Length == 3)
            Console.WriteLine(
                Call(args[0], args[1], JsonValue.Parse(args[2]))?.ToString() ?? "null");
        else
            throw new ArgumentException("usage: Counter PATH [METHOD PARAMS]");
    }
}
