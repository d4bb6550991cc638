#include "cluster-sim/command/nodes/status/past.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/event_file.h"

static uint64_t ms_of(const struct timespec *time)
{
    return (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / 1000000;
}

/* --- What nodes say --- */

void status_past_take(struct node_past *past, const char *line)
{
    unsigned long long started_ms, count, time_ms, waited_ms, used, all;
    unsigned from, lost, oldest, point;
    if (sscanf(line, "past started_ms %llu takeovers %llu last_ms %llu waited_ms %llu from %u",
               &started_ms, &count, &time_ms, &waited_ms, &from) == 5) {
        past->reported = true;
        past->up_since_ms = started_ms;
        past->takeovers = count;
        past->takeover_ms = time_ms;
        past->takeover_waited_ms = waited_ms;
        past->takeover_from = from;
    } else if (sscanf(line, "memory used %llu of %llu", &used, &all) == 2) {
        past->memory_used = used;
        past->memory_bytes = all;
    } else if (sscanf(line, "memory room %llu", &all) == 1) {
        past->memory_room = all;
    } else if (sscanf(line, "cold_reboot point %u", &point) == 1) {
        past->cold_point = point;
    } else if (sscanf(line, "restorable since_ms %llu", &time_ms) == 1) {
        past->oldest_point_ms = time_ms;
    } else if (sscanf(line, "history disk %llu free %llu lost %u oldest %u", &all, &count, &lost,
                      &oldest) == 4) {
        past->disk_bytes = all;
        past->free_bytes = count;
        past->lost_points = lost;
        past->oldest_lost = oldest;
    }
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

uint64_t status_past_age_s(uint64_t time_ms)
{
    const uint64_t now_s = (uint64_t)time(NULL);
    return now_s > time_ms / 1000 ? now_s - time_ms / 1000 : 0;
}

/* --- JSON --- */

void status_past_print_node(const struct node_past *past, bool answered)
{
    json_time_field("up_since", past->up_since_ms, answered && past->up_since_ms != 0);
    json_number_field("takeovers", past->takeovers, answered && past->reported);
    json_number_field("free_bytes", past->free_bytes, past->disk_bytes != 0);
}

void status_past_print(const struct cluster_status *status)
{
    uint64_t count = 0;
    unsigned last = status_past_last(status);
    bool reported = false;
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        count += status->nodes[node].past.takeovers;
        reported |= status->nodes[node].past.reported;
    }
    json_number_field("takeovers", count, reported);
    json_t *failover = last == 0 ? json_null() : json_pack("{si}", "to", (int)last);
    if (last != 0) {
        const struct node_past *past = &status->nodes[last].past;
        json_put(failover, "from", json_unsigned(past->takeover_from, true));
        json_put(failover, "time", json_time(past->takeover_ms, true));
        json_put(failover, "waited_ms", json_unsigned(past->takeover_waited_ms, true));
    }
    json_field("last_takeover", failover);
    json_time_field("last_backup", status->backup_ms, status->backup_ms != 0);
    json_number_field("last_backup_age_s", status_past_age_s(status->backup_ms),
                      status->backup_ms != 0);
    const struct node_past *leader = &status->nodes[status->leader].past;
    json_number_field("lost_restore_points", leader->lost_points, leader->disk_bytes != 0);
    json_time_field("oldest_restore_point", leader->oldest_point_ms, leader->oldest_point_ms != 0);
}

/* --- Backups --- */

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
