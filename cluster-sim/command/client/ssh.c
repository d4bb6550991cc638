/* `eidolon ssh`: connects to the world with the user's ssh client. */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/client/sessions.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/client/terminal.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/state/ssh_settings.h"
#include "include/disk/boot_config.h"

static const struct command_option config_option = {
    "--config",
    .help = "print a configuration for `ssh -F`, scp and sftp, with the host name eidolon"};

#define HOST SSH_SETTINGS_HOST

static const struct cluster *cluster;

/* --- Is there anybody? --- */

/* Where the world's ssh is: at the end of a forward, or at the world's own address, where a cluster
 * on hosts has it. */
struct ssh_endpoint {
    char address[INET_ADDRSTRLEN];
    unsigned port;
};

/* ssh's own words for a world that has no such port help nobody: see who answers first. */
static enum outcome check_world_answers(const struct ssh_endpoint *ssh_endpoint)
{
    char first[4];
    uint8_t address[4];
    (void)inet_pton(AF_INET, ssh_endpoint->address, address);
    int connection = tcp_begin(address, (uint16_t)ssh_endpoint->port);
    uint64_t deadline_ms = clock_ms() + COMMAND_SSH_ANSWER_MS;
    bool came = connection >= 0 && descriptor_wait(connection, POLLOUT, deadline_ms);
    int error = connection < 0 ? -connection : came ? tcp_error(connection) : 0;
    if (error != 0 && error != ECONNRESET) { /* a reset ends what was connected */
        if (connection >= 0) {
            close(connection);
        }
        return outcome_fail(
            OUTCOME_FAILED,
            "ssh failed: cannot connect to port %u of %s: %s; fix it with: %s start %s",
            ssh_endpoint->port, ssh_endpoint->address, strerror(error), command_name(),
            cluster->shown);
    }
    came = came && descriptor_wait(connection, POLLIN, deadline_ms);
    ssize_t got = came ? read(connection, first, sizeof first) : 0;
    close(connection);
    if (!came) {
        return outcome_fail(OUTCOME_TIMED_OUT,
                            "ssh failed: the world has not answered in %d s; look at: %s status %s",
                            COMMAND_SSH_ANSWER_MS / 1000, command_name(), cluster->shown);
    }
    if (got <= 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "this world has no ssh: it has the MicroPython of an older release; "
                            "connect with: %s attach %s; " MICROPYTHON_ADVICE,
                            command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

static enum outcome check_keys(void)
{
    if (access(SSH_OWNER_FILE, R_OK) == 0) {
        return OUTCOME_OK;
    }
    if (errno != ENOENT) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s/" SSH_OWNER_FILE ": %s", cluster->shown,
                            strerror(errno));
    }
    if (cluster->generation != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s has lost its key; for a new one: %s admin recover %s",
                            cluster->shown, command_name(), cluster->shown);
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s has no keys for ssh yet: it gets them when it starts as a whole: %s "
                        "stop %s; %s start %s",
                        cluster->shown, command_name(), cluster->shown, command_name(),
                        cluster->shown);
}

/* In a world of Linux programs ssh itself would take the name for a user's. */
static enum outcome check_session_is_there(const char *session, const struct arguments *arguments)
{
    struct system_look look;
    enum outcome outcome = system_ask(cluster, "ssh", &look);
    bool may_be_user = true;
    if (outcome == OUTCOME_OK && look.python >= PYTHON_THERE) {
        outcome = system_has_user(cluster, "ssh", session, &may_be_user);
    }
    TRY(outcome);
    if (!may_be_user && arguments->rest_count > 0) {
        exec_hint_shell(arguments_word(arguments, 0), arguments->rest[0]);
    }
    if (!may_be_user && arguments_word(arguments, 1) == NULL) {
        return OUTCOME_OK;
    }
    outcome = sessions_find(cluster, "ssh", session);
    if (outcome == OUTCOME_NOT_FOUND && !may_be_user) {
        progress("creating the Python session `%s`; for a Linux command, use: %s shell %s -- "
                 "PROGRAM",
                 session, command_name(), cluster->shown);
        return OUTCOME_OK;
    }
    return outcome != OUTCOME_NOT_FOUND
               ? outcome
               : outcome_fail(outcome,
                              "there is no session `%s`; a shell: %s shell %s; in that session: %s "
                              "shell %s --session %s; for ssh as a user: %s ssh %s --config",
                              session, command_name(), cluster->shown, command_name(),
                              cluster->shown, session, command_name(), cluster->shown);
}

