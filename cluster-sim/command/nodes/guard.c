#include "cluster-sim/command/nodes/guard.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/process.h"
#include "cluster-sim/command/base/thread.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/admission.h"
#include "cluster-sim/command/network/gateway.h"
#include "cluster-sim/command/network/holders.h"
#include "cluster-sim/command/network/syn_watch.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/placement.h"
#include "drivers/ethernet.h"
#include "drivers/net/tcp_reset.h"

#define PID_FILE "guard.pid"

enum { LENGTH_BYTES = 4 }; /* before each frame (switch.h) */

/* --- For commands --- */

bool guard_is_needed(pid_t *pid)
{
    pid_t background;
    bool needed = process_alive("switch.pid", &background) && holders_is_old(background);
    if (needed && pid != NULL) {
        *pid = background;
    }
    return needed;
}

bool guard_is_wired(unsigned node)
{
    char path[NODE_PATH_BYTES];
    return access(node_path(path, node, GUARD_CARD_FILE), F_OK) == 0;
}

enum outcome guard_start(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES], self[PATH_MAX], number[16];
    if (process_alive(node_path(path, node, PID_FILE), NULL)) {
        return OUTCOME_OK;
    }
    (void)snprintf(number, sizeof number, "%u", node);
    const char *const arguments[] = {self, "guard", cluster->directory, number, NULL};
    int error = realpath("/proc/self/exe", self) == NULL
                    ? errno
                    : process_start(arguments, path, "switch.log");
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED,
                                     "node %u has no network, as its guard cannot be started: %s; "
                                     "try again with: %s start %s",
                                     node, strerror(error), command_name(), cluster->shown);
}

static void remove_files(unsigned node)
{
    static const char *const files[] = {GUARD_CARD_FILE, PID_FILE ".new", PID_FILE};
    char path[NODE_PATH_BYTES];
    for (size_t at = 0; at < sizeof files / sizeof files[0]; at++) {
        (void)unlink(node_path(path, node, files[at]));
    }
}

void guard_end(unsigned node)
{
    char path[NODE_PATH_BYTES];
    if (process_end(node_path(path, node, PID_FILE), SIGKILL)) {
        remove_files(node);
    }
}

/* --- Frames: a thread for each direction, with sockets that block --- */

struct side {
    int descriptor;
    pthread_mutex_t writing;
    struct side *other;
    bool (*passes)(const uint8_t *frame, size_t bytes); /* of the frames that come from here */
    uint8_t buffer[COMMAND_READ_BYTES];
    uint64_t logged_ms;
};

static bool lets_out(const uint8_t *frame, size_t bytes)
{
    if (bytes >= ETHERNET_HEADER_BYTES && gateway_takes(frame)) {
        syn_watch_note(frame, bytes, clock_ms());
    }
    return admission_lets_out(frame, bytes);
}

/* The background process connects to the world from the port that its client has. */
static bool lets_in(const uint8_t *frame, size_t bytes)
{
    if (tcp_reset_port_asked(frame, bytes) != COMMAND_WORLD_TERMINAL_PORT ||
        !ethernet_same_ipv4(frame + IPV4_SOURCE, private_gateway_address) ||
        !ethernet_same_ipv4(frame + IPV4_DESTINATION, private_world_address)) {
        return syn_watch_passes(frame, bytes, clock_ms());
    }
    const uint8_t *segment = frame + ETHERNET_HEADER_BYTES + (size_t)(frame[IPV4_VERSION] & 15) * 4;
    return admission_judge_port(ethernet_read16(segment + TCP_SOURCE_PORT)) == ADMISSION_GRANTED;
}

/* This must not wait: QEMU does not read while it waits for us to read. If the reset cannot be sent
 * now, the SYN comes again. A Unix socket takes so few bytes whole or not at all. */
static void refuse(struct side *side, const uint8_t *frame, size_t bytes)
{
    uint8_t answer[LENGTH_BYTES + ETHERNET_FRAME_BYTES_MIN] = {0, 0, 0, ETHERNET_FRAME_BYTES_MIN};
    uint16_t port = tcp_reset_port_asked(frame, bytes);
    if (port == 0 || pthread_mutex_trylock(&side->writing) != 0) {
        return;
    }
    tcp_reset_make(frame, answer + LENGTH_BYTES);
    (void)send(side->descriptor, answer, sizeof answer, MSG_DONTWAIT | MSG_NOSIGNAL);
    (void)pthread_mutex_unlock(&side->writing);
    if (side->logged_ms == 0 || clock_ms() >= side->logged_ms + COMMAND_REFUSAL_LOG_MS) {
        side->logged_ms = clock_ms();
        (void)fprintf(stderr, "guard: a connection to the terminal at port %u was refused\n", port);
    }
}

