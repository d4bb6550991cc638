#include "cluster-sim/command/client/system.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/remote.h"
#include "include/release.h"

enum {
    PIECE_BYTES = 65536,
    REPORTED_MS = 5000, /* between two lines of progress */
    BOOT_S = 600,       /* more than the world's own deadlines together */
    LOOK_MS = 200,
    SLOW_STOP_MS = 15000, /* then the cause of the delay is printed */
};

static enum outcome fail_read(int error)
{
    return outcome_fail(OUTCOME_FAILED, "the files for the world cannot be read: %s",
                        strerror(error));
}

enum outcome system_read_end(struct remote *remote, char line[REMOTE_LINE_BYTES_MAX],
                             char sentence[SYSTEM_SENTENCE_BYTES])
{
    uint64_t bytes;
    sentence[0] = 0;
    enum outcome outcome = remote_read_line(remote, line);
    if (outcome != OUTCOME_OK || strncmp(line, "x ", 2) == 0) {
        return outcome;
    }
    if (strcmp(line, "r 0") == 0) { /* so the first code of such worlds refuses newer one */
        text_copy(sentence, SYSTEM_SENTENCE_BYTES, "its state has another form");
        return OUTCOME_OK;
    }
    if (strncmp(line, "r ", 2) != 0 ||
        !parse_number(line + 2, 1, SYSTEM_SENTENCE_BYTES - 1, &bytes)) {
        return outcome_fail(OUTCOME_FAILED, "the world sent an invalid answer");
    }
    outcome = remote_read(remote, sentence, (size_t)bytes);
    sentence[bytes] = 0;
    return outcome;
}

static enum outcome take_end(struct remote *remote, uint64_t *members)
{
    char line[REMOTE_LINE_BYTES_MAX], sentence[SYSTEM_SENTENCE_BYTES];
    TRY(system_read_end(remote, line, sentence));
    if (members != NULL && !parse_number(line + 2, 0, INT64_MAX, members)) {
        *members = 0;
    }
    return sentence[0] != 0
               ? outcome_fail(OUTCOME_FAILED, "the world does not take the system's files: %s",
                              sentence)
               : OUTCOME_OK;
}

enum outcome system_send(struct remote *remote, int file, uint64_t bytes, uint64_t *members)
{
    static char piece[PIECE_BYTES];
    uint64_t sent = 0, reported_ms = clock_ms();
    ssize_t got = 1;
    while (sent < bytes && got > 0 && !remote_has_heard(remote)) {
        got = read(file, piece, sizeof piece);
        enum outcome outcome =
            got > 0 ? remote_send_until_heard(remote, piece, (size_t)got) : OUTCOME_OK;
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
        sent += got > 0 ? (uint64_t)got : 0;
        if (clock_ms() >= reported_ms + REPORTED_MS) {
            reported_ms = clock_ms();
            progress("  %llu of %llu MiB", (unsigned long long)sent >> 20,
                     (unsigned long long)bytes >> 20);
        }
    }
    return got > 0 ? take_end(remote, members) : fail_read(got < 0 ? errno : EIO);
}

enum outcome system_add(const struct cluster *cluster, const char *what, int tar)
{
    static struct remote remote;
    char line[REMOTE_LINE_BYTES_MAX], first[64];
    struct stat facts;
    if (fstat(tar, &facts) != 0 || lseek(tar, 0, SEEK_SET) != 0) {
        return fail_read(errno);
    }
    (void)snprintf(first, sizeof first, "files %llu\n", (unsigned long long)facts.st_size);
    enum outcome outcome = remote_greet(&remote, cluster, what, first, "p 1", "p ", line);
    if (outcome == OUTCOME_OK) {
        outcome = system_send(&remote, tar, (uint64_t)facts.st_size, NULL);
    }
    remote_close(&remote);
    return outcome;
}

static enum outcome ask(const struct cluster *cluster, const char *what, const char *request,
                        struct system_look *look)
{
    static struct remote remote;
    char line[REMOTE_LINE_BYTES_MAX];
    *look = (struct system_look){.state = SYSTEM_UNKNOWN};
    enum outcome outcome = remote_greet(&remote, cluster, what, request, "p 1", "p ", line);
    while (outcome == OUTCOME_OK && remote_continues(&remote)) {
        outcome = remote_read_line(&remote, line);
        if (outcome == OUTCOME_OK) {
            system_look_take_line(look, line);
        }
    }
    remote_close(&remote);
    return outcome;
}

enum outcome system_ask(const struct cluster *cluster, const char *what, struct system_look *look)
{
    return ask(cluster, what, "system 0\n", look);
}

enum outcome system_ask_python(const struct cluster *cluster, const char *what,
                               struct system_look *look)
{
    return ask(cluster, what, "system python\n", look);
}

