/*   `server_stage` from   to         by
 *   NONE                  SERVES     SERVER_HAS_STATE
 *   SERVES                HELD       servers_note_ending, or to NONE if its loss does not count
 *   HELD                  NONE       release_all, when the crash point is kept or refused
 *   HELD                  SAVES      servers_begin_history
 *   SERVES, SAVES         NONE       SERVER_HAS_SAVED */
#include "objects/world/python/servers.h"

#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdio.h>
#include <string.h>

#include "include/abi/crashes.h"
#include "include/world/object_servers.h"
#include "objects/core/abi_calls.h"
#include "objects/core/history.h"
#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/process/task.h"
#include "objects/session/notices.h"
#include "objects/world/python/limits.h"
#include "objects/world/python/loss.h"

#define NS_PER_MS 1000000ull

enum { STAGE_NONE, STAGE_SERVES, STAGE_HELD, STAGE_SAVES };

struct servers {
    bool is_waiting;      /* for a crash point */
    bool is_for_root;     /* ... that may replace another */
    bool is_acknowledged; /* no server has ended unsaved since */
    uint32_t asked;       /* times */
    uint32_t point;       /* of the first loss that is not acknowledged; 0: none was kept */
    uint64_t lost_ms;     /* since 1970; 0: there is no such loss */
    uint64_t epoch, due_ns;
    uint64_t saves_until_ns, users_paused_until_ns;
    uint64_t reserved[4];
};

STATE_VARIABLE(struct servers, server_losses);

#define SERVERS (&STATE(server_losses))

static bool is_of_root(const struct process *process)
{
    return process->cred.uids[EFFECTIVE] == 0 && process->pid_namespace == NULL;
}

/* Whether its loss is reported. Servers that are killed together count as one. */
static bool counts(const struct process *process)
{
    if (is_of_root(process) || (SERVERS->is_waiting && SERVERS->epoch == 0))
        return true;
    if (SERVERS->is_waiting || abi_clock() < SERVERS->users_paused_until_ns)
        return false;
    SERVERS->users_paused_until_ns = abi_clock() + SERVERS_USER_PAUSE_MS * NS_PER_MS;
    return true;
}

static void report(const struct process *process, uint32_t point)
{
    char text[PYTHON_SENTENCE_BYTES], recovery[64] = "No restore point was kept";
    if (point != 0)
        (void)snprintf(recovery, sizeof recovery, "To get them back: eidolon rewind DIR %u", point);
    (void)snprintf(text, sizeof text,
                   "The server %.80s of user %u has ended without saving its objects, and does not "
                   "start without them until they are back or that is acknowledged. %s",
                   process->program, process->cred.uids[EFFECTIVE], recovery);
    loss_log_event(text, true);
    SERVERS->is_acknowledged = false;
    if (SERVERS->lost_ms != 0 && (SERVERS->point != 0 || point == 0))
        return;
    SERVERS->lost_ms = (uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0) / NS_PER_MS;
    SERVERS->point = point;
    (void)snprintf(text, sizeof text, "- servers lost_ms %lu point %u", SERVERS->lost_ms, point);
    notice_put_of_world(NOTICE_SERVERS, text);
}

void servers_acknowledge(void)
{
    SERVERS->is_acknowledged = true;
    SERVERS->lost_ms = SERVERS->point = 0;
    notice_put_of_world(NOTICE_SERVERS, "");
}

/* --- Requests --------------------------------------------------------------------------------- */

static void report_crash(const struct process *process, uint64_t signal)
{
    char text[PYTHON_SENTENCE_BYTES];
    (void)snprintf(text, sizeof text,
                   "The server %.80s has crashed with signal %lu; it has saved its objects for its "
                   "next start",
                   process->program, signal);
    loss_log_event(text, false);
}