/* Pass on the whole frames among the `*filled` bytes of the buffer, and keep the rest.
 * False: the framing is broken, or the other side has gone. */
static bool pass_frames(struct side *side, size_t *filled)
{
    size_t at = 0, kept = 0;
    while (*filled - at >= LENGTH_BYTES) {
        size_t bytes = ethernet_read32(side->buffer + at);
        if (bytes > COMMAND_STREAM_FRAME_BYTES_MAX) {
            return false;
        }
        if (*filled - at < LENGTH_BYTES + bytes) {
            break;
        }
        const uint8_t *frame = side->buffer + at + LENGTH_BYTES;
        if (side->passes(frame, bytes)) {
            memmove(side->buffer + kept, side->buffer + at, LENGTH_BYTES + bytes);
            kept += LENGTH_BYTES + bytes;
        } else {
            refuse(side, frame, bytes);
        }
        at += LENGTH_BYTES + bytes;
    }
    (void)pthread_mutex_lock(&side->other->writing);
    int error = file_write_all(side->other->descriptor, side->buffer, kept);
    (void)pthread_mutex_unlock(&side->other->writing);
    *filled -= at;
    memmove(side->buffer, side->buffer + at, *filled);
    return error == 0;
}

static void *relay(void *context)
{
    struct side *side = context;
    size_t filled = 0;
    for (bool open = true; open;) {
        ssize_t got = read(side->descriptor, side->buffer + filled, sizeof side->buffer - filled);
        filled += got > 0 ? (size_t)got : 0;
        open = got > 0 ? pass_frames(side, &filled) : got < 0 && errno == EINTR;
    }
    (void)shutdown(side->descriptor, SHUT_RDWR); /* ends the other direction too */
    (void)shutdown(side->other->descriptor, SHUT_RDWR);
    return NULL;
}

/* Until one of the two ends. The background process connects again by itself. */
static void serve(int background, int card)
{
    static struct side inner, outer;
    inner.descriptor = card;
    inner.other = &outer;
    inner.passes = lets_out;
    outer.descriptor = background;
    outer.other = &inner;
    outer.passes = lets_in;
    (void)pthread_mutex_init(&inner.writing, NULL);
    (void)pthread_mutex_init(&outer.writing, NULL);
    pthread_t thread;
    if (fcntl(card, F_SETFL, 0) == 0 && thread_begin(&thread, relay, &inner)) {
        (void)relay(&outer);
        (void)pthread_join(thread, NULL);
    }
}

static enum outcome run_guard(const struct arguments *arguments)
{
    static struct cluster cluster;
    char path[NODE_PATH_BYTES];
    unsigned node;
    TRY(cluster_enter(&cluster, arguments_word(arguments, 0)));
    TRY(cluster_parse_node(&cluster, arguments_word(arguments, 1), &node));
    umask(0077);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGHUP, SIG_IGN);
    pid_t qemu, now;
    if (!qemu_running(node, &qemu)) {
        return outcome_fail(OUTCOME_FAILED, "guard: node %u does not run", node);
    }
    int listener = unix_listen(node_path(path, node, "net.sock"));
    if (listener < 0) {
        return outcome_fail(OUTCOME_FAILED, "guard: cannot listen on %s/%s: %s", cluster.shown,
                            path, strerror(-listener));
    }
    while (qemu_running(node, &now) && now == qemu) {
        if (!descriptor_wait(listener, POLLIN, clock_ms() + COMMAND_RECONNECT_MS)) {
            continue;
        }
        int background = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        int card = background < 0 ? -1 : unix_connect(node_path(path, node, GUARD_CARD_FILE));
        if (card >= 0) {
            serve(background, card);
            close(card);
        }
        if (background >= 0) {
            close(background);
        }
    }
    remove_files(node); /* the command of release 0.2.0 does not know them */
    return OUTCOME_OK;
}

const struct command cmd_guard = {.name = "guard", .form = "DIR NODE", .alone = run_guard};
