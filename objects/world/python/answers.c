/* The interpreter's requests (requests.h), but for those about jobs and streams. */
#include <asm-generic/errno.h>
#include <stdio.h>
#include <string.h>

#include "include/abi/cluster.h"
#include "include/condition.h"
#include "include/release.h"
#include "objects/core/abi_calls.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/realtime.h"
#include "objects/linux/process/task.h"
#include "objects/session/failures.h"
#include "objects/session/input.h"
#include "objects/session/notices.h"
#include "objects/session/session.h"
#include "objects/world/boot/arrival.h"
#include "objects/world/python/desktop.h"
#include "objects/world/python/jobs.h"
#include "objects/world/python/loss.h"
#include "objects/world/python/plants.h"
#include "objects/world/python/python.h"
#include "objects/world/python/seats.h"
#include "objects/world/python/streams.h"

#define NS_PER_MS 1000000ull

struct asked {
    enum python_request request;
    uint64_t number, buffer, bytes;
};

/* Returns how many bytes it has; as many as fit are given. */
static int64_t give(const struct asked *asked, const void *from, size_t bytes)
{
    return program_give(asked->buffer, from, bytes < asked->bytes ? bytes : asked->bytes)
               ? (int64_t)bytes
               : -EFAULT;
}

/* --- Sessions and their threads --------------------------------------------------------------- */

static int64_t list(const struct asked *asked)
{
    static const char kinds[THREAD_KINDS][7] = {"prompt", "exec", "thread"};
    struct text text = {0};
    for (const struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread)) {
        bool is_wanted = asked->request == PYTHON_THREADS || thread->kind == THREAD_SESSION;
        if (thread->session == NULL || !is_wanted)
            continue;
        text_add(&text, "%u %s", thread->number, session_name(thread->session));
        if (asked->request == PYTHON_THREADS)
            text_add(&text, " %s %s", kinds[thread->kind], thread->runs);
        text_add(&text, "\n");
    }
    int64_t result = text.failed ? -ENOMEM : give(asked, text.at, text.bytes);
    text_free(&text);
    return result;
}

static int64_t interrupt(const struct asked *asked)
{
    struct thread *thread = seats_find_face(asked->number);
    if (thread == NULL || session_language(thread->session) != &language_python)
        return -ESRCH;
    if (asked->request == PYTHON_END_THREAD)
        thread->ending = thread->running;
    if (thread->kind == THREAD_SESSION)
        (void)session_interrupt(thread->session);
    else
        session_interrupt_thread(thread);
    return 0;
}

static int64_t run_next(uint64_t id)
{
    struct task *task = process_current()->first;
    while (task != NULL && (uint64_t)task->id != id)
        task = task->next;
    if (task == NULL)
        return -ESRCH;
    task->thread->is_light = true; /* or a thread that wakes would pass it */
    thread_run_next(task->thread);
    return 0;
}

static void put_failed_alarms(const char *text, size_t bytes)
{
    char line[ABI_NOTICE_TEXT_BYTES + 1] = "";
    if (bytes > 0)
        (void)snprintf(line, sizeof line, CONDITION_ALARMS_NOTICE "%.*s", (int)bytes, text);
    notice_put_of_world(NOTICE_ALARMS, line);
}

static int64_t put_notice(const struct asked *asked)
{
    struct {
        struct python_notice head;
        char text[ABI_NOTICE_TEXT_BYTES];
    } notice;
    const struct session *session = seats_find_session(asked->number);
    size_t bytes = asked->bytes < sizeof notice ? asked->bytes : sizeof notice;
    if (bytes < sizeof notice.head || !program_take(&notice, asked->buffer, bytes))
        return -EFAULT;
    if (session != NULL)
        notice_put(session, (unsigned)notice.head.key, notice.head.until_ns, notice.text,
                   bytes - sizeof notice.head);
    else if (notice.head.key == 0 && jobs_is_shared(process_current()))
        put_failed_alarms(notice.text, bytes - sizeof notice.head);
    return 0;
}

/* --- The caller's own ------------------------------------------------------------------------- */

static int64_t keep_text(const struct asked *asked, struct thread *face)
{
    char text[FAILURE_BYTES_MAX];
    size_t bytes = asked->bytes < sizeof text ? asked->bytes : sizeof text;
    bool wants_end = asked->request == PYTHON_FAILURE;
    if (!program_take(text, asked->buffer + (wants_end ? asked->bytes - bytes : 0), bytes))
        return -EFAULT;
    if (wants_end)
        failure_keep(face, text, bytes);
    else
        thread_set_runs(face, text, bytes);
    return 0;
}

