// Serves a persistent counter, or calls any object. It needs Java 16 and Gson.
//
//   java -cp /usr/share/java/gson.jar Counter.java PATH                  serve
//   java -cp /usr/share/java/gson.jar Counter.java PATH METHOD PARAMS    call: /counter add [1]
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.*;
import java.io.*;
import java.net.*;
import java.nio.channels.*;
import java.nio.file.*;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.*;

public class Counter {
    static final Gson GSON = new GsonBuilder().serializeNulls().create();
    long count;

    static void send(SocketChannel socket, Object message) throws IOException {
        Channels.newOutputStream(socket).write(GSON.toJson(message).concat("\n").getBytes(UTF_8));
    }

    static JsonElement call(String path, String method, JsonElement params) throws IOException {
        try (var socket = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            send(socket, Map.of("jsonrpc", "2.0", "id", 1, "method", method, "params", params));
            var line = new BufferedReader(Channels.newReader(socket, UTF_8)).readLine();
            if (line == null) throw new EOFException("the server has ended");
            var reply = JsonParser.parseString(line).getAsJsonObject();
            if (reply.has("result")) return reply.get("result");
            throw new IOException(reply.getAsJsonObject("error").get("message").getAsString());
        }
    }

    static Object success(JsonElement id, Object result) {
        return Map.of("jsonrpc", "2.0", "id", id, "result", result);
    }

    static Object failure(JsonElement id, int code, String text) {
        return Map.of("jsonrpc", "2.0", "id", id, "error", Map.of("code", code, "message", text));
    }

    synchronized Object run(JsonElement id, String method, JsonElement params) {
        try { // Gson converts an array of one element like that element.
            if (method.equals("add")) {
                count = Math.addExact(count, params.getAsBigDecimal().longValueExact());
                return success(id, count);
            }
            if (method.equals("rpc.get") && params.getAsString().equals("count"))
                return success(id, count);
        } catch (RuntimeException e) {
            return failure(id, -32602, "invalid parameters");
        }
        if (method.equals("rpc.describe"))
            return success(id, Map.of("class", "Counter", "methods", List.of("add"),
                                      "values", Map.of("count", count)));
        return failure(id, -32601, "no such method or attribute");
    }

    void converse(SocketChannel socket) {
        try (var lines = new BufferedReader(Channels.newReader(socket, UTF_8))) {
            for (String line; (line = lines.readLine()) != null; ) {
                try {
                    var request = JsonParser.parseString(line).getAsJsonObject();
                    var id = request.has("id") ? request.get("id") : JsonNull.INSTANCE;
                    var reply = run(id, request.get("method").getAsString(), request.get("params"));
                    if (request.has("id")) send(socket, reply);
                } catch (RuntimeException e) {
                    send(socket, failure(JsonNull.INSTANCE, -32600, "invalid request"));
                }
            }
        } catch (IOException e) {
            // The caller has gone.
        }
    }

    void serve(Path path) throws IOException {
        // Only the owner may call. Java has no umask, so the socket starts in a private directory.
        var hidden = Files.createTempDirectory(path.getParent(), ".").resolve("socket");
        var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            server.bind(UnixDomainSocketAddress.of(hidden));
            Files.setPosixFilePermissions(hidden, PosixFilePermissions.fromString("rw-------"));
            Files.move(hidden, path);
        } finally {
            Files.deleteIfExists(hidden);
            Files.delete(hidden.getParent());
        }
        while (true) {
            var socket = server.accept();
            new Thread(() -> converse(socket)).start();
        }
    }

    public static void main(String[] args) throws IOException {
        switch (args.length) {
            case 1 -> new Counter().serve(Path.of(args[0]).toAbsolutePath());
            case 3 -> System.out.println(call(args[0], args[1], JsonParser.parseString(args[2])));
            default -> throw new IllegalArgumentException("usage: Counter PATH [METHOD PARAMS]");
        }
    }
}
