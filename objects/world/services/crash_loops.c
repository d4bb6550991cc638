#include "objects/world/services/crash_loops.h"

#include <linux/stat.h>
#include <stdio.h>
#include <string.h>

#include "include/condition.h"
#include "include/disk/hash64.h"
#include "include/world/container_store.h"
#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/time/timeline.h"
#include "objects/session/notices.h"
#include "objects/world/services/limits.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"

#define NS_PER_MS 1000000ull
#define NS_PER_S 1000000000ull
#define MORE " ..."

enum { RECORD_NUMBERS = 4, RECORD_RESTARTS = 3, RECORD_HEAD_BYTES = 48 };

enum crash_activity { CRASH_STOPPED, CRASH_RUNS, CRASH_RESTARTS, CRASH_FAILED };

struct crash_suspect {
    uint64_t key;        /* a hash of its name; 0: the entry is free */
    uint64_t written_ns; /* the mtime of its state file */
    uint64_t seen_ns;    /* the scan that saw that file last */
    uint64_t mtime_ns;   /* ... and that saw it change */
    uint32_t restarts, in_a_row;
    enum crash_activity activity;
    uint32_t reserved;
};

struct crash_loops {
    uint64_t scanned_ns, scanned_wall_ns;
    bool is_watching; /* one of the suspects may recover */
    char notice[ABI_NOTICE_TEXT_BYTES];
    struct crash_suspect suspects[CRASH_SUSPECTS_MAX];
};

STATE_VARIABLE(struct crash_loops, crash_loops);

/* --- State files ------------------------------------------------------------------------------ */

static void read_numbers(const struct inode *file, uint32_t numbers[RECORD_NUMBERS])
{
    char head[RECORD_HEAD_BYTES] = "";
    const char *at = head;
    (void)inode_read(file, 0, head, sizeof head - 1);
    for (unsigned i = 0; i < RECORD_NUMBERS; i++) {
        numbers[i] = 0;
        for (at += strspn(at, " -"); *at >= '0' && *at <= '9'; at++)
            numbers[i] = 10 * numbers[i] + (uint32_t)(*at - '0');
    }
}

/* `PHASE FAILED PID RESTARTS`: objects/programs/systemctl/record.h. */
static enum crash_activity activity_of_unit(const uint32_t numbers[RECORD_NUMBERS])
{
    enum { DEAD = 0, RUNS = 2, EXITED = 3 };
    if (numbers[0] == DEAD)
        return numbers[1] != 0 ? CRASH_FAILED : CRASH_STOPPED;
    return numbers[0] == RUNS || numbers[0] == EXITED ? CRASH_RUNS : CRASH_RESTARTS;
}

/* `PHASE PID EXIT_CODE RESTARTS`: objects/programs/container/state.h. */
static enum crash_activity activity_of_container(const uint32_t numbers[RECORD_NUMBERS])
{
    enum { RUNNING = 2, RESTARTING = 3, EXITED = 4 };
    if (numbers[0] == RUNNING || numbers[0] == RESTARTING)
        return numbers[0] == RUNNING ? CRASH_RUNS : CRASH_RESTARTS;
    return numbers[0] == EXITED && numbers[2] != 0 ? CRASH_FAILED : CRASH_STOPPED;
}

/* --- Suspects --------------------------------------------------------------------------------- */

static struct crash_suspect *find(uint64_t key)
{
    for (unsigned i = 0; i < CRASH_SUSPECTS_MAX; i++) {
        if (STATE(crash_loops).suspects[i].key == key)
            return &STATE(crash_loops).suspects[i];
    }
    return NULL;
}

static void update(struct crash_suspect *suspect, const struct inode *file, bool is_container)
{
    uint32_t numbers[RECORD_NUMBERS];
    read_numbers(file, numbers);
    const uint32_t restarts = numbers[RECORD_RESTARTS];
    if (suspect->restarts == 0 || restarts < suspect->restarts)
        suspect->in_a_row = 1; /* the others may be long ago */
    else
        suspect->in_a_row += restarts - suspect->restarts;
    suspect->restarts = restarts;
    suspect->activity = is_container ? activity_of_container(numbers) : activity_of_unit(numbers);
    suspect->written_ns = file->mtime_ns;
    suspect->mtime_ns = STATE(crash_loops).scanned_ns;
}

/* Between two runs, systemd briefly reports a unit as failed and as inactive. */
static bool has_settled(uint64_t since_ns)
{
    return STATE(crash_loops).scanned_ns - since_ns >= CRASH_WATCH_S * NS_PER_S;
}

static bool is_given_up(const struct crash_suspect *suspect)
{
    return suspect->activity == CRASH_FAILED && has_settled(suspect->mtime_ns);
}

static bool is_cleared(const struct crash_suspect *suspect)
{
    if (is_given_up(suspect))
        return suspect->restarts < CRASH_LOOP_FAILED_RESTARTS;
    return suspect->restarts == 0 || suspect->activity == CRASH_STOPPED ||
           (suspect->activity == CRASH_RUNS &&
            suspect->seen_ns - suspect->mtime_ns >= CRASH_LOOP_STEADY_S * NS_PER_S);
}

