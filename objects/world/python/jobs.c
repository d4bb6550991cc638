/* A job is posted, taken by the interpreter, joined by one of its threads, and completed. It holds
 * all the posting thread's state, so a live update can restart that thread. */
#include "objects/world/python/jobs.h"

#include <asm-generic/errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/gates.h"
#include "objects/core/language.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/session/exec.h"
#include "objects/session/failures.h"
#include "objects/session/input.h"
#include "objects/session/places.h"
#include "objects/session/session.h"
#include "objects/world/python/installation.h"
#include "objects/world/python/limits.h"
#include "objects/world/python/loss.h"
#include "objects/world/python/plants.h"
#include "objects/world/python/python.h"
#include "objects/world/python/seats.h"
#include "objects/world/python/streams.h"
#include "objects/world/run/run_start.h"
#include "objects/world/services/own_text.h"

struct job {
    struct thread *thread; /* that posted it; NULL: a free place */
    enum { JOB_POSTED, JOB_TAKEN, JOB_JOINED, JOB_DONE } stage;
    enum python_job_kind kind;
    char *source; /* from malloc, until it is joined */
    size_t source_bytes;
    int status;
    bool ends_session;
    bool awaits_start; /* it was posted while the interpreter was ending: the next one takes it */
    uint64_t reserved[2];
};

struct python {
    int process; /* of the shared interpreter; 0: it does not run */
    bool has_stalls;
    bool has_new_history; /* the interpreter is still to hear of it */
    struct job jobs[PYTHON_JOBS_MAX];
    uint32_t forgotten[SESSIONS_MAX]; /* sessions of which it is still to hear that they ended */
    char typed[1 + VIEWER_LINE_BYTES_MAX];
    uint64_t reserved[16];
};

static struct python *python; /* from malloc; NULL: the world has no interpreter */

static_assert(sizeof(struct python_session) <= LANGUAGE_SESSION_BYTES, "it fits into its session");

#define JOBS_END (python->jobs + PYTHON_JOBS_MAX)

struct python_session *python_session_of(struct session *session)
{
    return session_language_state(session);
}

static struct session *next_session(const struct session *previous)
{
    struct session *session = sessions_next(previous);
    while (session != NULL && session_language(session) != &language_python)
        session = sessions_next(session);
    return session;
}

/* `thread` NULL: a free place. NULL: there is none. */
static struct job *job_of(const struct thread *thread)
{
    struct job *job = python->jobs;
    while (job < JOBS_END && job->thread != thread)
        job++;
    return job < JOBS_END ? job : NULL;
}

static void finish(struct job *job, int status)
{
    free(job->source);
    job->source = NULL;
    job->stage = JOB_DONE;
    job->status = status;
    thread_wake(job->thread);
}

/* --- The interpreter's life ------------------------------------------------------------------- */

static void fail(struct job *job, const char *sentence)
{
    struct thread *thread = job->thread;
    failure_keep(thread, sentence, strlen(sentence));
    if (thread->exec == NULL || !exec_offer_last(thread->exec, sentence, strlen(sentence)))
        session_print(thread->session, sentence, strlen(sentence));
    finish(job, 1);
}

/* Only from a thread. */
struct process *jobs_start_interpreter(char *reason)
{
    char program[INSTALLATION_PATH_BYTES], request[2 * INSTALLATION_PATH_BYTES];
    const int bytes = snprintf(request, sizeof request, "a%s%ca" PYTHON_SERVES "%ceHOME=/%cd/",
                               installation_program(program), 0, 0, 0);
    int status;
    struct file *const files[3] = {streams_file(STREAM_OUTPUT), NULL, streams_file(STREAM_ERRORS)};
    struct process *process = NULL;
    (void)snprintf(reason, PYTHON_SENTENCE_BYTES,
                   "Python cannot start: the world's memory is full\n");
    if (files[0] != NULL && files[2] != NULL)
        process =
            run_start(request, (size_t)bytes + 1, files, reason, PYTHON_SENTENCE_BYTES, &status);
    else if (files[0] != NULL || files[2] != NULL)
        file_release(files[0] != NULL ? files[0] : files[2]);
    if (process != NULL)
        process->is_builtin = true;
    return process;
}

static void take_as_shared(const struct process *process)
{
    python->process = process->id;
    loss_note_start();
}

static void start(struct job *job)
{
    char reason[PYTHON_SENTENCE_BYTES];
    const struct process *process = jobs_start_interpreter(reason);
    if (process == NULL)
        fail(job, reason);
    else
        take_as_shared(process);
}

struct process *jobs_shared_process(void)
{
    return python == NULL ? NULL : process_of(python->process);
}

bool jobs_is_shared(const struct process *process)
{
    return python != NULL && process->id == python->process;
}

