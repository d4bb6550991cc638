#include "cluster-sim/command/client/remote.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/names.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/terminal.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "include/disk/boot_config.h"

enum { LOOK_IDLE_MS = 5000 };

static enum outcome fail_ended(struct remote *remote, int error)
{
    remote->over = true;
    return outcome_fail(OUTCOME_FAILED,
                        "%s failed: the connection to the world ended%s%s; the operation in "
                        "progress did not complete; look at: %s status %s",
                        remote->what, error == 0 ? "" : ": ", error == 0 ? "" : strerror(error),
                        command_name(), remote->cluster->shown);
}

static enum outcome fail_garbled(struct remote *remote)
{
    remote->over = true;
    return outcome_fail(OUTCOME_FAILED, "%s failed: the world sent an invalid answer",
                        remote->what);
}

/* Take in what has come, if there is room for it. */
static enum outcome fill(struct remote *remote)
{
    memmove(remote->bytes, remote->bytes + remote->taken, remote->filled - remote->taken);
    remote->filled -= remote->taken;
    remote->taken = 0;
    ssize_t got = read(remote->descriptor, remote->bytes + remote->filled,
                       sizeof remote->bytes - remote->filled);
    if (got > 0) {
        remote->filled += (size_t)got;
    } else if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
        return fail_ended(remote, got == 0 ? 0 : errno);
    }
    return OUTCOME_OK;
}

/* Wait until something has come, or, if `sending`, until the connection takes something. A world
 * that has stopped says nothing any more. */
static enum outcome await(struct remote *remote, bool sending)
{
    static struct cluster_status status;
    bool room = remote->filled - remote->taken < sizeof remote->bytes;
    for (;;) {
        struct pollfd wanted = {.fd = remote->descriptor,
                                .events = (short)((sending ? POLLOUT : 0) | (room ? POLLIN : 0))};
        int ready = poll(&wanted, 1, LOOK_IDLE_MS);
        if (ready > 0) {
            return (wanted.revents & ~POLLOUT) != 0 ? fill(remote) : OUTCOME_OK;
        }
        if (interrupt_waits()) { /* `create` blocks signals, to clean up first */
            remote->over = true;
            return outcome_fail(OUTCOME_FAILED, "interrupted");
        }
        if (ready == 0) {
            status_collect(remote->cluster, &status);
            if (status_stays_stopped(&status)) {
                remote->over = true;
                return status_require_world(remote->cluster, &status, remote->what);
            }
        }
    }
}

static enum outcome send_bytes(struct remote *remote, const char *at, size_t bytes,
                               bool until_heard)
{
    while (bytes > 0 && !(until_heard && remote_has_heard(remote))) {
        ssize_t put = write(remote->descriptor, at, bytes);
        if (put > 0) {
            at += put;
            bytes -= (size_t)put;
            continue;
        }
        if (errno != EAGAIN && errno != EINTR) {
            const int error = errno;
            return until_heard && remote_has_heard(remote) ? OUTCOME_OK : fail_ended(remote, error);
        }
        enum outcome outcome = await(remote, true);
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
    }
    return OUTCOME_OK;
}

enum outcome remote_send(struct remote *remote, const void *data, size_t bytes)
{
    return send_bytes(remote, data, bytes, false);
}

enum outcome remote_send_until_heard(struct remote *remote, const void *data, size_t bytes)
{
    return send_bytes(remote, data, bytes, true);
}

enum outcome remote_read(struct remote *remote, void *data, size_t bytes)
{
    char *to = data;
    while (bytes > 0) {
        size_t there = remote->filled - remote->taken, part = there < bytes ? there : bytes;
        memcpy(to, remote->bytes + remote->taken, part);
        remote->taken += part;
        to += part;
        bytes -= part;
        enum outcome outcome = bytes > 0 ? await(remote, false) : OUTCOME_OK;
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
    }
    return OUTCOME_OK;
}

enum outcome remote_read_line(struct remote *remote, char line[REMOTE_LINE_BYTES_MAX])
{
    for (size_t bytes = 0; bytes < REMOTE_LINE_BYTES_MAX; bytes++) {
        enum outcome outcome = remote_read(remote, line + bytes, 1);
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
        if (line[bytes] == '\n') {
            line[bytes] = 0;
            return OUTCOME_OK;
        }
    }
    return fail_garbled(remote);
}

