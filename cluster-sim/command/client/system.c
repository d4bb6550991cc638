#include "cluster-sim/command/client/system.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/rootfs/bring.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/state/files.h"

enum {
    PIECE_BYTES = 65536,
    SENTENCE_BYTES = 512,
    TOLD_MS = 5000, /* between two lines of progress */
};

static enum outcome fail_read(int error)
{
    return outcome_fail(OUTCOME_FAILED, "the files for the world cannot be read: %s",
                        strerror(error));
}

static enum outcome fail_system(const struct cluster *cluster, int error)
{
    return outcome_fail(
        OUTCOME_FAILED,
        "the world has no system yet, and %s/%s, which has its files, cannot be read: "
        "%s; put a tar of a root file system there, then: %s start %s",
        cluster->shown, SYSTEM_FILE, strerror(error), command_name(), cluster->shown);
}

/* The end of an answer: a line that begins with `x`, or `r BYTES` and a sentence why not. */
static enum outcome read_end(struct remote *remote, char line[REMOTE_LINE_BYTES_MAX],
                             char sentence[SENTENCE_BYTES])
{
    uint64_t bytes;
    sentence[0] = 0;
    enum outcome outcome = remote_read_line(remote, line);
    if (outcome != OUTCOME_OK || strncmp(line, "x ", 2) == 0) {
        return outcome;
    }
    if (strcmp(line, "r 0") == 0) { /* so the first code of such worlds refuses newer one */
        text_copy(sentence, SENTENCE_BYTES, "its state has another form");
        return OUTCOME_OK;
    }
    if (strncmp(line, "r ", 2) != 0 || !parse_number(line + 2, 1, SENTENCE_BYTES - 1, &bytes)) {
        return outcome_fail(OUTCOME_FAILED, "the world sent an invalid answer");
    }
    outcome = remote_read(remote, sentence, (size_t)bytes);
    sentence[bytes] = 0;
    return outcome;
}

static enum outcome take_end(struct remote *remote)
{
    char line[REMOTE_LINE_BYTES_MAX], sentence[SENTENCE_BYTES];
    enum outcome outcome = read_end(remote, line, sentence);
    return outcome == OUTCOME_OK && sentence[0] != 0
               ? outcome_fail(OUTCOME_FAILED, "the world does not take the system's files: %s",
                              sentence)
               : outcome;
}

static enum outcome send_file(struct remote *remote, int file, uint64_t bytes)
{
    static char piece[PIECE_BYTES];
    uint64_t sent = 0, told_ms = clock_ms();
    ssize_t got = 1;
    while (sent < bytes && got > 0 && !remote_has_heard(remote)) {
        got = read(file, piece, sizeof piece);
        enum outcome outcome = got > 0 ? remote_send(remote, piece, (size_t)got) : OUTCOME_OK;
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
        sent += got > 0 ? (uint64_t)got : 0;
        if (clock_ms() >= told_ms + TOLD_MS) {
            told_ms = clock_ms();
            progress("  %llu of %llu MiB", (unsigned long long)sent >> 20,
                     (unsigned long long)bytes >> 20);
        }
    }
    return got > 0 ? take_end(remote) : fail_read(got < 0 ? errno : EIO);
}

/* `own`: has the settings of a folder without any. */
static enum outcome send_system(const struct cluster *cluster, const char *path,
                                const struct create_options *own)
{
    static struct remote remote;
    char line[REMOTE_LINE_BYTES_MAX], first[64];
    struct stat facts = {.st_size = 0};
    int file = open(path, O_RDONLY | O_CLOEXEC), error = file < 0 ? errno : 0;
    if (error == 0 && fstat(file, &facts) != 0) {
        error = errno;
    }
    char *kept = NULL;
    size_t settings_bytes = own->settings_bytes;
    if (error == 0 && access(SETTINGS_FILE, F_OK) == 0) { /* older and restored folders have none */
        error = file_load(SETTINGS_FILE, BRING_SETTINGS_BYTES_MAX, &kept, &settings_bytes);
    }
    const char *settings = kept != NULL ? kept : own->settings;
    (void)snprintf(first, sizeof first, "system %llu\n",
                   (unsigned long long)facts.st_size + settings_bytes);
    enum outcome outcome = remote_greet(&remote, cluster, "start", first, "p 1", "p ", line);
    if (outcome == OUTCOME_OK) {
        outcome = remote_read_line(&remote, line); /* `h 1`: it has one */
    }
    if (outcome == OUTCOME_OK && strcmp(line, "h 1") != 0) {
        if (error != 0 || facts.st_size == 0) {
            outcome = fail_system(cluster, error == 0 ? EINVAL : error);
        } else {
            progress("bringing the system's files into the world: %llu MiB",
                     (unsigned long long)facts.st_size >> 20);
            outcome = remote_send(&remote, settings, settings_bytes);
            outcome =
                outcome == OUTCOME_OK ? send_file(&remote, file, (uint64_t)facts.st_size) : outcome;
        }
    }
    free(kept);
    if (remote.descriptor >= 0) {
        remote_close(&remote);
    }
    if (file >= 0) {
        close(file);
    }
    return outcome;
}

