#include "objects/world/python/loss.h"

#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/abi/crashes.h"
#include "include/world/object_upgrade.h"
#include "objects/core/abi_calls.h"
#include "objects/core/history.h"
#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/session/notices.h"
#include "objects/session/session.h"
#include "objects/world/python/jobs.h"
#include "objects/world/python/limits.h"
#include "objects/world/python/plants.h"
#include "objects/world/python/revival.h"
#include "objects/world/python/seats.h"
#include "objects/world/services/own_text.h"

#define NS_PER_MS 1000000ull

struct loss {
    /* The end that is under way. */
    enum loss_stage {
        LOSS_NONE,
        LOSS_AWAITS_POINT,
        LOSS_AWAITS_REVIVAL,
        LOSS_DECIDED, /* `result` is valid, and the tasks end */
    } stage;
    int process;
    int culprit;    /* its task that has caused the end; 0: none has */
    uint32_t asked; /* times; the clock also runs while the cluster has no quorum */
    uint64_t epoch, due_ns;
    int64_t result; /* of ABI_CALL_CRASH_POINT */
    bool is_unused;
    bool is_caught; /* the culprit has come to loss_hold_task; without one, any task has */
    /* The first loss that was neither restored nor acknowledged. */
    uint32_t point;    /* 0: none was kept */
    uint64_t lost_ms;  /* since 1970; 0: there is no such loss */
    bool is_upgrading; /* that loss is planned; before `lost_ms` is set, the end under way is */
    bool has_news;     /* for loss_take_news */
    uint64_t reserved[3];
};

STATE_VARIABLE(struct loss, last_loss);

#define LOSS (&STATE(last_loss))

void loss_note_start(void)
{
    LOSS->is_unused = true;
}

void loss_note_use(void)
{
    if (LOSS->is_unused)
        LOSS->is_unused = false;
}

bool loss_is_used(void)
{
    return !LOSS->is_unused;
}

/* --- Before the end --------------------------------------------------------------------------- */

void loss_begin(struct process *process)
{
    if (!jobs_is_shared(process) || LOSS->is_unused)
        return;
    LOSS->stage = LOSS_AWAITS_POINT;
    LOSS->process = process->id;
    LOSS->culprit = process_current() == process ? task_current()->id : 0;
    LOSS->is_caught = false;
    LOSS->asked = 0;
    LOSS->epoch = LOSS->due_ns = 0;
}

static bool is_held(void)
{
    return LOSS->stage == LOSS_AWAITS_POINT || LOSS->stage == LOSS_AWAITS_REVIVAL;
}

static bool is_planned(void)
{
    return LOSS->is_upgrading && LOSS->lost_ms == 0;
}

bool loss_hold_task(void)
{
    const struct task *task = task_current();
    if (!task->process->ending || task->process->id != LOSS->process)
        return false;
    if (LOSS->culprit == 0 || LOSS->culprit == task->id)
        LOSS->is_caught = true;
    if (task->ends)
        return false;
    while (is_held())
        task_hold(LOSS, REST_PROGRAM);
    return !task_is_ending(task) && revival_resume_task(task->id == LOSS->culprit);
}

static void release_tasks(enum loss_stage stage)
{
    LOSS->stage = stage;
    task_event(LOSS);
}

static void cancel_end(void)
{
    LOSS->stage = LOSS_AWAITS_REVIVAL;
    if (is_planned())
        LOSS->is_upgrading = false;
}

static void ask_for_point(void)
{
    if (LOSS->epoch == 0)
        LOSS->epoch = (uint64_t)abi_call(ABI_CALL_COMMIT, 0, 0, 0);
    LOSS->result = abi_call(ABI_CALL_CRASH_POINT, LOSS->epoch, LOSS->point, 0);
    /* A copy or rewind of the crash point can resume after this round's check for a new history.
     * The answer is then not about this end, and the next round revives the interpreter. */
    if (history_is_new())
        return;
    if (LOSS->result == -ABI_EAGAIN &&
        ++LOSS->asked < PYTHON_CRASH_POINT_WAIT_MS / PYTHON_CRASH_POINT_ASK_MS)
        return;
    if (is_planned() && LOSS->result <= 0)
        cancel_end();
    else
        release_tasks(LOSS_DECIDED);
}

