/* object_calls PATH ROUNDS CALLS: by turns, so many bare round trips on a Unix socket, and calls of
 * the counter at PATH. Prints the nanoseconds for one of each, a line for each round. It fails
 * unless each call adds exactly 1. */
#include <eidolon.h>
#include <err.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* As long as a request. */
static char message[56];

static long now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000000 + now.tv_nsec;
}

static int start_echo(void)
{
    int pair[2];
    const pid_t child = socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0 ? fork() : -1;
    if (child < 0)
        err(1, "cannot start the echo");
    close(pair[child != 0]);
    if (child != 0)
        return pair[0];
    while (read(pair[1], message, sizeof message) > 0 &&
           write(pair[1], message, sizeof message) > 0)
        continue;
    _exit(0);
}

static json_int_t add(struct eidolon_proxy *counter, int amount)
{
    struct eidolon_error error;
    json_t *result = eidolon_call(counter, "add", json_pack("[i]", amount), &error);
    if (result == NULL)
        errx(1, "%s", error.message);
    const json_int_t count = json_integer_value(result);
    json_decref(result);
    return count;
}

int main(int argc, char **argv)
{
    if (argc != 4)
        errx(2, "usage: object_calls PATH ROUNDS CALLS");
    const int echo = start_echo(), rounds = atoi(argv[2]), calls = atoi(argv[3]);
    struct eidolon_error error;
    struct eidolon_proxy *counter = eidolon_connect(argv[1], EIDOLON_NO_TIMEOUT, &error);
    if (counter == NULL)
        errx(1, "%s", error.message);
    json_int_t count = add(counter, 0);
    for (int round = 0; round < rounds && calls > 0; round++) {
        const long start_ns = now_ns();
        for (int at = 0; at < calls; at++) {
            if (write(echo, message, sizeof message) <= 0 ||
                read(echo, message, sizeof message) <= 0)
                err(1, "the echo failed");
        }
        const long middle_ns = now_ns();
        for (int at = 0; at < calls; at++) {
            if (add(counter, 1) != ++count)
                errx(1, "call %lld was lost or doubled", count);
        }
        printf("%ld %ld\n", (middle_ns - start_ns) / calls, (now_ns() - middle_ns) / calls);
    }
    return 0;
}