/* The first line of the answer, behind what a session said where the request came late. */
static enum outcome read_first_line(struct remote *remote, const char *greeting,
                                    const char *refusal, char line[REMOTE_LINE_BYTES_MAX])
{
    bool strange = false;
    char byte = 0, previous;
    for (size_t bytes = 0;;) {
        previous = byte;
        enum outcome outcome = remote_read(remote, &byte, 1);
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
        if (byte != '\n') {
            if (bytes < REMOTE_LINE_BYTES_MAX - 1) {
                line[bytes++] = byte;
            }
            continue;
        }
        line[bytes] = 0;
        if (previous == COMMAND_LATE_MARK) {
            strange = false;
        } else if (!strange &&
                   (strcmp(line, greeting) == 0 || strncmp(line, refusal, strlen(refusal)) == 0)) {
            return OUTCOME_OK;
        } else {
            strange = true;
        }
        bytes = 0;
    }
}

bool remote_continues(struct remote *remote)
{
    char byte;
    return remote->filled > remote->taken ||
           (descriptor_wait(remote->descriptor, POLLIN, clock_ms() + COMMAND_SSH_ANSWER_MS) &&
            recv(remote->descriptor, &byte, 1, MSG_PEEK) == 1);
}

bool remote_has_heard(struct remote *remote)
{
    struct pollfd heard = {.fd = remote->descriptor, .events = POLLIN};
    return remote->filled > remote->taken || poll(&heard, 1, 0) > 0;
}

enum outcome remote_greet(struct remote *remote, const struct cluster *cluster, const char *what,
                          const char *first, const char *greeting, const char *refusal,
                          char line[REMOTE_LINE_BYTES_MAX])
{
    *remote = (struct remote){.cluster = cluster, .what = what, .descriptor = -1};
    TRY(terminal_connect(cluster, what, 0, &remote->descriptor));
    TRY(remote_send(remote, first, strlen(first)));
    return read_first_line(remote, greeting, refusal, line);
}

/* Of a world of Linux programs: `head` is `r BYTES`, and a sentence follows. */
static enum outcome fail_refused(struct remote *remote, const char *head)
{
    char sentence[REMOTE_LINE_BYTES_MAX] = "";
    uint64_t bytes;
    if (!parse_number(head + 2, 0, sizeof sentence - 1, &bytes)) {
        return fail_garbled(remote);
    }
    TRY(remote_read(remote, sentence, (size_t)bytes));
    return outcome_fail(OUTCOME_FAILED, "%s failed: the world reported: %s", remote->what,
                        sentence);
}

enum outcome remote_open(struct remote *remote, const struct cluster *cluster, const char *what)
{
    char line[REMOTE_LINE_BYTES_MAX];
    enum outcome outcome = remote_greet(remote, cluster, what, "exec /files 1\n", "files 1",
                                        remote_is_system(cluster) ? "r " : "o ", line);
    if (remote->descriptor < 0) {
        return outcome;
    }
    if (outcome == OUTCOME_OK && line[0] == 'r') {
        outcome = fail_refused(remote, line);
    } else if (outcome == OUTCOME_OK && strcmp(line, "files 1") != 0) {
        /* An exec's answer: `o` and a length, then why it was refused. */
        bool refused = line[0] == 'o' && remote_read_line(remote, line) == OUTCOME_OK &&
                       strstr(line, "session's name") == NULL;
        outcome =
            refused ? outcome_fail(OUTCOME_FAILED, "%s failed: the world reported: %s", what, line)
                    : outcome_fail(OUTCOME_FAILED,
                                   "%s failed: this world has the MicroPython of an older release, "
                                   "which takes no files; `%s exec` works; " MICROPYTHON_ADVICE,
                                   what, command_name());
    }
    if (outcome != OUTCOME_OK) {
        remote_close(remote);
    }
    return outcome;
}

void remote_close(struct remote *remote)
{
    if (remote->descriptor >= 0) {
        close(remote->descriptor);
    }
    remote->descriptor = -1;
}

