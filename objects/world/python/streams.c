#include "objects/world/python/streams.h"

#include <asm-generic/errno.h>
#include <asm/fcntl.h>
#include <linux/poll.h>
#include <linux/stat.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/session/exec.h"
#include "objects/session/input.h"
#include "objects/session/session.h"
#include "objects/session/viewers.h"
#include "objects/world/python/jobs.h"
#include "objects/world/python/limits.h"
#include "objects/world/python/seats.h"

#define NS_PER_MS 1000000ull

/* --- Output ----------------------------------------------------------------------------------- */

/* Can the screen take a piece in which each byte ends a line? */
static bool screen_has_room(struct session *session)
{
    uint64_t *stall_ns = &python_session_of(session)->stall_ns;
    bool has_room = viewers_find_room(session, 2 * (size_t)PYTHON_PIECE_BYTES, stall_ns) != 0;
    if (!has_room)
        jobs_note_stall();
    return has_room;
}

static enum exec_stream of_exec(enum stream stream)
{
    return stream == STREAM_ERRORS ? EXEC_ERRORS : EXEC_OUTPUT;
}

/* What the current task has to wait for before it says something; NULL: nothing. */
static const void *find_hindrance(enum stream stream)
{
    struct session *session = seats_session();
    struct exec *exec = stream == STREAM_SCREEN ? NULL : thread_current()->exec;
    if (exec != NULL && exec_room(exec, of_exec(stream)) == 0)
        return exec;
    bool is_shown = session != NULL && (exec == NULL || exec_is_shown(exec));
    return is_shown && !screen_has_room(session) ? session_screen(session) : NULL;
}

/* Nothing hinders it. Returns how much was said. */
static int64_t say(enum stream stream, const char *text, size_t bytes)
{
    struct session *session = seats_session();
    struct exec *exec = thread_current()->exec;
    bytes = bytes < PYTHON_PIECE_BYTES ? bytes : PYTHON_PIECE_BYTES;
    if (session == NULL)
        return file_terminal.write(NULL, text, bytes);
    if (stream == STREAM_SCREEN) {
        session_write(session, text, bytes);
    } else if (exec == NULL) {
        session_print(session, text, bytes);
    } else {
        size_t room = exec_room(exec, of_exec(stream));
        bytes = bytes < room ? bytes : room;
        exec_write(exec, of_exec(stream), text, bytes);
    }
    return (int64_t)bytes;
}

int64_t streams_write(enum stream stream, uint64_t from, uint64_t bytes)
{
    uint64_t done = 0;
    while (done < bytes && find_hindrance(stream) == NULL) {
        size_t part = bytes - done < PYTHON_PIECE_BYTES ? bytes - done : PYTHON_PIECE_BYTES;
        const char *text = program_read(from + done, &part);
        if (text == NULL)
            return -EFAULT;
        programs_stop_writing(text, part);
        done += (uint64_t)say(stream, text, part);
    }
    task_current()->seat.stream = stream;
    return done == 0 && bytes > 0 ? -EAGAIN : (int64_t)done;
}

int64_t streams_wait_room(void)
{
    const void *hindrance = find_hindrance(task_current()->seat.stream);
    return hindrance == NULL ? 0 : task_wait(hindrance, ABI_NEVER);
}

/* --- Input ------------------------------------------------------------------------------------ */

bool streams_reads_client(void)
{
    const struct thread *thread = thread_current();
    return thread->sent || (thread->exec != NULL && exec_has_input(thread->exec));
}

/* Or -EAGAIN, and what to wait for. */
static int64_t take_input(char *input, size_t bytes, const void **awaited)
{
    struct session *session = seats_session();
    struct exec *exec = thread_current()->exec;
    bool ended = false;
    if (session == NULL || bytes == 0 || (streams_reads_client() && exec == NULL))
        return 0;
    if (streams_reads_client()) {
        size_t taken = exec_take_input(exec, input, bytes, false, &ended);
        *awaited = exec;
        return taken > 0 || ended ? (int64_t)taken : -EAGAIN;
    }
    int key = 0;
    size_t none;
    struct viewer *from;
    *awaited = session_input_event(session);
    if (session_take_input(session, true, &key, NULL, &none, &from) != INPUT_KEY)
        return -EAGAIN;
    *input = (char)(key == '\r' ? '\n' : key);
    return 1;
}