enum outcome system_bring(const struct cluster *cluster)
{
    struct create_options own = {.directory = cluster->directory, .system = SYSTEM_FILE};
    bool is_own = cluster->python_first && access(SYSTEM_FILE, F_OK) != 0;
    enum outcome outcome = is_own ? bring_small_system(&own) : OUTCOME_OK;
    return outcome == OUTCOME_OK ? send_system(cluster, own.system, &own) : outcome;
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
        outcome = send_file(&remote, tar, (uint64_t)facts.st_size);
    }
    if (remote.descriptor >= 0) {
        remote_close(&remote);
    }
    return outcome;
}

enum outcome system_ask(const struct cluster *cluster, const char *what, struct system_look *look)
{
    static struct remote remote;
    char line[REMOTE_LINE_BYTES_MAX];
    *look = (struct system_look){.state = SYSTEM_UNKNOWN};
    enum outcome outcome = remote_greet(&remote, cluster, what, "system 0\n", "p 1", "p ", line);
    while (outcome == OUTCOME_OK && remote_goes_on(&remote)) {
        outcome = remote_read_line(&remote, line);
        if (outcome == OUTCOME_OK) {
            system_look_take_line(look, line);
        }
    }
    if (remote.descriptor >= 0) {
        remote_close(&remote);
    }
    return outcome;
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
    if (remote.descriptor >= 0) {
        remote_close(&remote);
    }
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

static enum outcome add_python(const struct cluster *cluster, const struct system_look *look)
{
    char path[PATH_MAX];
    if (look->python != PYTHON_MISSING || look->state != SYSTEM_THERE) {
        return OUTCOME_OK;
    }
    if (look->free_bytes >> 20 < BRING_PYTHON_FREE_MIB) {
        progress(
            "the world gets no Python prompt: that needs %d MiB, and %llu are free; `%s resize "
            "%s --world-memory %u` makes room, then `upgrade` brings it",
            BRING_PYTHON_FREE_MIB, (unsigned long long)(look->free_bytes >> 20), command_name(),
            cluster->shown, cluster->world_memory_mib + BRING_PYTHON_WORLD_MIB);
        return OUTCOME_OK;
    }
    enum outcome outcome = own_file_find(OWN_FILE_PYTHON, path);
    int tar = outcome == OUTCOME_OK ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (tar < 0) {
        return outcome == OUTCOME_OK ? fail_read(errno) : outcome;
    }
    progress("bringing Python into the world");
    outcome = system_add(cluster, "upgrade", tar);
    close(tar);
    return outcome;
}

/* Send a request to the world's service `renew`; the answer is as read_end returns it. */
static enum outcome ask_renew(const struct cluster *cluster, const char *request,
                              char line[REMOTE_LINE_BYTES_MAX], char sentence[SENTENCE_BYTES])
{
    static struct remote remote;
    enum outcome outcome = remote_greet(&remote, cluster, "upgrade", request, "p 1", "p ", line);
    if (outcome == OUTCOME_OK) {
        outcome = read_end(&remote, line, sentence);
    }
    if (remote.descriptor >= 0) {
        remote_close(&remote);
    }
    return outcome;
}

/* The world records the warning only after it was written, so an interrupted command repeats it. */
static enum outcome warn_of_secrets(const struct cluster *cluster)
{
    char line[REMOTE_LINE_BYTES_MAX], sentence[SENTENCE_BYTES];
    printf("warning: before this upgrade, /dev/urandom and /dev/random returned no random bytes in "
           "this world.\nReplace all keys, passwords and other secrets that were generated from "
           "them: they are predictable.\nSecrets from getrandom(2) are not affected. The manual "
           "lists both kinds: docs/security.md\n"
           "A service that was started as root by mistake stays root until it restarts; to list "
           "them: %s shell %s -- systemctl status\n",
           command_name(), cluster->shown);
    if (fflush(stdout) != 0 || ferror(stdout)) {
        return outcome_fail(OUTCOME_FAILED,
                            "a security warning cannot be written to standard output; to read it: "
                            "%s upgrade %s",
                            command_name(), cluster->shown);
    }
    return ask_renew(cluster, "renew warned\n", line, sentence);
}

enum outcome system_renew(const struct cluster *cluster)
{
    char line[REMOTE_LINE_BYTES_MAX], sentence[SENTENCE_BYTES];
    struct system_look look;
    enum outcome outcome = ask_renew(cluster, "renew\n", line, sentence);
    if (outcome == OUTCOME_OK && sentence[0] != 0) {
        printf("the world keeps its own code, not this release's: %s\n", sentence);
    } else if (outcome == OUTCOME_OK && strcmp(line, "x 0") == 0) {
        printf("the world runs this release's code, too; its programs went on\n");
    }
    outcome = outcome == OUTCOME_OK ? system_ask(cluster, "upgrade", &look) : outcome;
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    system_look_warn(cluster, &look);
    if (look.random == RANDOM_WAS_BROKEN) {
        outcome = warn_of_secrets(cluster);
    }
    return outcome == OUTCOME_OK ? add_python(cluster, &look) : outcome;
}