static int64_t answer_seated(const struct asked *asked)
{
    struct session *session = seats_session();
    struct thread *face = seats_face();
    if (session == NULL || (face == NULL && asked->request != PYTHON_NAME))
        return -ENXIO;
    switch (asked->request) {
    case PYTHON_NAME:
        return give(asked, session_name(session), strlen(session_name(session)));
    case PYTHON_HAS_NAMES:
        python_session_of(session)->has_names = asked->number != 0;
        return 0;
    case PYTHON_BUSY:
        if (face != session_thread(session))
            return -EINVAL;
        face->running = asked->number != 0;
        face->ending = false;
        session_set_busy(session, face->running);
        return 0;
    default:
        return keep_text(asked, face);
    }
}

static int64_t report_of_session(enum python_fact fact)
{
    struct session *session = seats_session();
    unsigned columns, rows;
    if (session == NULL)
        return -ENXIO;
    session_size(session, &columns, &rows);
    switch (fact) {
    case PYTHON_FACT_THREAD:
        return task_current()->seat.face_number;
    case PYTHON_FACT_SESSION:
        return session_thread(session)->number;
    case PYTHON_FACT_COLUMNS:
        return columns;
    case PYTHON_FACT_ROWS:
        return rows;
    case PYTHON_FACT_HAS_TERMINAL:
        return session_has_terminal(session);
    case PYTHON_FACT_TYPED_AHEAD:
        return session_input_waits(session, false);
    default:
        return streams_reads_client();
    }
}

static int64_t report(uint64_t fact)
{
    switch (fact) {
    case PYTHON_FACT_RESUMED:
        return (int64_t)abi_info()->resumed;
    case PYTHON_FACT_RESUME_CAUSE:
        return abi_call(ABI_CALL_CLUSTER, ABI_CLUSTER_RESUME, 0, 0);
    case PYTHON_FACT_EPOCH:
        return abi_call(ABI_CALL_COMMIT, 0, 0, 0);
    case PYTHON_FACT_OFF_NS:
        return (int64_t)abi_info()->off_ns;
    case PYTHON_FACT_RESTORED_NS:
        return (int64_t)arrival_restored_ns();
    case PYTHON_FACT_PLANT:
        return plants_own_session();
    case PYTHON_FACT_PLANTS:
        return plants_count();
    default:
        if (fact <= PYTHON_FACT_READS_CLIENT)
            return report_of_session((enum python_fact)fact);
        return fact <= PYTHON_FACT_SHARE ? (int64_t)seats_report_memory((enum python_fact)fact)
                                         : -EINVAL;
    }
}

/* --- The cluster ------------------------------------------------------------------------------ */

static int64_t report_status(const struct asked *asked)
{
    struct abi_status status = {0};
    if (abi_call(ABI_CALL_STATUS, (uintptr_t)&status, sizeof status, 0) != 0)
        return -EIO;
    return give(asked, &status, sizeof status);
}

static int64_t report_restore_point(const struct asked *asked)
{
    struct abi_moment moment = {0};
    int64_t result = abi_call(ABI_CALL_MOMENT, (uintptr_t)&moment, sizeof moment, asked->number);
    if (result != 0)
        return result == -ABI_ENOENT ? -ENOENT : -ENOSYS;
    return give(asked, &moment, sizeof moment);
}

static int64_t wait_for_commit(uint64_t epoch)
{
    int64_t error = 0;
    while (error == 0 && abi_call(ABI_CALL_COMMIT, epoch, 0, 0) == 0) {
        if (threads_commit_epoch == 0 || epoch < threads_commit_epoch)
            threads_commit_epoch = epoch;
        error = task_wait(&threads_commit_event, ABI_NEVER);
    }
    return error;
}

static int64_t move(uint64_t node)
{
    int64_t result = node > UINT32_MAX ? -ABI_EINVAL : abi_call(ABI_CALL_MOVE, node, 0, 0);
    if (result == -ABI_EAGAIN || result == -ABI_ENOENT)
        return result == -ABI_EAGAIN ? -EAGAIN : -ENOENT;
    return result < 0 ? -EINVAL : result;
}