uint64_t loss_poll(uint64_t now_ns)
{
    if (!is_held())
        return revival_poll(now_ns);
    if (now_ns < LOSS->due_ns)
        return LOSS->due_ns;
    /* A culprit preempted since the exit began would miss a revival, and continue. */
    if (LOSS->stage == LOSS_AWAITS_POINT)
        ask_for_point();
    else if (LOSS->is_caught && revival_begin(process_of(LOSS->process)))
        release_tasks(LOSS_NONE);
    LOSS->due_ns = now_ns + PYTHON_CRASH_POINT_ASK_MS * NS_PER_MS;
    return LOSS->due_ns;
}

void loss_begin_history(void)
{
    if (!is_held())
        return;
    cancel_end();
    LOSS->due_ns = 0;
}

/* --- Events and the notice -------------------------------------------------------------------- */

void loss_log_event(const char *sentence, bool is_loss)
{
    char text[ABI_CRASH_EVENT_BYTES_MAX + 1];
    (void)snprintf(text, sizeof text, "%.*s", (int)ABI_CRASH_EVENT_BYTES_MAX, sentence);
    abi_log_event(ABI_CALL_CRASH_EVENT, text, is_loss);
}

static void set_notice(uint64_t lost_ms, uint32_t point)
{
    char text[ABI_NOTICE_TEXT_BYTES] = "";
    LOSS->lost_ms = lost_ms;
    LOSS->point = point;
    if (lost_ms != 0)
        (void)snprintf(text, sizeof text, "- objects lost_ms %lu point %u%s", lost_ms, point,
                       LOSS->is_upgrading ? " upgrade 1" : "");
    notice_put_of_world(NOTICE_OBJECTS, text);
}

static const char *obstacle_of(int64_t result)
{
    switch (result) {
    case -ABI_EAGAIN:
        return "the cluster did not confirm one in time";
    case -ABI_ENOSPC:
        return "all that are kept for crashes are in use, so drop some";
    case -ABI_EIO:
        return "no disk could keep it";
    case -ABI_ENOSYS:
        return "a temporary copy of the world keeps none";
    default:
        return "it ended before one could be asked for";
    }
}

static void begin_loss(uint32_t point)
{
    set_notice((uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0) / NS_PER_MS, point);
}

uint32_t loss_point(void)
{
    return LOSS->point;
}

bool loss_bars_root(void)
{
    return own_inode(PYTHON_LOST_OBJECTS, false) != NULL;
}

/* The interpreter is gone. A loss of objects replaces an earlier one of variables alone. */
static void record_loss(uint32_t point)
{
    char number[12];
    const bool had_objects = own_inode(PYTHON_HAS_OBJECTS, false) != NULL && !is_planned();
    own_remove(PYTHON_HAS_OBJECTS);
    if (LOSS->lost_ms != 0 && loss_bars_root())
        return;
    if (had_objects || LOSS->lost_ms == 0 || (LOSS->point == 0 && point != 0))
        begin_loss(point);
    (void)snprintf(number, sizeof number, "%u", point);
    if (had_objects)
        own_link(PYTHON_LOST_OBJECTS, number);
}

void loss_note_arrival(void)
{
    const struct inode *link = own_inode(PYTHON_LOST_OBJECTS, false);
    if (link != NULL)
        begin_loss(S_ISLNK(link->mode) ? (uint32_t)strtoull(link->target, NULL, 10) : 0);
    if (own_inode(PYTHON_HAS_OBJECTS, false) != NULL)
        record_loss(0);
}

bool loss_take_news(void)
{
    const bool has_news = LOSS->has_news;
    if (has_news)
        LOSS->has_news = false;
    return has_news;
}

static void describe_loss(const char *how, char *sentence, size_t bytes)
{
    const int64_t own_result = LOSS->stage == LOSS_DECIDED ? LOSS->result : 0;
    const int64_t result = loss_bars_root() && LOSS->point != 0 ? LOSS->point : own_result;
    const int used = snprintf(sentence, bytes,
                              "The world's Python has ended %s. Its objects are gone, files stay, "
                              "and it restarts on next use. ",
                              how);
    if (result > 0)
        (void)snprintf(sentence + used, bytes - (size_t)used,
                       "To bring all objects back: eidolon object restore DIR %ld", result);
    else
        (void)snprintf(sentence + used, bytes - (size_t)used,
                       "No restore point was kept: %s. For earlier ones: eidolon history DIR",
                       obstacle_of(result));
    if (is_planned() && result > 0)
        (void)snprintf(sentence, bytes,
                       "The world's Python has stopped for `eidolon object upgrade`. Its programs "
                       "have ended, and its objects move to the new one.");
    record_loss(result > 0 ? (uint32_t)result : 0);
}