bool remote_is_system(const struct cluster *cluster)
{
    return cluster->world_program == BOOT_WORLD_LINUX;
}

const char *remote_top(const struct cluster *cluster)
{
    return remote_is_system(cluster) ? "/" : "root/";
}

static bool copy_name(const char *name, char *to, size_t bytes_max)
{
    return (size_t)snprintf(to, bytes_max, "%s", name) < bytes_max;
}

bool remote_name_there(const struct cluster *cluster, const char *name, char *to, size_t bytes_max)
{
    return (remote_is_system(cluster) ? copy_name : name_to_world)(name, to, bytes_max);
}

bool remote_name_here(const struct cluster *cluster, const char *name, char *to, size_t bytes_max)
{
    return (remote_is_system(cluster) ? copy_name : name_from_world)(name, to, bytes_max);
}

static enum outcome send_request(struct remote *remote, const char *line, const char *path)
{
    TRY(remote_send(remote, line, strlen(line)));
    return remote_send(remote, path, strlen(path));
}

enum outcome remote_ask(struct remote *remote, const char *verb, const char *path)
{
    char line[REMOTE_LINE_BYTES_MAX];
    (void)snprintf(line, sizeof line, "%s %zu\n", verb, strlen(path));
    return send_request(remote, line, path);
}

enum outcome remote_put(struct remote *remote, const char *path, uint64_t bytes, unsigned rights)
{
    char line[REMOTE_LINE_BYTES_MAX], more[16] = "";
    if (remote_is_system(remote->cluster)) {
        (void)snprintf(more, sizeof more, " %u", rights & 0777);
    }
    (void)snprintf(line, sizeof line, "put %zu %" PRIu64 "%s\n", strlen(path), bytes, more);
    return send_request(remote, line, path);
}

static enum status status_named(const char *name)
{
    static const struct {
        const char *name;
        enum status status;
    } names[] = {
#define NAMED(code, sentence) {#code, STATUS_##code},
        STATUS_LIST(NAMED)
#undef NAMED
    };
    for (unsigned at = 0; at < sizeof names / sizeof names[0]; at++) {
        if (strcmp(name, names[at].name) == 0) {
            return names[at].status;
        }
    }
    return STATUS_REFUSED;
}

/* `is KIND BYTES NAME_BYTES`, and the rights of a system's file */
static bool parse_item(char *line, struct remote_item *item)
{
    char *rest = line;
    const char *is = strsep(&rest, " "), *kind = strsep(&rest, " "), *bytes = strsep(&rest, " ");
    const char *name = strsep(&rest, " ");
    uint64_t name_bytes, rights = 0666;
    if (strcmp(is, "is") != 0 || name == NULL ||
        (rest != NULL && !parse_number(rest, 0, 0777, &rights)) ||
        !parse_number(bytes, 0, INT64_MAX, &item->bytes) ||
        !parse_number(name, 0, REMOTE_NAME_BYTES_MAX, &name_bytes)) {
        return false;
    }
    item->rights = (unsigned)rights;
    item->kind = kind[0];
    item->name_bytes = (size_t)name_bytes;
    return true;
}

enum outcome remote_take(struct remote *remote, struct remote_item *item, bool *over,
                         enum status *status)
{
    char line[REMOTE_LINE_BYTES_MAX];
    TRY(remote_read_line(remote, line));
    *over = strcmp(line, "ok") == 0 || strncmp(line, "no ", 3) == 0;
    if (*over) {
        *status = line[0] == 'o' ? STATUS_OK : status_named(line + 3);
        return OUTCOME_OK;
    }
    if (!parse_item(line, item)) {
        return fail_garbled(remote);
    }
    item->name[item->name_bytes] = 0;
    return remote_read(remote, item->name, item->name_bytes);
}

enum outcome remote_finish(struct remote *remote, enum status *status)
{
    static struct remote_item item;
    bool over = false;
    enum outcome outcome = OUTCOME_OK;
    while (outcome == OUTCOME_OK && !over) {
        outcome = remote_take(remote, &item, &over, status);
    }
    return outcome;
}