/* --- The command --- */

static enum outcome print_config(const struct ssh_settings *settings)
{
    puts("Host " HOST);
    for (size_t at = 0; at < settings->count; at++) {
        /* That line would turn `ssh -A` off. IdentitiesOnly keeps the agent's keys out of a login. */
        if (strcmp(settings->lines[at], "IdentityAgent none") != 0) {
            printf("    %s\n", settings->lines[at]);
        }
    }
    return OUTCOME_OK;
}

static enum outcome become_ssh(const struct arguments *given, struct ssh_settings *settings)
{
    size_t words = (size_t)given->rest_count, filled = 0;
    const char **arguments = calloc(words + 2 * SSH_SETTINGS_MAX + 6, sizeof *arguments);
    if (arguments == NULL) {
        return outcome_fail(OUTCOME_FAILED, "there is no memory");
    }
    arguments[filled++] = "ssh";
    arguments[filled++] = "-F"; /* no file of the user's is read: it may say anything of any host */
    arguments[filled++] = "none";
    for (size_t at = 0; at < settings->count; at++) {
        arguments[filled++] = "-o";
        arguments[filled++] = settings->lines[at];
    }
    arguments[filled++] = HOST;
    if (words > 0) {
        arguments[filled++] = "--";
        memcpy(arguments + filled, given->rest, words * sizeof *arguments);
    }
    if (chdir(cluster->caller) != 0) {
        progress("cannot go back to %s", cluster->caller);
    }
    (void)signal(SIGPIPE, SIG_DFL);
    (void)execvp(arguments[0], (char *const *)arguments);
    int error = errno;
    free(arguments);
    return error == ENOENT
               ? outcome_fail(OUTCOME_FAILED,
                              "ssh is not installed; it is, after: apt-get install openssh-client; "
                              "without it: %s attach %s",
                              command_name(), cluster->shown)
               : outcome_fail(OUTCOME_FAILED, "cannot run ssh: %s", strerror(error));
}

/* Becomes `ssh`, whose exit status is then the command's; returns when that does not come to be,
 * which is said, or after `--config`. *entered stays as long as the command runs. */
static enum outcome ssh_command(struct cluster *entered, const struct arguments *arguments)
{
    static struct cluster_status status;
    static struct ssh_settings settings;
    struct ssh_endpoint ssh_endpoint = {.port = 0};
    const char *session = arguments_word(arguments, 1);
    bool config = arguments_has(arguments, &config_option);
    cluster = entered;
    if (config && arguments->rest_count > 0) {
        return outcome_fail(OUTCOME_USAGE,
                            "--config and a command exclude each other; usage: %s ssh DIR "
                            "--config, or: %s ssh DIR -- COMMAND...",
                            command_name(), command_name());
    }
    bool has_users = cluster->world_program == BOOT_WORLD_LINUX;
    if (config && session == NULL && has_users) {
        session = "root";
    }
    TRY(terminal_check_session(&session));
    if (!config) {
        TRY(status_reach_world(cluster, &status, "ssh", 0));
    } else if (!placement_of(cluster)->has_world_address) {
        /* The stanza names a forward. On hosts it names the world's address, and needs nobody. */
        status_collect(cluster, &status);
        if (status.state == CLUSTER_STOPPED) {
            TRY(status_require_world(cluster, &status, "ssh --config"));
        }
    }
    if (has_users && !config) {
        TRY(check_session_is_there(session, arguments));
    }
    TRY(check_keys());
    TRY(node_ops(cluster)->find_ssh(cluster, ssh_endpoint.address, &ssh_endpoint.port));
    TRY(ssh_settings_fill(cluster, session, ssh_endpoint.address, ssh_endpoint.port, &settings));
    if (config) {
        return print_config(&settings);
    }
    TRY(check_world_answers(&ssh_endpoint));
    return become_ssh(arguments, &settings);
}

const struct command cmd_ssh = {
    .name = "ssh",
    .form = "DIR [SESSION] [OPTIONS] [-- COMMAND...]",
    .summary = "connect to the world with your ssh client",
    .details = "Opens SESSION, or runs COMMAND there. The connection survives a failover. Your own "
               "keys and ssh configuration are not changed.",
    .options = {&config_option},
    .example = "ssh demo --config >demo.ssh",
    .with = ssh_command,
};