void loss_report(const struct process *process, char *sentence, size_t bytes)
{
    char how[32];
    const bool by_signal = (process->status & 127) != 0, is_shared = jobs_is_shared(process);
    const bool is_loss = is_shared && !LOSS->is_unused, was_planned = is_planned();
    (void)snprintf(how, sizeof how, "%s %d", by_signal ? "by signal" : "with status",
                   by_signal ? process->status & 127 : process->status >> 8 & 255);
    if (is_loss)
        describe_loss(how, sentence, bytes);
    else if (is_shared)
        (void)snprintf(sentence, bytes,
                       "The world's Python has ended %s, before it had any objects. It restarts "
                       "on next use.",
                       how);
    else
        (void)snprintf(
            sentence, bytes,
            "This plant's Python has ended %s. The variables of its session are gone, "
            "and its control loops have stopped. For restore points: eidolon history DIR",
            how);
    loss_log_event(sentence, is_loss && !was_planned);
    if (is_shared) {
        notice_put_of_world(NOTICE_ALARMS, ""); /* they come back with their objects */
        LOSS->stage = LOSS_NONE;
        LOSS->process = 0;
    }
}

int64_t loss_report_crash(uint64_t signal, uint64_t buffer, uint64_t bytes)
{
    char place[PYTHON_CRASH_PLACE_BYTES] = "", sentence[PYTHON_SENTENCE_BYTES];
    const struct session *session = seats_session();
    if (!process_current()->is_builtin || signal >= SIGNALS)
        return -EINVAL;
    if (!program_take(place, buffer, bytes < sizeof place ? bytes : sizeof place - 1))
        return -EFAULT;
    (void)snprintf(sentence, sizeof sentence,
                   "Python code%s%s has crashed with signal %lu%s%s; objects and other programs "
                   "continue",
                   session != NULL ? " of the session " : "",
                   session != NULL ? session_name(session) : "", signal,
                   place[0] != 0 ? " at " : "", place);
    loss_log_event(sentence, false);
    return 0;
}

void loss_acknowledge(void)
{
    loss_finish_upgrade();
    set_notice(0, 0);
    if (!loss_bars_root())
        return;
    own_remove(PYTHON_LOST_OBJECTS);
    LOSS->has_news = true;
    jobs_note_news();
}

void loss_note_restored(uint64_t number)
{
    if (LOSS->is_upgrading && !jobs_have_interpreter()) /* the new one has ended, too */
        return;
    if (number == LOSS->point || LOSS->point == 0)
        loss_acknowledge();
}

/* --- A planned end ---------------------------------------------------------------------------- */

static void end_in_copy(void)
{
    LOSS->is_unused = true;
    for (struct process *one = processes_next(NULL); one != NULL; one = processes_next(one)) {
        if (one->is_builtin)
            process_end(one, SIGKILL);
    }
}

const char *loss_begin_upgrade(void)
{
    struct process *process = jobs_shared_process();
    if (abi_info()->history == ABI_HISTORY_STILL) {
        end_in_copy();
        return NULL;
    }
    if (LOSS->lost_ms != 0 || process == NULL || process->ending || LOSS->is_unused)
        return "the world's Python has just ended by itself";
    if (plants_count() > 0)
        return OBJECT_UPGRADE_BUSY;
    LOSS->is_upgrading = true;
    process_end(process, SIGKILL);
    return NULL;
}

const char *loss_query_upgrade(void)
{
    return is_planned() ? OBJECT_UPGRADE_BUSY : LOSS->is_upgrading ? NULL : OBJECT_UPGRADE_NONE;
}

void loss_finish_upgrade(void)
{
    if (is_planned())
        return;
    LOSS->is_upgrading = false;
    set_notice(LOSS->lost_ms, LOSS->point);
}

bool loss_is_upgrading(void)
{
    return LOSS->is_upgrading;
}

const char *loss_refusal_for(const struct session *session)
{
    if (!LOSS->is_upgrading || strcmp(session_name(session), OBJECT_RESTORE_SESSION) == 0)
        return NULL;
    return "The world's Python is being upgraded, so nothing was run. Try again later. If the "
           "upgrade was interrupted: eidolon object upgrade DIR\n";
}
