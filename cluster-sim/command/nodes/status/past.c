#include "cluster-sim/command/nodes/status/past.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/event_file.h"

static uint64_t ms_of(const struct timespec *time)
{
    return (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / 1000000;
}

unsigned status_past_last(const struct cluster_status *status)
{
    unsigned last = 0;
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        uint64_t time_ms = status->nodes[node].past.takeover_ms;
        if (time_ms > (last == 0 ? 0 : status->nodes[last].past.takeover_ms)) {
            last = node;
        }
    }
    return last;
}

uint64_t status_past_backup_ms(unsigned node)
{
    char path[NODE_PATH_BYTES];
    struct stat about;
    return stat(node_path(path, node, "backup"), &about) == 0 ? ms_of(&about.st_mtim) : 0;
}

/* The file then holds its own mtime, which an older release changes without the content. */
bool status_past_has_only_files(unsigned node)
{
    char path[NODE_PATH_BYTES], text[24];
    uint64_t time_ms = status_past_backup_ms(node);
    file_last_line(node_path(path, node, "backup"), text, sizeof text);
    return time_ms == 0 || parse_number(text, time_ms, time_ms, &time_ms);
}

void status_past_note_backup(unsigned node, bool is_file)
{
    char path[NODE_PATH_BYTES];
    struct timespec now;
    const bool has_only_files = is_file && status_past_has_only_files(node);
    int file = open(node_path(path, node, "backup"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (file >= 0) {
        (void)clock_gettime(CLOCK_REALTIME, &now);
        if (has_only_files) {
            (void)dprintf(file, "%llu\n", (unsigned long long)ms_of(&now));
        }
        (void)futimens(file, (struct timespec[]){now, now});
        close(file);
    }
    event_note(node, EVENT_INFO, EVENT_BACKUP, "a backup of the world was made");
}

void status_past_move_backup(unsigned from, unsigned to)
{
    char old[NODE_PATH_BYTES], new[NODE_PATH_BYTES];
    if (status_past_backup_ms(from) > status_past_backup_ms(to) &&
        rename(node_path(old, from, "backup"), node_path(new, to, "backup")) != 0) {
        progress("warning: the time of the last backup is lost: %s: %s", new, strerror(errno));
    }
}
