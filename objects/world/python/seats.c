#include "objects/world/python/seats.h"

#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/session/exec.h"
#include "objects/session/session.h"
#include "objects/world/python/jobs.h"
#include "objects/world/python/limits.h"
#include "objects/world/python/python.h"

struct thread *seats_find_face(uint64_t number)
{
    struct thread *thread = threads_next(NULL);
    while (thread != NULL && (thread->number != number || thread->session == NULL))
        thread = threads_next(thread);
    return thread;
}

struct session *seats_find_session(uint64_t number)
{
    struct session *session = sessions_next(NULL);
    while (session != NULL && session_thread(session)->number != number)
        session = sessions_next(session);
    return session;
}

struct session *seats_session(void)
{
    return task_current()->seat.session;
}

struct thread *seats_face(void)
{
    const struct seat *seat = &task_current()->seat;
    bool lasts = seat->face != NULL && seat->face->number == seat->face_number &&
                 seat->face->state != THREAD_FREE;
    return lasts ? seat->face : NULL;
}

/* --- Coming and going ------------------------------------------------------------------------- */

void seats_take(struct thread *face)
{
    struct task *task = task_current();
    struct path *dir = &python_session_of(face->session)->cwd;
    if (dir->inode == NULL)
        path_set(dir, task->process->root);
    task->seat = (struct seat){
        .session = face->session, .face = face, .cwd = dir, .face_number = face->number};
    task->thread->exec = face->exec;
    task->thread->sent = face->sent;
    task->thread->at_prompt = true;
    if (face->interrupted)
        seats_interrupt(face);
    face->interrupted = false;
}

void seats_hand_on(struct task *child)
{
    const struct task *task = task_current();
    struct thread *thread = child->thread;
    if (task->seat.session == NULL)
        return;
    child->seat = task->seat;
    thread->at_prompt = true;
    if (!child->process->is_builtin) {
        child->seat.cwd = NULL;
        thread->exec = task->thread->exec;
        thread->sent = task->thread->sent;
        return;
    }
    child->seat.face = thread;
    child->seat.face_number = thread->number;
    thread->session = task->seat.session;
    thread->exec = exec_of_threads();
}

void seats_leave(struct task *task)
{
    task->seat = (struct seat){.session = NULL};
    task->thread->session = NULL;
    task->thread->exec = NULL;
    thread_wake(task->thread);
}

void seats_clear(const struct session *session)
{
    for (struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        if (task->seat.session == session)
            seats_leave(task);
    }
}

/* --- Interrupts ------------------------------------------------------------------------------- */

/* As at a terminal, what has a group of its own is spared. */
static bool is_in_front(const struct task *task)
{
    const struct process *leader = process_of(task->process->pgid);
    return task == task->process->first && !task->process->is_builtin && leader != NULL &&
           leader->is_builtin;
}

void seats_interrupt(struct thread *face)
{
    for (struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        if (task->seat.face != face || task->seat.face_number != face->number)
            continue;
        if (task->process->is_builtin)
            signal_send(task->process, task,
                        face->ending ? PYTHON_SIGNAL_END : PYTHON_SIGNAL_INTERRUPT);
        else if (is_in_front(task))
            signal_send(task->process, NULL, face->ending ? SIGKILL : SIGINT);
    }
}

void seats_end_processes(const struct session *session)
{
    for (struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        if (task->seat.session == session && is_in_front(task))
            signal_send(task->process, NULL, SIGKILL);
    }
}

/* Python makes the call again, and finds that its socket has no file. */
void seats_note_close(const struct file *file)
{
    for (struct task *task = process_current()->first; task != NULL; task = task->next) {
        if ((task->held[0] == file || task->held[1] == file) && S_ISSOCK(file->kind->mode))
            signal_send(task->process, task, PYTHON_SIGNAL_WAKE);
    }
}

void seats_pause(void)
{
    for (struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        const struct process *process = task->process;
        if (!process->is_builtin || process->actions[PYTHON_SIGNAL_STAND].handler <= HANDLER_IGNORE)
            continue;
        task->thread->running = false;
        if (task->seat.session != NULL || strcmp(task->name, PYTHON_CALLS_THREAD) == 0)
            signal_send(task->process, task, PYTHON_SIGNAL_STAND);
    }
}

/* --- Memory ----------------------------------------------------------------------------------- */

static uint64_t reserve_bytes(void)
{
    uint64_t share = budget_program_frames_max() * PAGE_BYTES / PYTHON_RESERVE_SHARE;
    return share < PYTHON_RESERVE_BYTES_MAX ? share : PYTHON_RESERVE_BYTES_MAX;
}

static uint64_t charge(void)
{
    return seats_session() == NULL ? 0 : python_session_of(seats_session())->charge;
}

bool seats_may_take(uint64_t bytes)
{
    uint64_t free = budget_program_room() * PAGE_BYTES, reserve = reserve_bytes();
    bool reads_line = seats_face() != NULL && !seats_face()->running;
    uint64_t share = reserve / PYTHON_SESSION_SHARE, leaves = reserve;
    bool is_modest =
        thread_current()->is_control || bytes <= PYTHON_CALLS_BYTES || charge() + bytes <= share;
    if (bytes < PYTHON_ARENA_BYTES && is_modest)
        leaves = PYTHON_LAST_BYTES;
    else if (bytes < PYTHON_ARENA_BYTES && (reads_line || thread_current()->at_prompt))
        leaves = share; /* what is typed in a full session leaves room for a new one */
    if (free < bytes + leaves)
        return false;
    if (seats_session() != NULL)
        python_session_of(seats_session())->charge += bytes;
    return true;
}

void seats_give_back(uint64_t bytes)
{
    if (seats_session() != NULL)
        python_session_of(seats_session())->charge -= bytes < charge() ? bytes : charge();
}

uint64_t seats_report_memory(enum python_fact fact)
{
    switch (fact) {
    case PYTHON_FACT_MEMORY:
        return budget_program_frames_max() * PAGE_BYTES;
    case PYTHON_FACT_MEMORY_USED:
        return (budget_program_frames_max() - budget_program_room()) * PAGE_BYTES;
    case PYTHON_FACT_RESERVE:
        return reserve_bytes();
    case PYTHON_FACT_CHARGE:
        return charge();
    default:
        return reserve_bytes() / PYTHON_SESSION_SHARE;
    }
}