/* Only a file that was just written is read: an older one may be paged out, or even lost. */
static bool is_in_loop(const char *name, const struct inode *file, bool is_container)
{
    struct crash_loops *all = &STATE(crash_loops);
    const uint64_t key = hash64(is_container, name, strlen(name)) | 1;
    struct crash_suspect *suspect = find(key);
    if (suspect == NULL && file->mtime_ns >= all->scanned_wall_ns)
        suspect = find(0);
    if (suspect == NULL || !S_ISREG(file->mode))
        return false;
    if (suspect->written_ns != file->mtime_ns)
        update(suspect, file, is_container);
    suspect->key = key;
    suspect->seen_ns = all->scanned_ns;
    if (is_cleared(suspect)) {
        *suspect = (struct crash_suspect){0};
        return false;
    }
    all->is_watching |= !is_given_up(suspect);
    return is_given_up(suspect) || suspect->in_a_row >= CRASH_LOOP_RESTARTS;
}

/* --- Scanning --------------------------------------------------------------------------------- */

/* Sorted, as a directory's order changes with each rename. What does not fit is cut. */
static void add_name(char notice[ABI_NOTICE_TEXT_BYTES], const char *name, size_t bytes)
{
    char rest[ABI_NOTICE_TEXT_BYTES];
    if (notice[0] == 0)
        memcpy(notice, CONDITION_CRASH_LOOP_NOTICE, strlen(CONDITION_CRASH_LOOP_NOTICE) - 1);
    char *at = notice + strlen(CONDITION_CRASH_LOOP_NOTICE) - 1;
    while (*at != 0 && strncmp(at + 1, name, bytes) < 0)
        at += 1 + strcspn(at + 1, " ");
    memcpy(rest, at, strlen(at) + 1);
    (void)snprintf(at, (size_t)(notice + ABI_NOTICE_TEXT_BYTES - at), " %.*s%s", (int)bytes, name,
                   rest);
}

static void scan_directory(const char *path, bool of_containers, char notice[ABI_NOTICE_TEXT_BYTES])
{
    const struct inode *directory = own_inode(path, true);
    const struct dentry *at =
        directory != NULL && S_ISDIR(directory->mode) ? directory->first : NULL;
    for (unsigned count = 0; at != NULL && count < CRASH_SCAN_FILES_MAX; at = at->next, count++) {
        const char *end = of_containers ? at->name + strlen(at->name) : strrchr(at->name, '.');
        const struct dentry *state = NULL;
        if (of_containers && S_ISDIR(at->inode->mode))
            state = directory_lookup(at->inode, "state");
        else if (end != NULL &&
                 (strcmp(end, ".state") == 0 || strcmp(end, "." SERVICES_RESTARTS) == 0))
            state = at;
        if (state != NULL && is_in_loop(at->name, state->inode, of_containers))
            add_name(notice, at->name, (size_t)(end - at->name));
    }
}

/* Forgets suspects whose file is gone. False: the file of one may yet come back. */
static bool forget_missing(void)
{
    struct crash_loops *all = &STATE(crash_loops);
    bool is_complete = true;
    for (unsigned i = 0; i < CRASH_SUSPECTS_MAX; i++) {
        struct crash_suspect *suspect = &all->suspects[i];
        if (suspect->key == 0 || suspect->seen_ns == all->scanned_ns)
            continue;
        if (suspect->activity != CRASH_STOPPED) {
            suspect->activity = CRASH_STOPPED;
            suspect->mtime_ns = all->scanned_ns;
        }
        if (has_settled(suspect->mtime_ns))
            *suspect = (struct crash_suspect){0};
        else
            is_complete = false;
    }
    return is_complete;
}

static void scan(uint64_t now_ns)
{
    struct crash_loops *all = &STATE(crash_loops);
    const uint64_t wall_ns = timeline_now_ns(TIMELINE_WALL);
    char notice[ABI_NOTICE_TEXT_BYTES] = "";
    if (all->scanned_wall_ns == 0)
        all->scanned_wall_ns = wall_ns;
    all->scanned_ns = now_ns;
    all->is_watching = false;
    scan_directory(SERVICES_STATE, false, notice);
    scan_directory(CONTAINER_STORE "/services", true, notice);
    all->scanned_wall_ns = wall_ns;
    if (!forget_missing()) {
        all->is_watching = true;
        return;
    }
    if (strlen(notice) == sizeof notice - 1)
        memcpy(notice + sizeof notice - sizeof MORE, MORE, sizeof MORE);
    if (strcmp(notice, all->notice) != 0) {
        memcpy(all->notice, notice, sizeof notice);
        notice_put_of_world(NOTICE_CRASH_LOOPS, notice);
    }
}

uint64_t crash_loops_poll(uint64_t now_ns)
{
    const struct crash_loops *all = &STATE(crash_loops);
    if (now_ns >= all->scanned_ns + CRASH_SCAN_MS * NS_PER_MS)
        scan(now_ns);
    return all->is_watching ? all->scanned_ns + CRASH_WATCH_S * NS_PER_S : ABI_NEVER;
}
