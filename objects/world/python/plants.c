#include "objects/world/python/plants.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/session/session.h"
#include "objects/world/python/jobs.h"
#include "objects/world/python/limits.h"
#include "objects/world/python/seats.h"

#define NS_PER_MS 1000000ull

struct plant {
    enum {
        PLANT_FREE,
        PLANT_IS_PARTING,
        PLANT_STARTS,
        PLANT_READY,
        PLANT_SERVES,
        PLANT_LEAVES
    } stage;
    int process;             /* 0: not yet, or no more */
    struct session *session; /* NULL once it leaves */
    uint32_t number;         /* of that, as the fact SESSION */
    bool has_new_history;
    uint64_t end_ns;     /* when its process is ended, if it leaves or is still pressed to */
    uint64_t pressed_ns; /* last */
    uint64_t reserved[3];
};

static struct plant *plants; /* PYTHON_PLANTS_MAX, from the first one on */
static unsigned plants_used; /* none stands behind so many */

#define PLANTS_END (plants + plants_used)

static struct plant *plant_of(const struct session *session)
{
    struct plant *plant = plants;
    while (plant < PLANTS_END && plant->session != session)
        plant++;
    return session != NULL && plant < PLANTS_END ? plant : NULL;
}

static struct plant *own_plant(void)
{
    struct plant *plant = plants;
    while (plant < PLANTS_END && plant->process != process_current()->id)
        plant++;
    return plant < PLANTS_END ? plant : NULL;
}

static void set_free(struct plant *plant)
{
    *plant = (struct plant){.stage = PLANT_FREE};
    while (plants_used > 0 && plants[plants_used - 1].stage == PLANT_FREE)
        plants_used--;
}

int plants_process_of(const struct session *session)
{
    const struct plant *plant = plant_of(session);
    return plant == NULL ? 0 : plant->stage == PLANT_SERVES ? plant->process : PLANT_PARTS;
}

uint32_t plants_own_session(void)
{
    return own_plant() == NULL ? 0 : own_plant()->number;
}

unsigned plants_count(void)
{
    unsigned count = 0;
    for (const struct plant *plant = plants; plant < PLANTS_END; plant++)
        count += plant->stage != PLANT_FREE;
    return count;
}

/* --- Coming ----------------------------------------------------------------------------------- */

int64_t plants_part(void)
{
    struct session *session = seats_session();
    if (session == NULL || plant_of(session) != NULL)
        return -EINVAL;
    if (plants == NULL)
        plants = calloc(PYTHON_PLANTS_MAX, sizeof *plants);
    if (plants == NULL)
        return -ENOSPC;
    struct plant *plant = plants;
    while (plant < PLANTS_END && plant->stage != PLANT_FREE)
        plant++;
    if (plant == plants + PYTHON_PLANTS_MAX)
        return -ENOSPC;
    int64_t error = jobs_call_others_back();
    if (error != 0)
        return error;
    plants_used += plant == PLANTS_END;
    *plant = (struct plant){
        .stage = PLANT_IS_PARTING, .session = session, .number = session_thread(session)->number};
    return 0;
}

/* That which the caller's session is about to get; NULL: there is none. */
static struct plant *coming_plant(void)
{
    struct plant *plant = plant_of(seats_session());
    bool is_coming = plant != NULL && plant->stage != PLANT_SERVES;
    return is_coming && process_current()->is_builtin && own_plant() == NULL ? plant : NULL;
}

/* Until it asks for a job, its first task works for the session: it imports what that has. */
static void start(struct plant *plant)
{
    char reason[PYTHON_SENTENCE_BYTES];
    struct process *process = jobs_start_interpreter(reason);
    plant->stage = PLANT_STARTS;
    if (process == NULL)
        return;
    plant->process = process->id;
    process->first->seat.session = plant->session;
}

int64_t plants_plant(void)
{
    struct plant *plant = coming_plant();
    if (plant != NULL && plant->stage == PLANT_IS_PARTING)
        start(plant);
    space_enter(process_current()->space); /* loading has entered another */
    while (plant != NULL && plant->process != 0 && plant->stage == PLANT_STARTS) {
        int64_t error = task_wait(plant, ABI_NEVER);
        if (error != 0)
            return error;
        plant = coming_plant();
    }
    if (plant == NULL || plant->process == 0)
        return plant == NULL ? -EINVAL : -ECHILD;
    plant->stage = PLANT_SERVES;
    jobs_call_own_back();
    return 0;
}

int64_t plants_stay(void)
{
    if (coming_plant() == NULL)
        return -EINVAL;
    plants_forget(seats_session());
    return 0;
}

bool plants_take_news(struct python_job *news)
{
    struct plant *plant = own_plant();
    if (plant->stage == PLANT_STARTS) {
        seats_leave(task_current());
        strcpy(task_current()->name, "plant"); /* `pkill eidolon` is not meant for it */
        strcpy(process_current()->name, "plant");
        plant->stage = PLANT_READY;
        task_event(plant);
    }
    bool leaves = plant->stage == PLANT_LEAVES, has_news = leaves || plant->has_new_history;
    plant->has_new_history = false;
    *news = (struct python_job){.kind = leaves ? PYTHON_JOB_FORGET : PYTHON_JOB_HISTORY,
                                .session = plant->number};
    return has_news;
}

void plants_begin_history(void)
{
    for (struct plant *plant = plants; plant < PLANTS_END; plant++)
        plant->has_new_history = plant->process != 0;
}

/* --- Going ------------------------------------------------------------------------------------ */

static void end_process(const struct plant *plant)
{
    signal_send(process_of(plant->process), NULL, SIGKILL);
}

void plants_press(const struct session *session)
{
    struct plant *plant = plant_of(session);
    uint64_t now_ns = abi_clock();
    if (plant == NULL || plant->stage != PLANT_SERVES)
        return;
    if (plant->pressed_ns == 0 || now_ns - plant->pressed_ns > PYTHON_PLANT_END_MS * NS_PER_MS)
        plant->end_ns = now_ns + PYTHON_PLANT_END_MS * NS_PER_MS;
    plant->pressed_ns = now_ns;
    if (now_ns >= plant->end_ns)
        end_process(plant);
}

void plants_forget(const struct session *session)
{
    struct plant *plant = plant_of(session);
    if (plant == NULL)
        return;
    jobs_note_news();
    if (plant->process == 0) {
        set_free(plant);
        return;
    }
    if (plant->stage != PLANT_SERVES)
        end_process(plant);
    plant->stage = PLANT_LEAVES;
    plant->session = NULL;
    plant->end_ns = abi_clock() + PYTHON_PLANT_END_MS * NS_PER_MS;
}

static void bury(struct plant *plant, struct process *process)
{
    if (plant->stage == PLANT_SERVES)
        jobs_lose_interpreter(process);
    process_reap(process, false);
    plant->process = 0;
    if (plant->stage >= PLANT_SERVES)
        set_free(plant);
    else
        task_event(plant);
}

uint64_t plants_poll(uint64_t now_ns)
{
    uint64_t due_ns = ABI_NEVER;
    for (struct plant *plant = plants; plant < PLANTS_END; plant++) {
        struct process *process = plant->process == 0 ? NULL : process_of(plant->process);
        if (process != NULL && process->ended)
            bury(plant, process);
        else if (plant->stage == PLANT_LEAVES && now_ns >= plant->end_ns)
            end_process(plant);
        else if (plant->stage == PLANT_LEAVES && plant->end_ns < due_ns)
            due_ns = plant->end_ns;
    }
    return due_ns;
}
