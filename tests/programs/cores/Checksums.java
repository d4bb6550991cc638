/** Threads compute, allocate and share a monitor. It prints a checksum after each of N phases. */
public class Checksums {
    static final int WORKERS = 3, ROUNDS = 400, STEPS = 20000;
    static long checksum;

    static synchronized void add(long value) {
        checksum += value;
    }

    static void work(long state) {
        long[][] kept = new long[16][0];
        for (int round = 0; round < ROUNDS; round++) {
            for (int step = 0; step < STEPS; step++) {
                state ^= state << 13;
                state ^= state >>> 7;
                state ^= state << 17;
            }
            int slot = (int) (state & 15);
            for (long word : kept[slot]) {
                state += word;
            }
            kept[slot] = new long[64];
            kept[slot][(int) (state & 63)] = state;
            add(state);
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        for (int left = Integer.parseInt(arguments[0]); left > 0; left--) {
            Thread[] threads = new Thread[WORKERS];
            long previous = checksum;
            for (int i = 0; i < WORKERS; i++) {
                long seed = previous + i + 1;
                threads[i] = new Thread(() -> work(seed));
                threads[i].start();
            }
            for (Thread thread : threads) {
                thread.join();
            }
            System.out.println(Long.toHexString(checksum));
        }
    }
}