enum outcome system_request(const struct cluster *cluster, const char *what, const char *request,
                            char line[REMOTE_LINE_BYTES_MAX], char sentence[SYSTEM_SENTENCE_BYTES])
{
    static struct remote remote;
    enum outcome outcome = remote_greet(&remote, cluster, what, request, "p 1", "p ", line);
    if (outcome == OUTCOME_OK) {
        outcome = system_read_end(&remote, line, sentence);
    }
    remote_close(&remote);
    return outcome;
}

enum outcome system_ask_age(const struct cluster *cluster, const char *what,
                            struct system_look *look, enum system_age *age)
{
    char line[REMOTE_LINE_BYTES_MAX], refusal[SYSTEM_SENTENCE_BYTES];
    TRY(system_ask(cluster, what, look));
    *age = strverscmp(look->release, RELEASE_TEXT) >= 0            ? SYSTEM_CURRENT
           : strverscmp(look->release, RELEASE_PREVIOUS_TEXT) >= 0 ? SYSTEM_PREVIOUS
                                                                   : SYSTEM_OLDER;
    /* The previous release does not report its number, but was the first to know this request.
     * Code without administrators might take it for input to a prompt. */
    static_assert(RELEASE_PREVIOUS_MAJOR == 0 && RELEASE_PREVIOUS_MINOR == 17, "delete the probe");
    if (look->release[0] == 0 && look->admits_admins) {
        TRY(system_request(cluster, what, "set open-ports\n", line, refusal));
        *age = refusal[0] == 0 ? SYSTEM_PREVIOUS : SYSTEM_OLDER;
    }
    return OUTCOME_OK;
}

enum outcome system_need_code(const struct cluster *cluster, const char *what)
{
    struct system_look look;
    enum system_age age;
    TRY(system_ask_age(cluster, what, &look, &age));
    return age != SYSTEM_OLDER
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "%s failed: the world's code is older than release %s; to update it: "
                              "%s upgrade %s; until then " SYSTEM_OLDER_WORKS,
                              what, RELEASE_PREVIOUS_TEXT, command_name(), cluster->shown);
}

enum outcome system_reboot(const struct cluster *cluster, const char *what, bool at_once)
{
    char line[REMOTE_LINE_BYTES_MAX], refusal[SYSTEM_SENTENCE_BYTES] = "";
    const char *request = at_once ? "set forced-reboot\n" : "set reboot\n";
    TRY(system_request(cluster, what, request, line, refusal));
    return refusal[0] != 0 ? outcome_fail(OUTCOME_FAILED, "the world does not reboot: %s", refusal)
                           : OUTCOME_OK;
}

enum outcome system_await_boot(const struct cluster *cluster, const char *what, unsigned before,
                               struct system_look *look)
{
    const uint64_t began_ms = clock_ms();
    for (bool is_slow = false; clock_ms() < began_ms + BOOT_S * 1000ull; sleep_ms(LOOK_MS)) {
        enum outcome outcome = system_ask(cluster, what, look);
        if (outcome != OUTCOME_OK ||
            (look->boots != before && strcmp(look->boot_state, "up") == 0)) {
            return outcome;
        }
        if (strcmp(look->boot_state, "halted") == 0) {
            return outcome_fail(OUTCOME_FAILED,
                                "the system has halted instead of booting; shells still work, and "
                                "the leader's log says why: %s log %s NODE",
                                command_name(), cluster->shown);
        }
        if (!is_slow && look->boots == before && clock_ms() > began_ms + SLOW_STOP_MS) {
            progress("services are still stopping; to kill them: %s world reboot %s --force",
                     command_name(), cluster->shown);
            is_slow = true;
        }
    }
    return outcome_fail(OUTCOME_TIMED_OUT,
                        "the system has not booted after %d s; look at: %s status %s", BOOT_S,
                        command_name(), cluster->shown);
}

enum outcome system_has_user(const struct cluster *cluster, const char *what, const char *name,
                             bool *has)
{
    static struct remote remote;
    char line[REMOTE_LINE_BYTES_MAX], first[REMOTE_LINE_BYTES_MAX];
    (void)snprintf(first, sizeof first, "user %.128s\n", name);
    enum outcome outcome = remote_greet(&remote, cluster, what, first, "p 1", "p ", line);
    outcome = outcome == OUTCOME_OK ? remote_read_line(&remote, line) : outcome;
    *has = outcome == OUTCOME_OK && strcmp(line, "u 1") == 0;
    remote_close(&remote);
    return outcome;
}

enum outcome system_need_python(const struct cluster *cluster, const char *what)
{
    struct system_look look;
    enum outcome outcome = system_ask(cluster, what, &look);
    if (outcome != OUTCOME_OK || look.python >= PYTHON_THERE) {
        return outcome;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "the world of %s runs Linux programs and has no Python prompt, which `%s` "
                        "needs; `%s upgrade %s` brings one, or use: %s shell %s -- PROGRAM",
                        cluster->shown, what, command_name(), cluster->shown, command_name(),
                        cluster->shown);
}