/* Has it the session's names? */
static bool holds(const struct process *process, const struct session *session)
{
    int own = plants_process_of(session);
    return own > 0 ? own == process->id : jobs_is_shared(process);
}

void jobs_lose_interpreter(const struct process *process)
{
    char sentence[PYTHON_SENTENCE_BYTES];
    bool is_shared = jobs_is_shared(process);
    loss_report(process, sentence, sizeof sentence - 1);
    memcpy(sentence + strlen(sentence), "\n", 2);
    for (struct session *session = next_session(NULL); session != NULL;
         session = next_session(session)) {
        struct python_session *own = python_session_of(session);
        if (!holds(process, session))
            continue;
        if (!is_shared && job_of(session_thread(session)) == NULL) { /* nobody would be notified */
            failure_keep(session_thread(session), sentence, strlen(sentence));
            session_print(session, sentence, strlen(sentence));
        }
        for (struct job *job = python->jobs; job < JOBS_END; job++) {
            if (job->thread == NULL || job->thread->session != session || job->stage == JOB_DONE)
                continue;
            if (job->awaits_start && job->stage == JOB_POSTED)
                thread_wake(job->thread);
            else
                fail(job, sentence);
        }
        if (is_shared)
            plants_forget(session);
        if (!loss_is_upgrading())
            own->has_names = own->is_known = false;
        own->charge = 0;
    }
}

void jobs_abandon_own(int status)
{
    const struct thread *face = seats_face();
    struct job *job = face == NULL ? NULL : job_of(face);
    if (job != NULL && job->stage == JOB_JOINED) {
        fail(job, "This program had ended the world's Python, and does not continue.\n");
        job->status = (status & 127) != 0 ? 128 + (status & 127) : status >> 8 & 255;
    }
    seats_leave(task_current());
}

void jobs_start_shared(void)
{
    char reason[PYTHON_SENTENCE_BYTES];
    const struct process *process = python->process == 0 ? jobs_start_interpreter(reason) : NULL;
    if (process != NULL)
        take_as_shared(process);
}

bool jobs_have_interpreter(void)
{
    return python->process != 0;
}

static void bury(struct process *process)
{
    const bool was_used = loss_is_used();
    jobs_lose_interpreter(process);
    python->process = 0;
    process_reap(process, false);
    installation_sweep();
    memset(python->forgotten, 0, sizeof python->forgotten);
    if (was_used && loss_bars_root())
        ahead_restart(); /* so that callers of the objects learn what has happened */
}

void jobs_note_news(void)
{
    task_event(python);
}

char *jobs_room_for_typed(void)
{
    return python->typed;
}

void jobs_note_stall(void)
{
    python->has_stalls = true;
}

static uint64_t end_stalls(uint64_t now_ns)
{
    uint64_t due_ns = ABI_NEVER;
    for (struct session *session = next_session(NULL); session != NULL;
         session = next_session(session)) {
        uint64_t stall_ns = python_session_of(session)->stall_ns;
        if (stall_ns > now_ns && stall_ns < due_ns)
            due_ns = stall_ns;
        else if (stall_ns != 0 && stall_ns <= now_ns)
            threads_wake_all(session_screen(session));
    }
    python->has_stalls = due_ns != ABI_NEVER;
    return due_ns;
}

uint64_t python_poll(uint64_t now_ns)
{
    if (python == NULL)
        return ABI_NEVER;
    struct process *process = process_of(python->process);
    if (process != NULL && process->ended)
        bury(process);
    uint64_t plants_due_ns = plants_poll(now_ns), places_due_ns = places_poll(now_ns);
    uint64_t due_ns = plants_due_ns < places_due_ns ? plants_due_ns : places_due_ns;
    uint64_t loss_due_ns = loss_poll(now_ns);
    due_ns = loss_due_ns < due_ns ? loss_due_ns : due_ns;
    execs_poll();
    uint64_t stalls_due_ns = python->has_stalls ? end_stalls(now_ns) : ABI_NEVER;
    return stalls_due_ns < due_ns ? stalls_due_ns : due_ns;
}

/* --- The interpreter's side ------------------------------------------------------------------- */

/* Is it for the current task's process? */
static bool is_own(const struct job *job)
{
    const struct session *session = job->thread->session;
    return plants_process_of(session) != PLANT_PARTS && holds(process_current(), session);
}

/* What the shared interpreter is to hear of; it has then. False: there is nothing. */
static bool take_news(struct python_job *news)
{
    if (python->has_new_history) {
        python->has_new_history = false;
        *news = (struct python_job){.kind = PYTHON_JOB_HISTORY};
        return true;
    }
    if (loss_take_news()) {
        *news = (struct python_job){.kind = PYTHON_JOB_LOSS_ENDS};
        return true;
    }
    for (uint32_t *ended = python->forgotten; ended < python->forgotten + SESSIONS_MAX; ended++) {
        if (*ended == 0)
            continue;
        *news = (struct python_job){.kind = PYTHON_JOB_FORGET, .session = *ended};
        *ended = 0;
        return true;
    }
    return false;
}