static int64_t wait_for_resume(uint64_t resumed, uint32_t ms)
{
    uint64_t deadline_ns = abi_clock() + ms * NS_PER_MS;
    int64_t error = 0;
    while (error == 0 && abi_info()->resumed == resumed)
        error =
            abi_clock() >= deadline_ns ? -ETIMEDOUT : task_wait(&threads_resume_event, deadline_ns);
    return error;
}

static int64_t answer_about_cluster(const struct asked *asked)
{
    switch (asked->request) {
    case PYTHON_STATUS:
        return report_status(asked);
    case PYTHON_MOMENT:
        return report_restore_point(asked);
    case PYTHON_COMMITTED:
        return asked->number == 0 ? -EINVAL : abi_call(ABI_CALL_COMMIT, asked->number, 0, 0) != 0;
    case PYTHON_COMMIT:
        return asked->number == 0 ? -EINVAL : wait_for_commit(asked->number);
    case PYTHON_MOVE:
        return move(asked->number);
    case PYTHON_RESUME:
        return wait_for_resume(asked->number, (uint32_t)asked->bytes);
    case PYTHON_RELEASE:
        return give(asked, RELEASE_TEXT, strlen(RELEASE_TEXT));
    default:
        return -EINVAL;
    }
}

/* --- All requests ----------------------------------------------------------------------------- */

static int64_t answer_about_jobs(const struct asked *asked)
{
    switch (asked->request) {
    case PYTHON_TAKE:
        return jobs_take(asked->buffer, asked->bytes);
    case PYTHON_JOIN:
        return jobs_join((uint32_t)asked->number, asked->buffer, asked->bytes);
    case PYTHON_DONE:
    case PYTHON_END:
        return jobs_done((int)asked->number, asked->request == PYTHON_END);
    case PYTHON_CRASHED:
        return loss_report_crash(asked->number, asked->buffer, asked->bytes);
    case PYTHON_PART:
        return plants_part();
    case PYTHON_PLANT:
        return plants_plant();
    case PYTHON_STAY:
        return plants_stay();
    default:
        return answer_about_cluster(asked);
    }
}

int64_t python_answer(uint64_t request, uint64_t number, uint64_t buffer, uint64_t bytes)
{
    const struct asked asked = {(enum python_request)request, number, buffer, bytes};
    bool is_stream = request >= PYTHON_WRITE && request <= PYTHON_READ;
    if (request >= PYTHON_REQUESTS_COUNT || !python_is_there())
        return -EINVAL;
    if (!process_current()->is_builtin && credentials_current()->uids[EFFECTIVE] != 0 &&
        !(is_stream && streams_are_open()))
        return -EPERM;
    switch (asked.request) {
    case PYTHON_AHEAD:
        return ahead_answer(number != 0);
    case PYTHON_WRITE:
        return streams_write(number == 2 ? STREAM_ERRORS : STREAM_OUTPUT, buffer, bytes);
    case PYTHON_SHOW:
        return streams_write(STREAM_SCREEN, buffer, bytes);
    case PYTHON_WAIT_ROOM:
        return streams_wait_room();
    case PYTHON_READ:
        return streams_read(buffer, bytes);
    case PYTHON_TYPED:
        return streams_typed(number != 0, buffer, bytes);
    case PYTHON_EXPOSED:
        thread_current()->at_prompt = number == 0;
        return 0;
    case PYTHON_BUSY:
    case PYTHON_RUNS:
    case PYTHON_HAS_NAMES:
    case PYTHON_FAILURE:
    case PYTHON_NAME:
        return answer_seated(&asked);
    case PYTHON_REMOVED:
        return give(&asked, tree_removed_inodes(), REMOVED_INODES_MAX * sizeof(uint64_t));
    case PYTHON_FACT:
        return report(number);
    case PYTHON_SESSIONS:
    case PYTHON_THREADS:
        return list(&asked);
    case PYTHON_INTERRUPT:
    case PYTHON_END_THREAD:
        return interrupt(&asked);
    case PYTHON_PRESS:
        return session_press_to_end((uint32_t)number);
    case PYTHON_FIRST:
        realtime_set_control(thread_current());
        return 0;
    case PYTHON_RUN_NEXT:
        return run_next(number);
    case PYTHON_NOTICE:
        return put_notice(&asked);
    case PYTHON_LINK:
    case PYTHON_RECEIVE:
    case PYTHON_SEND:
    case PYTHON_POKE:
    case PYTHON_STATES:
    case PYTHON_FAILURES:
    case PYTHON_BEGIN:
        return desktop_answer(asked.request, number, buffer, bytes);
    default:
        return answer_about_jobs(&asked);
    }
}
