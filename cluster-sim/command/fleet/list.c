/* `eidolon list`. A child process asks each cluster, so one whose hosts or file system hang delays
 * no other. */
#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/fleet/host_name.h"
#include "cluster-sim/command/nodes/cold_marker.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/state/origin.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/registry.h"
#include "cluster-sim/command/status/status_conditions.h"
#include "cluster-sim/command/status/status_keys.h"
#include "cluster-sim/command/status/status_operation.h"
#include "cluster-sim/command/status/status_sizes.h"

enum { PARALLEL_MAX = 32, CLUSTER_S = 15, CELL_BYTES = PATH_MAX + 16 };

static const struct command_option host_option = {
    "--host", "HOST", .help = "only clusters that have a node on this host", .fallback = "all"};

/* In memory that is shared with the children. */
struct row {
    const char *directory;
    const char *state; /* a static string */
    bool is_hidden, is_read, is_asked, is_copy;
    struct cluster cluster;
    unsigned nodes_up, leader;
};

/* --- Asking --- */

/* A directory that was moved may have left a symbolic link behind. */
static bool is_listed_elsewhere(const struct registry *registry, const struct row *row)
{
    const char *real = row->cluster.directory;
    for (unsigned at = 0; at < registry->count; at++) {
        if (strcmp(registry->directories[at], real) == 0) {
            return strcmp(row->directory, real) != 0;
        }
    }
    return false;
}

static void fill_row(const struct registry *registry, struct row *row, const char *host)
{
    static struct cluster_status status;
    char original[PATH_MAX];
    if (registry_is_gone(row->directory)) {
        progress("%s is gone, and is no longer listed; if it was moved: %s status NEW",
                 row->directory, command_name());
        registry_remove(row->directory);
        row->is_hidden = true;
        return;
    }
    if (cluster_enter(&row->cluster, row->directory) != OUTCOME_OK) {
        row->state = "unreadable";
        return;
    }
    row->is_read = true;
    row->is_copy = origin_find(&row->cluster, original);
    row->is_hidden = is_listed_elsewhere(registry, row) ||
                     (host != NULL && host_name_find_node(&row->cluster, host) == 0);
    if (row->is_hidden || roster_client_refresh(&row->cluster, &status) != OUTCOME_OK) {
        return;
    }
    status_keys_derive(&row->cluster, &status);
    status_operation_derive(&row->cluster, &status);
    status_sizes_derive(&row->cluster, &status);
    cold_marker_complete_status(&status);
    status_conditions_judge(&status);
    FOR_EACH_NODE (node, row->cluster.members) {
        row->nodes_up += status.nodes[node].state == NODE_UP;
    }
    row->leader = status.leader;
    row->is_asked = true;
    row->state = cluster_state_name(status.state);
}

static void fill_rows(const struct registry *registry, struct row *rows, const char *host)
{
    unsigned running = 0;
    for (unsigned at = 0; at < registry->count; at++) {
        rows[at].directory = registry->directories[at];
        rows[at].state = "unknown";
        running -= running == PARALLEL_MAX && wait(NULL) > 0;
        const pid_t child = child_fork(&(struct child_setup){.death_signal = SIGKILL});
        if (child == 0) {
            static char line[BUFSIZ]; /* so that the children's messages do not mix */
            (void)setvbuf(stderr, line, _IOLBF, sizeof line);
            (void)signal(SIGALRM, SIG_DFL);
            alarm(CLUSTER_S);
            fill_row(registry, &rows[at], host);
            _exit(0);
        }
        if (child < 0) {
            progress("%s is not asked: %s", rows[at].directory, strerror(errno));
        }
        running += child > 0;
    }
    while (running > 0 && wait(NULL) > 0) {
        running--;
    }
}

/* --- Printing --- */

static node_set hosted_nodes(const struct row *row)
{
    return row->is_read && placement_of(&row->cluster)->has_agents ? row->cluster.members : 0;
}

static const char *address_of(const struct row *row, char text[INET_ADDRSTRLEN])
{
    return hosted_nodes(row) == 0
               ? "-"
               : inet_ntop(AF_INET, row->cluster.hosts.world_address, text, INET_ADDRSTRLEN);
}

