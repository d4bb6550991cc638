#include "objects/world/services/syslog.h"

#include <linux/inotify.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/core/gates.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/process/task.h"
#include "objects/linux/sockets/unix_sink.h"
#include "objects/world/services/limits.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"

#define SOCKET_PATH "/dev/log"
#define LOCK_ENDING ".service." SERVICES_LOCK
#define LOG_PATH_BYTES (sizeof SERVICES_LOGS + NAME_BYTES_MAX + sizeof ".log.1")

/* The supervisor of the service whose lock file is `dentry`, and the length of that service's name.
 * 0: it is no such file, or the service has no supervisor. */
static int supervisor_of(const struct dentry *dentry, int *name_bytes)
{
    char name[NAME_BYTES_MAX + 2], text[128] = "", *rest = text;
    *name_bytes = (int)strlen(dentry->name) - (int)strlen(LOCK_ENDING);
    if (dentry->inode->locks == NULL || *name_bytes <= 0 ||
        strcmp(dentry->name + *name_bytes, LOCK_ENDING) != 0)
        return 0;
    (void)snprintf(name, sizeof name, "%.*s.service.state", *name_bytes, dentry->name);
    const struct dentry *record = directory_lookup(dentry->dir, name);
    if (record == NULL || !S_ISREG(record->inode->mode))
        return 0;
    (void)inode_read(record->inode, 0, text, sizeof text - 1);
    long number = 0;
    for (unsigned field = 0; field <= SERVICES_SUPERVISOR_FIELD; field++)
        number = strtol(rest, &rest, 10);
    return (int)number;
}

/* The log of the service whose supervisor is the sender's nearest ancestor. */
static void find_log(char path[LOG_PATH_BYTES])
{
    int ancestors[SYSLOG_ANCESTORS_MAX];
    unsigned count = 0;
    for (const struct process *process = process_current();
         process != NULL && process->parent != 0 && count < SYSLOG_ANCESTORS_MAX;
         process = process_of(process->parent))
        ancestors[count++] = process->parent;
    (void)snprintf(path, LOG_PATH_BYTES, SERVICES_LOGS "/" SERVICES_OTHERS_LOG ".log");
    const struct inode *state = own_inode(SERVICES_STATE, true);
    for (const struct dentry *at = state == NULL ? NULL : state->first; at != NULL; at = at->next) {
        int name_bytes;
        const int supervisor = supervisor_of(at, &name_bytes);
        for (unsigned i = 0; i < count && supervisor != 0; i++) {
            if (ancestors[i] == supervisor) {
                (void)snprintf(path, LOG_PATH_BYTES, SERVICES_LOGS "/%.*s.log", name_bytes,
                               at->name);
                count = i;
            }
        }
    }
}

/* With room for `bytes` more: a full one is rotated, as its supervisor would. NULL: none. */
static struct inode *open_log(const char *path, size_t bytes)
{
    char older_path[LOG_PATH_BYTES + 2];
    struct path_lookup log, older;
    if (tree_find(tree_root(), path, false, &log) == 0 && log.inode != NULL) {
        if (!S_ISREG(log.inode->mode) || lookup_is_mount_point(&log))
            return NULL;
        if (log.inode->size + bytes <= SERVICES_LOG_BYTES)
            return log.inode;
        (void)snprintf(older_path, sizeof older_path, "%s.1", path);
        if (tree_find(tree_root(), older_path, false, &older) != 0 ||
            lookup_is_mount_point(&older) || (older.inode != NULL && S_ISDIR(older.inode->mode)) ||
            tree_move(&log, &older) != 0)
            return NULL;
    }
    return tree_make(path, S_IFREG | 0640, NULL, 0);
}

/* One line, without the priority. Control characters become blanks, so that a message can neither
 * forge a second one nor command a terminal. Returns its length. */
static size_t make_line(const char *message, size_t bytes, char line[SYSLOG_MESSAGE_BYTES_MAX + 1])
{
    const size_t longest = strlen("<191>");
    const char *end = bytes > 0 && *message == '<'
                          ? memchr(message, '>', bytes < longest ? bytes : longest)
                          : NULL;
    size_t count = 0;
    for (const char *at = end == NULL ? message : end + 1;
         at < message + bytes && count < SYSLOG_MESSAGE_BYTES_MAX; at++)
        line[count++] = (char)((unsigned char)*at < ' ' || *at == 127 ? ' ' : *at);
    while (count > 0 && line[count - 1] == ' ')
        count--;
    line[count] = '\n';
    return count + 1;
}

static void syslog_take(const void *message, size_t bytes)
{
    char path[LOG_PATH_BYTES], line[SYSLOG_MESSAGE_BYTES_MAX + 1];
    bytes = make_line(message, bytes, line);
    /* Logs are root's. Nothing below waits or touches the sender's memory. */
    struct task *sender = task_current();
    const struct credentials cred = sender->cred;
    sender->cred = credentials_root;
    find_log(path);
    struct inode *log = open_log(path, bytes);
    if (log != NULL && inode_write(log, log->size, line, bytes) > 0) {
        inode_touch(log);
        inotify_notify(log, IN_MODIFY);
    }
    sender->cred = cred;
}

GATE(090, syslog_take);

void syslog_listen(void)
{
    const struct inode *present = own_inode(SOCKET_PATH, true);
    if ((present == NULL || present->bound == NULL) &&
        !unix_sink_bind(SOCKET_PATH, gate_syslog_take))
        console_log(SOCKET_PATH " cannot be made: no memory, or something is in its way");
}

void syslog_leave(void)
{
    if (unix_sink_is_at(own_inode(SOCKET_PATH, false)))
        own_remove(SOCKET_PATH);
}
