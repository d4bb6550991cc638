// Answers each line with its number and a hash over all lines until then. A pool of threads makes
// the hash, and garbage with it, so that the collector and the compiler are at work, too.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

public class Counter {
    static String hash(String text) throws Exception {
        byte[] padded = (text + " ".repeat(20_000)).getBytes();
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(padded));
    }

    public static void main(String[] arguments) throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(4);
        try (ServerSocket server = new ServerSocket(8001); Socket client = server.accept()) {
            var lines = new BufferedReader(new InputStreamReader(client.getInputStream()));
            var answers = new PrintStream(client.getOutputStream());
            String chain = "", line;
            for (int number = 1; (line = lines.readLine()) != null; number++) {
                String text = chain + line;
                chain = pool.submit(() -> hash(text)).get();
                answers.print(number + " " + chain + "\n");
            }
        }
        pool.shutdown();
    }
}
