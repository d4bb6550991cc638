#include "cluster-sim/command/state/monitor.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "crypto/roster.h"

enum { HEX_BYTES = 2 * IDENTITY_PUBLIC_BYTES + 1, TEXT_BYTES = 1024 };
#define HEADING "eidolon-monitor 1"

const struct monitor_kind monitor_read_only = {"monitor", MONITOR_KEPT_FILE, "read-only key", ""};
const struct monitor_kind monitor_follow = {"follow-key", MONITOR_FOLLOW_KEPT_FILE, "follow key",
                                            " --follow"};

bool monitor_is_here(void)
{
    return access(MONITOR_FILE, F_OK) == 0;
}

bool monitor_may_follow(void)
{
    return access(MONITOR_FOLLOWS_FILE, F_OK) == 0;
}

enum outcome monitor_refuse(const struct cluster *cluster)
{
    return outcome_fail(OUTCOME_FAILED,
                        "%s has a %s status, events and log; all else is done with the cluster's "
                        "own directory",
                        cluster->shown,
                        monitor_may_follow() ? "follow key, for `backup --follow`,"
                                             : "read-only key, for");
}

/* --- The file --- */

int monitor_read(const char *path, node_set nodes, struct monitor_key *key)
{
    char text[TEXT_BYTES], digits[HEX_BYTES];
    int error = file_read(path, text, sizeof text, NULL);
    if (error != 0) {
        return error;
    }
    char *rest = text;
    char *line = strsep(&rest, "\n");
    bool good = strcmp(line, HEADING) == 0 && (line = strsep(&rest, "\n")) != NULL &&
                sscanf(line, "seed %64s", digits) == 1 &&
                parse_hex(digits, key->seed, sizeof key->seed);
    FOR_EACH_NODE (node, nodes) {
        line = strsep(&rest, "\n");
        good = good && line != NULL && sscanf(line, "node %64s", digits) == 1 &&
               parse_hex(digits, key->identities[node - 1], IDENTITY_PUBLIC_BYTES);
    }
    explicit_bzero(text, sizeof text);
    explicit_bzero(digits, sizeof digits);
    return good ? 0 : EINVAL;
}

int monitor_write(const char *path, node_set nodes, const struct monitor_key *key)
{
    char text[TEXT_BYTES], digits[HEX_BYTES];
    format_hex(key->seed, sizeof key->seed, digits);
    int bytes = snprintf(text, sizeof text, HEADING "\nseed %s\n", digits);
    FOR_EACH_NODE (node, nodes) {
        format_hex(key->identities[node - 1], IDENTITY_PUBLIC_BYTES, digits);
        bytes += snprintf(text + bytes, sizeof text - (size_t)bytes, "node %s\n", digits);
    }
    int error = file_write(path, text, (size_t)bytes);
    explicit_bzero(text, sizeof text);
    return error;
}

bool monitor_read_head(const struct cluster *cluster, struct roster_head *head)
{
    char content[sizeof *head + 2];
    size_t bytes = 0;
    if (file_read(MONITOR_HEAD_FILE, content, sizeof content, &bytes) != 0 ||
        bytes != sizeof *head) {
        return false;
    }
    memcpy(head, content, sizeof *head);
    return roster_check_head(head) == NULL &&
           memcmp(head->cluster_id, cluster->id, sizeof cluster->id) == 0;
}

int monitor_load(const struct cluster *cluster, struct monitor_key *key)
{
    struct roster_head head;
    if (!monitor_read_head(cluster, &head)) {
        return monitor_read(MONITOR_FILE, cluster->members, key);
    }
    FOR_EACH_NODE (node, node_set_up_to(COMMAND_NODES_MAX)) {
        memcpy(key->identities[node - 1], head.nodes[node - 1].key, IDENTITY_PUBLIC_BYTES);
    }
    return monitor_read(MONITOR_FILE, 0, key);
}