/* The oldest one. False: none waits. */
static bool take_job(struct python_job *news)
{
    struct job *job = NULL;
    for (struct job *one = python->jobs; one < JOBS_END; one++) {
        bool waits = one->thread != NULL && one->stage == JOB_POSTED && is_own(one);
        if (waits && (job == NULL || (int32_t)(one->thread->number - job->thread->number) < 0))
            job = one;
    }
    if (job == NULL)
        return false;
    const struct thread *thread = job->thread;
    *news = (struct python_job){.kind = job->kind,
                                .number = thread->number,
                                .session = session_thread(thread->session)->number,
                                .source_bytes = (uint32_t)job->source_bytes,
                                .is_own = thread->kind == THREAD_SESSION};
    job->stage = JOB_TAKEN;
    python_session_of(thread->session)->is_known = jobs_is_shared(process_current());
    return true;
}

/* Ended sessions come first: their memory and ports may be needed. */
int64_t jobs_take(uint64_t to, uint64_t bytes)
{
    struct python_job news = {0};
    bool is_shared = jobs_is_shared(process_current());
    if (!process_current()->is_builtin || bytes != sizeof news)
        return -EINVAL;
    if (!program_give(to, &news, sizeof news)) /* before anything is taken */
        return -EFAULT;
    while (!(is_shared ? take_news(&news) : plants_take_news(&news)) && !take_job(&news)) {
        int64_t error = task_wait(python, ABI_NEVER);
        if (error != 0)
            return error;
    }
    return program_give(to, &news, sizeof news) ? 0 : -EFAULT;
}

int64_t jobs_join(uint32_t number, uint64_t to, uint64_t bytes)
{
    struct thread *thread = seats_find_face(number);
    struct job *job = thread == NULL || !process_current()->is_builtin ? NULL : job_of(thread);
    if (job == NULL || job->stage != JOB_TAKEN || !is_own(job))
        return -ESRCH;
    if (!program_give(to, job->source, bytes < job->source_bytes ? bytes : job->source_bytes))
        return -EFAULT;
    free(job->source);
    job->source = NULL;
    job->stage = JOB_JOINED;
    if (jobs_is_shared(process_current()))
        loss_note_use();
    seats_take(thread);
    return 0;
}

int64_t jobs_done(int status, bool ends_session)
{
    struct thread *thread = process_current()->is_builtin ? seats_face() : NULL;
    struct job *job = thread == NULL ? NULL : job_of(thread);
    if (thread == thread_current()) { /* one that a program started */
        seats_leave(task_current());
        return 0;
    }
    if (job == NULL || job->stage != JOB_JOINED)
        return -ESRCH;
    if (ends_session && session_count_threads(thread->session) > 0)
        return -EBUSY;
    job->ends_session = ends_session;
    finish(job, status & 255);
    seats_leave(task_current());
    return 0;
}

static bool is_fellow(const struct task *task)
{
    return task != task_current() && task->process == process_current() &&
           task->seat.session == seats_session();
}

int64_t jobs_call_others_back(void)
{
    const struct thread *face = seats_face(), *prompt = session_thread(seats_session());
    if (!jobs_is_shared(process_current()) || face == NULL || job_of(face) == NULL)
        return -EINVAL;
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        if (is_fellow(task) && (task->seat.face != prompt || prompt->running))
            return -EBUSY;
    }
    for (struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        if (is_fellow(task))
            seats_leave(task);
    }
    for (struct job *job = python->jobs; job < JOBS_END; job++) {
        bool is_other = job->thread != NULL && job->thread != face;
        if (is_other && job->thread->session == face->session && job->stage != JOB_DONE)
            job->stage = JOB_POSTED;
    }
    return 0;
}

void jobs_call_own_back(void)
{
    struct job *job = seats_face() == NULL ? NULL : job_of(seats_face());
    python_session_of(seats_session())->is_known = false;
    if (job != NULL) {
        job->stage = JOB_POSTED;
        job->source_bytes = 0;
    }
    seats_leave(task_current());
    task_event(python);
}

/* --- The sessions' side ----------------------------------------------------------------------- */

static void park(const void *awaited)
{
    if (threads_rest)
        thread_rest(NULL, REST_PROGRAM);
    else
        (void)thread_park(awaited, ABI_NEVER);
}

static bool interpreter_is_ending(void)
{
    const struct process *process = process_of(python->process);
    return process != NULL && process->ending;
}

