#include "cluster-sim/command/backup/far/rclone.h"

#include <jansson.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cluster-sim/command/backup/repository/repository.h"
#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"

enum {
    START_MS = 10000,
    JOB_MS = 30000,           /* beyond rclone's own timeouts */
    SLOWEST_BYTES_PER_MS = 2, /* of a link that still counts as working */
    LISTING_BYTES = 8 << 20,  /* assumed for the deadline of all but the top */
    NOT_FOUND = 404,
};

static struct {
    const char *remote, *local;
    pid_t server;
    char address[24], password[33];
} rclone;

/* The password is in the environment, which other users cannot read. */
static pid_t start(const char *const *words, const char *variable, int output)
{
    const pid_t child = child_fork(&(struct child_setup){
        .has_own_session = true, /* Ctrl-C must leave it for the clean-up */
        .death_signal = SIGKILL,
        .unblocks_signals = true,
        .input.path = "/dev/null",
        .output = {output < 0 ? "/dev/null" : NULL, output},
        .errors = {output < 0 ? "/dev/null" : NULL, output},
    });
    if (child == 0) {
        (void)setenv(variable, rclone.password, 1);
        child_exec(words);
    }
    return child;
}

static uint16_t find_free_port(void)
{
    struct sockaddr_in where = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof where;
    const int probe = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool is_found = probe >= 0 && bind(probe, (struct sockaddr *)&where, bytes) == 0 &&
                          getsockname(probe, (struct sockaddr *)&where, &bytes) == 0;
    if (probe >= 0) {
        close(probe);
    }
    return is_found ? ntohs(where.sin_port) : 0;
}

/* The callers know what the far end has, and retry; so rclone is to spend no round trip on that. */
static bool start_server(void)
{
    uint8_t secret[16];
    const uint16_t port = find_free_port();
    rclone_close();
    repository_random(secret, sizeof secret);
    format_hex(secret, sizeof secret, rclone.password);
    (void)snprintf(rclone.address, sizeof rclone.address, "127.0.0.1:%u", port);
    rclone.server =
        start((const char *[]){"rclone", "rcd", "--rc-addr", rclone.address, "--rc-user=eidolon",
                               "--no-traverse", "--no-check-dest", "--low-level-retries=1",
                               "--contimeout=10s", "--timeout=20s", "--s3-no-head",
                               "--s3-no-check-bucket", "--sftp-set-modtime=false",
                               "--sftp-disable-hashcheck", NULL},
              "RCLONE_RC_PASS", -1);
    for (const uint64_t end_ms = clock_ms() + START_MS;
         clock_ms() < end_ms && child_runs(rclone.server, 10);) {
        const int connection = local_connect(port);
        if (connection >= 0) {
            close(connection);
            return true;
        }
    }
    return false;
}

enum outcome rclone_check_remote(const char *remote)
{
    if (remote[0] != '/' && strchr(remote, ':') == NULL) {
        return outcome_fail(OUTCOME_USAGE,
                            "`%s` is no far end; write NAME:PATH with a remote of `rclone config`, "
                            "or an absolute path",
                            remote);
    }
    return OUTCOME_OK;
}

enum outcome rclone_open(const char *remote, const char *local)
{
    rclone.remote = remote;
    rclone.local = local;
    return start_server() ? OUTCOME_OK
                          : outcome_fail(OUTCOME_FAILED,
                                         "`rclone rcd` does not start; install rclone 1.60 or "
                                         "later, and check it with: rclone lsf %s",
                                         remote);
}

void rclone_close(void)
{
    child_kill(rclone.server);
    rclone.server = 0;
}

/* --- Jobs. One that cannot be started fails when it is polled. --- */

static void begin(struct rclone_job *job, const char *request, json_t *parameters, uint64_t bytes)
{
    g_autofree char *text = json_dumps(parameters, JSON_COMPACT);
    json_decref(parameters);
    job->output = memfd_create("rclone", MFD_CLOEXEC);
    job->deadline_ms = clock_ms() + JOB_MS + bytes / SLOWEST_BYTES_PER_MS;
    job->child = -1;
    if (text != NULL && job->output >= 0 && (child_runs(rclone.server, 0) || start_server())) {
        g_autofree char *url = g_strconcat("--url=http://", rclone.address, NULL);
        job->child = start((const char *[]){"rclone", "rc", url, "--user=eidolon", "--timeout=0",
                                            "--json", text, request, NULL},
                           "RCLONE_PASS", job->output);
    }
}

