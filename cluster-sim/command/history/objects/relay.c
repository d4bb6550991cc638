#include "cluster-sim/command/history/objects/relay.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/capture.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/tar_write.h"
#include "cluster-sim/command/state/files.h"
#include "include/check.h"
#include "include/disk/boot_config.h"
#include "include/world/object_links.h"

enum {
    OUTPUT_BYTES_MAX = 2 << 20,
    ERROR_CHARACTERS_MAX = 1024,
    REVOCATIONS_MAX = 1000,
    REVOCATION_BYTES = RELAY_ID_DIGITS + 1,
    EXIT_NO_PROGRAM = 127,
    RPC_GONE = -32002,
};

static char revocations[REVOCATIONS_MAX * REVOCATION_BYTES + 1];

enum outcome relay_install(const struct cluster *cluster, const char *what)
{
    char path[PATH_MAX];
    TRY(own_file_find(OWN_FILE_RELAY, path));
    struct tar_writer tar = tar_begin(tmpfile());
    tar_add_program(&tar, path, &RELAY_PROGRAM[1]);
    return tar_send(&tar, cluster, what, path);
}

/* Not as an argument, where every user of the world could read a token. */
static void set_input(const char *method, json_t *params)
{
    json_t *request =
        json_pack("{ss si ss so}", "jsonrpc", "2.0", "id", 1, "method", method, "params", params);
    const int file = memfd_create("request", MFD_CLOEXEC);
    const bool is_set = file >= 0 && json_dumpfd(request, file, 0) == 0 &&
                        lseek(file, 0, SEEK_SET) == 0 && dup2(file, STDIN_FILENO) == STDIN_FILENO;
    CHECK(is_set);
    close(file);
    json_decref(request);
}

enum outcome relay_ask(const struct cluster *cluster, const char *what, const char *method,
                       json_t *params, json_t **result)
{
    static json_t *reply;
    char *words[] = {(char *)RELAY_PROGRAM, (char *)"control"}, line[4 * ERROR_CHARACTERS_MAX + 1];
    *result = NULL;
    if (params == NULL) {
        return outcome_fail(OUTCOME_USAGE, "the arguments of `%s` must be UTF-8", what);
    }
    set_input(method, params);
    if (cluster->world_program != BOOT_WORLD_LINUX) {
        return OUTCOME_OK;
    }
    const struct shell_program program = {.cluster = cluster,
                                          .what = what,
                                          .words = words,
                                          .count = 2,
                                          .output = open_capture(OUTPUT_BYTES_MAX),
                                          .errors = open_capture(OUTPUT_BYTES_MAX)};
    const int code = shell_run(&program);
    json_decref(reply);
    g_autofree char *output = close_capture(program.output);
    g_autofree char *errors = close_capture(program.errors);
    reply = json_loads(output, 0, NULL);
    *result = json_object_get(reply, "result");
    if (code == EXIT_NO_PROGRAM || (code == 0 && *result != NULL)) {
        return OUTCOME_OK;
    }
    if (*errors != 0) {
        plain_print(stderr, "", errors, strlen(errors));
    }
    if (code == SHELL_FAILED) {
        return OUTCOME_FAILED;
    }
    const json_t *error = json_object_get(reply, "error");
    const char *text = member_text_or(error, "message", "the relay in the world failed; try again");
    (void)plain_line(line, ERROR_CHARACTERS_MAX, text, strlen(text));
    return outcome_fail(
        member_number(error, "code") == RPC_GONE ? OUTCOME_NOT_FOUND : OUTCOME_FAILED, "%s", line);
}

static enum outcome read_revocations(const struct cluster *cluster, size_t *bytes)
{
    *bytes = 0;
    const int error = file_read(REVOKED_GRANTS_FILE, revocations, sizeof revocations, bytes);
    if (error == ENOENT || (error == 0 && *bytes % REVOCATION_BYTES == 0)) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED, "cannot read %s/" REVOKED_GRANTS_FILE ": %s",
                        cluster->shown,
                        error == 0 ? "each line must be a grant's ID" : strerror(error));
}

enum outcome relay_repeat_revocations(const struct cluster *cluster)
{
    size_t bytes;
    json_t *revoked = NULL;
    enum outcome outcome = read_revocations(cluster, &bytes);
    if (outcome == OUTCOME_OK && bytes > 0) {
        json_t *ids = json_array();
        for (size_t at = 0; at < bytes; at += REVOCATION_BYTES) {
            json_array_append_new(ids, json_stringn(revocations + at, RELAY_ID_DIGITS));
        }
        outcome = relay_ask(cluster, "rewind", "revoke", json_pack("{so}", "ids", ids), &revoked);
    }
    if (outcome != OUTCOME_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "revoked grants may be valid again; check: %s object links %s",
                            command_name(), cluster->shown);
    }
    if (json_array_size(revoked) > 0) {
        progress("grants revoked again: %zu", json_array_size(revoked));
    }
    return OUTCOME_OK;
}
