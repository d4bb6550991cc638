#include "cluster-sim/command/backup/far/old_site.h"

#include <string.h>

#include "cluster-sim/command/agent/status_socket.h"
#include "cluster-sim/command/backup/far/files.h"
#include "cluster-sim/command/backup/follow/source.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"
#include "crypto/roster.h"

enum { ASK_MS = 200 };

static char *marker; /* that has no receipt yet, without its prefix; NULL: none */

static void tell(const char *finding)
{
    g_autofree char *line = g_strconcat("site ", finding, NULL);
    if (node_identity_here() != 0) {
        status_socket_tell_site(finding);
    } else if (follow_source_node() != 0) {
        (void)follow_source_ask(NULL, line);
    }
}

static bool has_here(const struct repository *repository, const char *prefix, const char *text)
{
    g_autofree char *name = g_strconcat(prefix, text, NULL);
    return far_files_local_size(repository->path, name) != 0;
}

/* `recover` changes the lineage, so it is read each time. False: it cannot be. */
static bool find_marker(const struct cluster *cluster, const struct repository *repository,
                        GHashTable *top)
{
    struct boot_config boot;
    struct roster_head head;
    char path[NODE_PATH_BYTES];
    const unsigned node =
        node_identity_here() != 0 ? node_identity_here() : cluster_first_node(cluster);
    if (disk_read_boot_configuration(node_path(path, node, "boot.conf"), &boot) == 0) {
        roster_initial(&head, &boot, NULL);
        explicit_bzero(&boot, sizeof boot);
    } else if (!monitor_read_head(cluster, &head)) {
        return false;
    }
    g_clear_pointer(&marker, g_free);
    GHashTableIter names;
    void *name;
    for (g_hash_table_iter_init(&names, top); g_hash_table_iter_next(&names, &name, NULL);) {
        if (!g_str_has_prefix(name, FAR_MARKER)) {
            continue;
        }
        const char *text = (const char *)name + strlen(FAR_MARKER);
        g_autofree char *expected = far_files_sign(&repository->keys[0], head.lineage,
                                                   (uint32_t)g_ascii_strtoull(text, NULL, 16));
        if (strcmp(text, expected) == 0 && !has_here(repository, FAR_RECEIPT, text) &&
            (marker == NULL || has_here(repository, FAR_SEEN, marker))) {
            g_free(marker);
            marker = g_strdup(text);
        }
    }
    return true;
}

/* A failure is not reported, as the next round repeats it. */
static bool note(const struct repository *repository, const char *prefix)
{
    g_autofree char *name = g_strconcat(prefix, marker, NULL);
    return repository_try_write(repository, name, "\n", 1) == 0;
}

/* True: the last segment is still to come. */
static bool obey(const struct repository *repository, const struct follow_point *confirmed)
{
    const bool is_seen = has_here(repository, FAR_SEEN, marker);
    const char *answer = follow_source_ask(NULL, "status");
    const struct tail_view view = tail_parse_view(answer);
    if (answer == NULL || !view.is_current || strstr(answer, "\nsite suspended\n") == NULL) {
        if (!is_seen) {
            tell("taken");
        }
        return false;
    }
    if (!is_seen && note(repository, FAR_SEEN)) {
        progress("warning: another site has taken over, so the world is suspended");
    }
    if (confirmed == NULL || confirmed->digest != view.digest || !note(repository, FAR_RECEIPT)) {
        return true;
    }
    progress("the far end has the last state of the suspended world");
    far_sender_look_again();
    g_clear_pointer(&marker, g_free);
    return false;
}

bool old_site_round(const struct cluster *cluster, const struct repository *repository,
                    const struct far_news *news)
{
    static uint64_t due_ms;
    if (news->top != NULL && find_marker(cluster, repository, news->top) &&
        (marker == NULL || has_here(repository, FAR_SEEN, marker))) {
        tell("clear");
    } else if (news->is_unreachable) {
        tell("unknown");
    }
    if (marker == NULL || clock_ms() < due_ms) {
        return false;
    }
    due_ms = clock_ms() + ASK_MS;
    return obey(repository, news->confirmed);
}