int64_t servers_answer(uint64_t request, uint64_t argument)
{
    struct process *process = process_current();
    if (process->is_builtin)
        return -EINVAL;
    switch (request) {
    case SERVER_PREPARE:
        (void)tree_make(SERVER_STATE_DIRECTORY, S_IFDIR | S_ISVTX | 0777, NULL, 0);
        return 0;
    case SERVER_HAS_STATE:
        process->server_stage = STAGE_SERVES;
        return 0;
    case SERVER_HAS_SAVED:
        if (argument != 0 && process->server_stage == STAGE_SERVES && is_of_root(process))
            report_crash(process, argument);
        process->server_stage = STAGE_NONE;
        return 0;
    case SERVER_FINDS_LOSS:
        if (process->server_stage != STAGE_NONE) /* the loss is its own, as by execve(2) */
            SERVERS->is_acknowledged = false;
        process->server_stage = STAGE_NONE;
        if (!SERVERS->is_acknowledged && SERVERS->lost_ms == 0 && counts(process))
            report(process, 0);
        return SERVERS->is_acknowledged;
    default:
        return -EINVAL;
    }
}

/* --- The end ---------------------------------------------------------------------------------- */

void servers_note_ending(struct process *process)
{
    SERVERS->is_acknowledged = false;
    if (process->server_stage == STAGE_SAVES && abi_clock() < SERVERS->saves_until_ns)
        return;
    process->server_stage = counts(process) ? STAGE_HELD : STAGE_NONE;
    if (process->server_stage == STAGE_NONE)
        return;
    SERVERS->is_for_root = is_of_root(process) || (SERVERS->is_waiting && SERVERS->is_for_root);
    SERVERS->is_waiting = true;
    SERVERS->epoch = SERVERS->due_ns = SERVERS->asked = 0;
}

bool servers_hold_task(void)
{
    const struct task *task = task_current();
    struct process *process = task->process;
    if (task->ends)
        return false;
    while (process->server_stage == STAGE_HELD)
        task_hold(SERVERS, REST_PROGRAM);
    if (process->server_stage != STAGE_SAVES || space_was_cleared(process->space) ||
        abi_clock() >= SERVERS->saves_until_ns)
        return !process->ending;
    process->ending = process->ends_at_once = false; /* also a forced reboot's further SIGKILL */
    process->status = 0;
    signal_send(process, NULL, SERVER_SIGNAL_SAVE);
    return true;
}

static void release_all(uint8_t stage, uint32_t point)
{
    for (struct process *process = NULL; (process = processes_next(process)) != NULL;) {
        if (process->server_stage != STAGE_HELD)
            continue;
        process->server_stage = stage;
        if (stage == STAGE_NONE)
            report(process, process->ended || space_was_cleared(process->space) ? 0 : point);
    }
    SERVERS->is_waiting = false;
    task_event(SERVERS);
}

/* The one that must not be replaced. Only the newest can be. */
static uint64_t spared_point(void)
{
    struct abi_moment point = {0};
    uint64_t newest = 0;
    for (uint64_t at = 0; abi_call(ABI_CALL_MOMENT, (uintptr_t)&point, sizeof point, at) == 0; at++)
        newest = strcmp(point.kind, "crash") == 0 ? point.number : newest;
    return !SERVERS->is_for_root || newest == loss_point() || newest == SERVERS->point ? newest : 0;
}

uint64_t servers_poll(uint64_t now_ns)
{
    if (!SERVERS->is_waiting)
        return ABI_NEVER;
    if (now_ns < SERVERS->due_ns)
        return SERVERS->due_ns;
    if (SERVERS->epoch == 0)
        SERVERS->epoch = (uint64_t)abi_call(ABI_CALL_COMMIT, 0, 0, 0);
    const int64_t result = abi_call(ABI_CALL_CRASH_POINT, SERVERS->epoch, spared_point(), 0);
    const bool is_late = ++SERVERS->asked >= PYTHON_CRASH_POINT_WAIT_MS / PYTHON_CRASH_POINT_ASK_MS;
    if (!history_is_new() && (result != -ABI_EAGAIN || is_late)) /* as in loss.c */
        release_all(STAGE_NONE, result > 0 ? (uint32_t)result : 0);
    SERVERS->due_ns = now_ns + PYTHON_CRASH_POINT_ASK_MS * NS_PER_MS;
    return SERVERS->due_ns;
}

void servers_begin_history(void)
{
    if (!SERVERS->is_waiting)
        return;
    SERVERS->saves_until_ns = abi_clock() + SERVERS_SAVE_MS * NS_PER_MS;
    release_all(STAGE_SAVES, 0);
}
