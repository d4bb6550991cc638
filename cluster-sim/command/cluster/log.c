/* `eidolon log`: prints or follows the log of a node or of a service. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/leader.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/rootfs/services.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"

static const struct command_option service_option = {
    "--service", "NAME", .help = "a service in the world", .fallback = "the node's own log"};
static const struct command_option follow_option = {"--follow", .letter = 'f',
                                                    .help = "keep printing new lines"};
static const struct command_option tail_option = {
    "--tail", "N", .letter = 'n', .help = "begin with the last N lines", .fallback = "all"};

enum { POLL_MS = 250 };

static enum outcome report(const struct log_cursor *cursor, enum outcome outcome)
{
    return outcome == OUTCOME_OK ? OUTCOME_OK
                                 : outcome_fail(outcome, "log of node %u failed: %s", cursor->node,
                                                cursor->piece.failure);
}

/* Nothing is reported. `*error`: an errno value of standard output. */
static enum outcome print_rest(struct log_cursor *cursor, int *error)
{
    do {
        TRY(log_cursor_next(cursor));
        if (cursor->has_gap) {
            progress("[the log of node %u was overwritten; lines may be missing]", cursor->node);
        }
        cursor->has_gap = false;
        *error = file_write_all(STDOUT_FILENO, cursor->piece.text, cursor->piece.bytes);
    } while (*error == 0 && cursor->piece.bytes > 0);
    return OUTCOME_OK;
}

/* A host that reboots is waited for; a cluster that is destroyed is not. */
static enum outcome follow(struct log_cursor *cursor, int *error)
{
    bool waits = false;
    while (*error == 0 && !descriptor_wait(STDOUT_FILENO, 0, clock_ms() + POLL_MS)) {
        const enum outcome outcome = print_rest(cursor, error);
        if (outcome != OUTCOME_OK && access("cluster", F_OK) != 0) {
            return report(cursor, outcome);
        }
        if (outcome != OUTCOME_OK && !waits) {
            progress("[waiting for the log of node %u: %s]", cursor->node, cursor->piece.failure);
        }
        waits = outcome != OUTCOME_OK;
    }
    *error = *error == EPIPE ? 0 : *error;
    return OUTCOME_OK;
}

static enum outcome print_node(struct cluster *cluster, const struct arguments *arguments)
{
    static struct log_cursor cursor;
    int error = 0;
    const char *word = arguments_word(arguments, 1);
    TRY(word != NULL ? cluster_parse_node(cluster, word, &cursor.node)
                     : leader_find(cluster, "log", &cursor.node));
    /* On the node's own host its log is a file. */
    const struct node_ops *ops =
        node_identity_here() == cursor.node ? &node_ops_local : node_ops(cluster);
    TRY(ops->prepare_log(cluster, cursor.node));
    cursor.read = ops->read_log;
    if (arguments_has(arguments, &tail_option)) {
        const unsigned lines = arguments_number(arguments, &tail_option, 0);
        TRY(report(&cursor, log_cursor_seek_tail(&cursor, lines)));
    }
    TRY(report(&cursor, print_rest(&cursor, &error)));
    if (arguments_has(arguments, &follow_option)) {
        TRY(follow(&cursor, &error));
    }
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "standard output cannot be written: %s",
                                     strerror(error));
}

static enum outcome run_log(struct cluster *cluster, const struct arguments *arguments)
{
    const char *service = arguments_option(arguments, &service_option);
    if (service != NULL && arguments_word(arguments, 1) != NULL) {
        return outcome_fail(OUTCOME_USAGE, "give NODE or --service, and not both; usage: %s log %s",
                            command_name(), arguments_usage(arguments->command));
    }
    if (service == NULL) {
        return print_node(cluster, arguments);
    }
    return monitor_is_here()
               ? monitor_refuse(cluster)
               : services_print_log(cluster, service, arguments_option(arguments, &tail_option),
                                    arguments_has(arguments, &follow_option));
}

const struct command cmd_log = {
    .name = "log",
    .form = "DIR [NODE] [OPTIONS]",
    .summary = "print the log of a node or of a service",
    .details = "The default NODE is the leader. The world's own messages are in the log of the "
               "node that was the leader.",
    .options = {&service_option, &follow_option, &tail_option},
    .example = "log demo --service nginx",
    .looks = true,
    .with = run_log,
};