/* A program that does not see the end of its input must not keep the processor when nobody is there
 * to interrupt it. */
static int64_t pause_behind_end(void)
{
    if (!thread_current()->sent || thread_current()->exec != NULL)
        return 0;
    uint64_t until_ns = abi_clock() + EXEC_END_PAUSE_MS * NS_PER_MS;
    int64_t error = 0;
    while (error == 0 && abi_clock() < until_ns)
        error = task_wait(NULL, until_ns);
    return error;
}

int64_t streams_read(uint64_t to, uint64_t bytes)
{
    int64_t result = pause_behind_end();
    while (result == 0) {
        const void *awaited;
        size_t part = bytes;
        char *input = program_write(to, &part);
        result = input == NULL ? -EFAULT : take_input(input, part, &awaited);
        if (result != -EAGAIN)
            break;
        result = task_wait(awaited, ABI_NEVER);
    }
    return result;
}

/* 0: it was the rest of a line that is too long. */
static int64_t take_typed(struct session *session, bool keys, uint64_t to)
{
    char *typed = jobs_room_for_typed(); /* nothing here waits */
    int key = 0;
    size_t bytes = 0;
    struct viewer *from = NULL;
    enum input_kind kind = session_take_input(session, keys, &key, typed + 1, &bytes, &from);
    if (kind == INPUT_NONE)
        return 0;
    typed[0] = (char)(kind == INPUT_KEY ? 'k' : kind == INPUT_LINE ? 'l' : 't');
    if (kind == INPUT_KEY) {
        typed[1] = (char)key;
        bytes = 1;
    } else if (kind == INPUT_LINE) {
        session_write_typed(session, from, typed + 1, bytes);
    }
    return program_give(to, typed, 1 + bytes) ? (int64_t)(1 + bytes) : -EFAULT;
}

int64_t streams_typed(bool keys, uint64_t to, uint64_t bytes)
{
    int64_t result = bytes > VIEWER_LINE_BYTES_MAX ? 0 : -EINVAL;
    while (result == 0) {
        struct session *session = seats_session();
        if (session == NULL)
            return -ENXIO;
        result = session_input_waits(session, keys)
                     ? take_typed(session, keys, to)
                     : task_wait(session_input_event(session), ABI_NEVER);
    }
    return result;
}

/* --- As files: one is shared by all who have seats -------------------------------------------- */

static int64_t file_take(struct file *file, void *buffer, size_t bytes)
{
    const void *awaited;
    (void)file;
    return take_input(buffer, bytes, &awaited);
}

static int64_t file_say(struct file *file, const void *data, size_t bytes)
{
    enum stream stream = file->position == STREAM_ERRORS ? STREAM_ERRORS : STREAM_OUTPUT;
    const void *hindrance = find_hindrance(stream);
    if (hindrance == NULL)
        return say(stream, data, bytes);
    file_await(file, &threads_any_event, hindrance);
    return -EAGAIN;
}

static unsigned file_is_ready(struct file *file)
{
    (void)file;
    if (task_current() == NULL) /* the scheduler asks for an epoll, whose task asks again */
        return POLLIN | POLLOUT;
    struct session *session = seats_session();
    struct exec *exec = thread_current()->exec;
    bool has_input = streams_reads_client() ? exec == NULL || exec_input_waits(exec)
                                            : session == NULL || session_input_waits(session, true);
    return has_input ? POLLIN | POLLOUT : POLLOUT;
}

KEPT(161)
static const struct file_operations kind = {.name = "anon_inode:[session]",
                                            .mode = S_IFCHR | 0666,
                                            .read = file_take,
                                            .write = file_say,
                                            .poll = file_is_ready};

struct file *streams_file(enum stream stream)
{
    struct file *file = file_new(&kind, O_RDWR, NULL);
    if (file != NULL) {
        file->position = stream;
        file_await(file, &threads_any_event, NULL);
    }
    return file;
}

bool streams_are_open(void)
{
    for (int number = 0; number < 3; number++) {
        const struct file *file = number_file(process_current(), number);
        if (file != NULL && file->kind == &kind)
            return true;
    }
    return false;
}