static void print_json(const struct row *rows, unsigned count)
{
    json_t *document = json_object(), *clusters = json_array();
    for (const struct row *row = rows; row < rows + count; row++) {
        char id[2 * CLUSTER_ID_BYTES + 1], address[INET_ADDRSTRLEN];
        json_t *object = json_append_object(clusters), *hosts = json_array();
        format_hex(row->cluster.id, CLUSTER_ID_BYTES, id);
        json_put(object, "directory", json_text(row->directory, true));
        json_put(object, "id", json_text(id, row->is_read));
        json_put(object, "copy", json_boolean(row->is_copy));
        json_put(object, "state", json_text(row->state, true));
        json_put(object, "nodes", json_unsigned(cluster_size(&row->cluster), row->is_read));
        json_put(object, "nodes_up", json_unsigned(row->nodes_up, row->is_asked));
        json_put(object, "leader", json_unsigned(row->leader, row->leader != 0));
        json_put(object, "address", json_text(address_of(row, address), hosted_nodes(row) != 0));
        FOR_EACH_NODE (node, hosted_nodes(row)) {
            json_t *host = json_append_object(hosts);
            json_put(host, "node", json_unsigned(node, true));
            json_put(host, "host", json_text(placement_host(&row->cluster, node), true));
            json_put(host, "agent_port",
                     json_unsigned(cluster_agent_port(&row->cluster, node), true));
        }
        json_put(object, "hosts", hosts);
    }
    json_put(document, "clusters", clusters);
    json_print_document(document);
}

static int format_directory(const struct row *row, char cell[CELL_BYTES])
{
    return snprintf(cell, CELL_BYTES, "%s%s", row->directory, row->is_copy ? " (copy)" : "");
}

static void print_table(const struct row *rows, unsigned count)
{
    static const char format[] = "%-*s  %-10s  %-3s  %-15s  %s";
    char cell[CELL_BYTES], address[INET_ADDRSTRLEN];
    int width = (int)strlen("DIRECTORY");
    for (const struct row *row = rows; row < rows + count; row++) {
        const int length = format_directory(row, cell);
        width = length > width ? length : width;
    }
    printf(format, width, "DIRECTORY", "STATE", "UP", "ADDRESS", "HOSTS (*: leader)\n");
    for (const struct row *row = rows; row < rows + count; row++) {
        char up[24] = "-";
        const char *no_hosts = row->is_read ? "this machine" : "-";
        if (row->is_asked) {
            (void)snprintf(up, sizeof up, "%u/%u", row->nodes_up, cluster_size(&row->cluster));
        }
        (void)format_directory(row, cell);
        printf(format, width, cell, row->state, up, address_of(row, address),
               hosted_nodes(row) == 0 ? no_hosts : "");
        FOR_EACH_NODE (node, hosted_nodes(row)) {
            printf("%s%s%s", node == cluster_first_node(&row->cluster) ? "" : " ",
                   placement_host(&row->cluster, node), node == row->leader ? "*" : "");
        }
        putchar('\n');
    }
}

static enum outcome run_list(const struct arguments *arguments)
{
    static struct registry registry;
    const char *host = arguments_option(arguments, &host_option);
    TRY(host == NULL ? OUTCOME_OK : host_name_check(host));
    TRY(registry_read(&registry));
    const size_t bytes = (registry.count + 1) * sizeof(struct row);
    struct row *rows = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (rows == MAP_FAILED) {
        return outcome_fail(OUTCOME_FAILED, "cannot list the clusters: %s", strerror(errno));
    }
    fill_rows(&registry, rows, host);
    unsigned count = 0;
    for (unsigned at = 0; at < registry.count; at++) {
        if (!rows[at].is_hidden) {
            memmove(&rows[count++], &rows[at], sizeof *rows);
        }
    }
    if (arguments_want_json(arguments)) {
        print_json(rows, count);
    } else if (count > 0) {
        print_table(rows, count);
    } else {
        progress("no cluster is listed%s%s; to add one that exists: %s status DIR",
                 host != NULL ? " on " : "", host != NULL ? host : "", command_name());
    }
    munmap(rows, bytes);
    return OUTCOME_OK;
}

const struct command cmd_list = {
    .name = "list",
    .form = "[OPTIONS]",
    .summary = "show all your clusters and their health",
    .details = "These are the clusters that you have created or used on this machine. The state is "
               "that of `status`, or unreadable, or unknown if it takes more than 15 seconds to "
               "find. The exit code is 0 in every state.",
    .options = {&host_option, &output_option},
    .example = "list --host a",
    .alone = run_list,
};
