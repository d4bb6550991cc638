#include "cluster-sim/command/resume/rewound_access.h"

#include <glib.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/nodes/world_tree.h"
#include "include/world/withdrawals.h"

#define WHAT "rewind"

enum {
    TEXT_BYTES_MAX = 2 << 20, /* of a file; a login reads no more */
    LOGINS_MAX = 100000,      /* the world is not trusted */
    NAMED_MAX = 20,
    PASSWD_HOME = 5,
};

/* --- What stays withdrawn --- */

/* Code without a record refuses, and leaves `report` unchanged. */
static enum outcome read_report(struct remote *remote, const struct cluster *cluster,
                                struct withdrawals_report *report)
{
    char line[REMOTE_LINE_BYTES_MAX], refusal[SYSTEM_SENTENCE_BYTES] = "";
    TRY(remote_greet(remote, cluster, WHAT, "set withdrawals\n", "p 1", "p ", line));
    TRY(system_read_end(remote, line, refusal));
    return refusal[0] != 0 ? OUTCOME_OK : remote_read(remote, report, sizeof *report);
}

enum outcome rewound_access_report(const struct cluster *cluster, bool *has_updated)
{
    static struct remote remote;
    struct withdrawals_report report = {0};
    const enum outcome outcome = read_report(&remote, cluster, &report);
    remote_close(&remote);
    TRY(outcome);
    if (report.has_set_ports) {
        progress("the list of open ports stays as it was before the rewind");
    }
    if (report.has_isolated) {
        progress("process isolation stays on");
    }
    if (report.keys > 0) {
        progress("keys removed again from /ssh/authorized_keys: %u", report.keys);
    }
    if (report.grants > 0) {
        progress("grants revoked again: %u", report.grants);
    }
    if (report.is_outdated) {
        progress("warning: the last withdrawals of access could not be read, so all references, "
                 "grants and keys of /ssh/authorized_keys have ended; administrators' keys work. "
                 "Check the open ports: %s network ports %s",
                 command_name(), cluster->shown);
    } else if (report.has_ended_references) {
        progress("warning: more references were revoked since that restore point than the cluster "
                 "remembers, so all of its references have ended; grant new ones");
    }
    if (report.has_updated) {
        progress("warning: that time's Python and servers of objects know of no later revocation; "
                 "revoke such references again");
    }
    *has_updated = report.has_updated;
    return OUTCOME_OK;
}

/* --- Logins that are back --- */

struct text {
    struct stored_tree *tree;
    char *content;
    uint64_t pages;
};

static void read_page(void *context, uint64_t index, uint32_t page)
{
    const struct text *text = context;
    if (index < text->pages) {
        const bool is_whole = stored_tree_read_page(
            text->tree, page, (uint8_t *)text->content + index * STORED_PAGE_BYTES);
        (void)is_whole; /* a login cannot read it either */
    }
}

/* Returns the lines; none if there is no such file. */
static char **read_lines(struct stored_tree *tree, const char *path)
{
    struct stored_inode file;
    if (stored_tree_find(tree, path, true, &file) != STATUS_OK || !S_ISREG(file.mode)) {
        return g_strsplit("", "\n", -1);
    }
    const uint64_t bytes = MIN(file.bytes, TEXT_BYTES_MAX), pages = bytes / STORED_PAGE_BYTES + 1;
    g_autofree char *content = g_malloc0(pages * STORED_PAGE_BYTES);
    const bool is_whole =
        stored_tree_pages(tree, &file, read_page, &(struct text){tree, content, pages});
    (void)is_whole;
    content[bytes] = 0;
    return g_strsplit(content, "\n", -1);
}

/* `logins` is a set of texts: what to name, a newline, and a hash of the secret. */
static void add_login(GHashTable *logins, const char *kind, const char *name, const char *secret)
{
    if (g_hash_table_size(logins) < LOGINS_MAX) {
        g_autofree char *hash = g_compute_checksum_for_string(G_CHECKSUM_SHA256, secret, -1);
        g_hash_table_add(logins, g_strdup_printf("%s %.200s\n%s", kind, name, hash));
    }
}

static void add_password(GHashTable *logins, char *const *fields)
{
    if (g_strv_length((char **)fields) > 1 && fields[1][0] != '!' && fields[1][0] != '*' &&
        strcmp(fields[1], "x") != 0) {
        add_login(logins, "the password of", fields[0], fields[1]);
    }
}

static void add_keys(GHashTable *logins, struct stored_tree *tree, const char *home)
{
    g_autofree char *path = g_build_filename("/", home, ".ssh/authorized_keys", NULL);
    g_auto(GStrv) lines = read_lines(tree, path);
    for (char **line = lines; *line != NULL; line++) {
        if (*g_strstrip(*line) != 0 && **line != '#') {
            add_login(logins, "keys in", path, *line);
        }
    }
}

static enum outcome read_logins(void *logins, struct stored_tree *tree,
                                const struct world_source *source)
{
    (void)source;
    g_hash_table_remove_all(logins);
    g_auto(GStrv) users = read_lines(tree, "/etc/passwd");
    g_auto(GStrv) shadow = read_lines(tree, "/etc/shadow");
    add_keys(logins, tree, "/root"); /* root needs no line */
    for (char **line = users; *line != NULL; line++) {
        g_auto(GStrv) fields = g_strsplit(*line, ":", PASSWD_HOME + 2);
        add_password(logins, fields);
        if (g_strv_length(fields) > PASSWD_HOME) {
            add_keys(logins, tree, fields[PASSWD_HOME]);
        }
    }
    for (char **line = shadow; *line != NULL; line++) {
        g_auto(GStrv) fields = g_strsplit(*line, ":", 3);
        add_password(logins, fields);
    }
    return OUTCOME_OK;
}

static void print_names(GHashTable *names)
{
    g_autoptr(GList) sorted = g_list_sort(g_hash_table_get_keys(names), (GCompareFunc)strcmp);
    unsigned count = 0;
    for (const GList *name = sorted; name != NULL && count < NAMED_MAX; name = name->next) {
        progress("warning: the rewind has brought back %s", stored_path_shown(name->data));
        count++;
    }
    if (g_hash_table_size(names) > count) {
        progress("warning: and %u more passwords or key files", g_hash_table_size(names) - count);
    }
}

void rewound_access_name_logins(struct cluster *cluster, uint64_t target, uint64_t undo)
{
    g_autoptr(GHashTable) back = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GHashTable) before = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GHashTable) names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    if (world_tree_read(cluster, WHAT, target, read_logins, back) != OUTCOME_OK ||
        (undo != 0 && g_hash_table_size(back) > 0 &&
         world_tree_read(cluster, WHAT, undo, read_logins, before) != OUTCOME_OK)) {
        progress("warning: passwords and users' key files are rewound, too, and could not be "
                 "compared; check them");
        return;
    }
    GHashTableIter iterator;
    g_hash_table_iter_init(&iterator, back);
    for (void *login; g_hash_table_iter_next(&iterator, &login, NULL);) {
        if (!g_hash_table_contains(before, login)) {
            g_hash_table_add(names, g_strndup(login, strcspn(login, "\n")));
        }
    }
    print_names(names);
}