static void start_if_needed(struct job *job)
{
    const bool is_for_shared = plants_process_of(job->thread->session) == 0;
    job->awaits_start = is_for_shared && interpreter_is_ending();
    const char *refusal = loss_refusal_for(job->thread->session);
    if (refusal != NULL)
        fail(job, refusal);
    else if (is_for_shared && python->process == 0)
        start(job);
}

/* `source` is taken. */
static struct job *post(enum python_job_kind kind, char *source, size_t bytes)
{
    struct job *job = job_of(NULL);
    CHECK(job != NULL); /* there is one for each thread that can post */
    *job = (struct job){
        .thread = thread_current(), .kind = kind, .source = source, .source_bytes = bytes};
    start_if_needed(job);
    task_event(python);
    return job;
}

/* Returns what is left of it; its place is free. */
static struct job wait_until_done(struct job *job, const void *awaited)
{
    while (job->stage != JOB_DONE) {
        if (!job->awaits_start || interpreter_is_ending())
            park(awaited);
        else
            start_if_needed(job);
    }
    struct job done = *job;
    *job = (struct job){.thread = NULL};
    struct thread *thread = thread_current();
    thread->running = thread->ending = thread->interrupted = false;
    return done;
}

static int run(struct session *session, char *source, size_t bytes)
{
    struct thread *thread = thread_current();
    (void)session;
    if (source != NULL) {
        thread->running = true;
        thread_set_runs(thread, source, bytes);
    }
    struct job *job = source == NULL ? job_of(thread) : post(PYTHON_JOB_PROGRAM, source, bytes);
    return wait_until_done(job, job).status;
}

/* A failed prompt is retried only on new input, not on buffered input. */
static void wait_for_new_input(struct session *session)
{
    char keys[256];
    while (session_take_keys(session, keys, sizeof keys) > 0) {
    }
    while (!session_input_waits(session, true))
        park(session_input_event(session));
}

/* The interpreter has a thread for a prompt from its first viewer on. */
static void converse(struct session *session)
{
    for (struct job *job = job_of(thread_current());; job = NULL) {
        if (job == NULL) {
            session_set_busy(session, false);
            while (session_count_viewers(session) == 0)
                park(session_input_event(session));
            job = post(PYTHON_JOB_PROMPT, NULL, 0);
        }
        if (wait_until_done(job, session_input_event(session)).ends_session) {
            session_end(session);
        } else {
            session_set_busy(session, false);
            wait_for_new_input(session);
        }
    }
}

static void interrupt(struct thread *thread)
{
    const struct job *job = job_of(thread);
    if (job == NULL ? thread->kind != THREAD_PROGRAM : job->stage < JOB_JOINED)
        thread->interrupted = true;
    else
        seats_interrupt(thread);
}

static bool stop(struct session *session)
{
    seats_end_processes(session);
    plants_press(session);
    return false;
}

static void forget(struct session *session)
{
    struct python_session *own = python_session_of(session);
    struct job *job = job_of(session_thread(session));
    if (job != NULL) {
        free(job->source);
        *job = (struct job){.thread = NULL};
    }
    seats_clear(session);
    plants_forget(session);
    if (own->is_known) {
        python->forgotten[session_number(session)] = session_thread(session)->number;
        task_event(python);
    }
    path_set(&own->cwd, (struct path){0});
    *own = (struct python_session){.has_names = false};
}

static bool has_names(struct session *session)
{
    return python_session_of(session)->has_names;
}

static char *new_source(size_t bytes)
{
    return malloc(bytes);
}

static void free_source(char *source)
{
    free(source);
}

static bool may_wait(void)
{
    return false;
}

KEPT(160)
const struct language language_python = {.converse = converse,
                                         .run = run,
                                         .new_source = new_source,
                                         .free_source = free_source,
                                         .interrupt = interrupt,
                                         .may_wait = may_wait,
                                         .has_names = has_names,
                                         .forget = forget,
                                         .stop = stop};

void python_look_for_interpreter(void)
{
    if (python != NULL || own_inode(PYTHON_PROGRAM, true) == NULL)
        return;
    budget_add_session_stacks();
    python = calloc(1, sizeof *python);
    if (python == NULL)
        return;
    sessions_init(&language_python);
    installation_note_arrival();
    loss_note_arrival();
}

/* Jobs of then must not begin in a copy that is only read. */
static void withhold_jobs(void)
{
    for (struct job *job = python->jobs; job < JOBS_END; job++) {
        if (job->thread != NULL && job->stage < JOB_JOINED)
            job->stage = JOB_JOINED;
    }
}

void python_begin_history(void)
{
    if (python == NULL)
        return;
    python->has_new_history = python->process != 0;
    plants_begin_history();
    loss_begin_history();
    if (abi_info()->history == ABI_HISTORY_STILL) {
        seats_pause();
        withhold_jobs();
    }
    task_event(python);
}

bool python_is_there(void)
{
    return python != NULL;
}