void rclone_list(struct rclone_job *job, const char *directory)
{
    const bool is_deep = directory[0] != 0;
    job->names = -1;
    begin(job, "operations/list",
          json_pack("{ss ss s{sb sb sb sb}}", "fs", rclone.remote, "remote", directory, "opt",
                    "recurse", is_deep, "filesOnly", true, "noModTime", true, "noMimeType", true),
          is_deep ? LISTING_BYTES : 0);
}

void rclone_move(struct rclone_job *job, enum rclone_verb verb, const GPtrArray *names,
                 uint64_t bytes)
{
    job->names = memfd_create("names", MFD_CLOEXEC);
    bool is_written = true;
    for (unsigned at = 0; at < names->len; at++) {
        is_written &= dprintf(job->names, "%s\n", (const char *)names->pdata[at]) > 0;
    }
    g_autofree char *list = g_strdup_printf("/proc/%d/fd/%d", getpid(), job->names);
    static const int transfers[] = {
        [RCLONE_SEND] = 3, [RCLONE_TRICKLE] = 1, [RCLONE_FETCH] = 8, [RCLONE_DELETE] = 8};
    const bool sends = verb == RCLONE_SEND || verb == RCLONE_TRICKLE;
    begin(job, verb == RCLONE_DELETE ? "operations/delete" : "sync/copy",
          is_written ? json_pack("{ss ss ss s{s[s]} s{si}}", "fs", rclone.remote, "srcFs",
                                 sends ? rclone.local : rclone.remote, "dstFs",
                                 sends ? rclone.remote : rclone.local, "_filter", "FilesFromRaw",
                                 list, "_config", "Transfers", transfers[verb])
                     : NULL,
          bytes);
}

void rclone_cancel(struct rclone_job *job)
{
    if (job->child != 0) {
        child_kill(job->child);
        close(job->output);
        close(job->names);
        job->child = 0;
    }
}

static bool take_answer(struct rclone_job *job, GHashTable *files)
{
    const bool is_ok = child_wait(job->child) == 0 && child_runs(rclone.server, 0);
    job->child = -1;
    g_autofree char *path = g_strdup_printf("/proc/self/fd/%d", job->output);
    g_autofree char *text = NULL;
    /* An error follows a line's prefix. */
    const char *object = g_file_get_contents(path, &text, NULL, NULL) ? strchr(text, '{') : NULL;
    json_t *answer = object != NULL ? json_loads(object, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    const json_t *list = json_object_get(answer, "list");
    const char *error = json_string_value(json_object_get(answer, "error"));
    for (size_t at = 0; files != NULL && at < json_array_size(list); at++) {
        const char *name;
        json_int_t bytes;
        if (json_unpack(json_array_get(list, at), "{ss sI}", "Path", &name, "Size", &bytes) == 0 &&
            bytes > 0) {
            g_hash_table_insert(files, g_strdup(name), GSIZE_TO_POINTER(bytes));
        }
    }
    const bool is_absent = json_integer_value(json_object_get(answer, "status")) == NOT_FOUND;
    text_copy(job->error, sizeof job->error, error != NULL ? error : "rclone gives no answer");
    for (char *letter = job->error; *letter != 0; letter++) {
        *letter = g_ascii_isprint(*letter) ? *letter : ' '; /* the far end wrote some of it */
    }
    const bool is_whole = answer != NULL;
    json_decref(answer);
    return (is_ok && is_whole) || (files != NULL && is_absent);
}

enum rclone_state rclone_poll(struct rclone_job *job, GHashTable *files)
{
    bool is_done = false;
    if (job->child == 0) {
        return RCLONE_IDLE;
    }
    if (!child_runs(job->child, 0)) {
        is_done = take_answer(job, files);
    } else if (clock_ms() < job->deadline_ms) {
        return RCLONE_RUNS;
    } else {
        text_copy(job->error, sizeof job->error, "it does not answer");
        rclone_close(); /* so that nothing of this job arrives later */
    }
    rclone_cancel(job);
    return is_done ? RCLONE_DONE : RCLONE_FAILED;
}

bool rclone_wait(struct rclone_job *job, GHashTable *files)
{
    enum rclone_state state;
    while ((state = rclone_poll(job, files)) == RCLONE_RUNS) {
        sleep_ms(10);
    }
    return state == RCLONE_DONE;
}
