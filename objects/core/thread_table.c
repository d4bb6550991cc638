#include "objects/core/thread_table.h"

#include <string.h>

#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/core/table.h"

struct thread threads[THREADS_STATIC];
unsigned threads_used;
STATE_VARIABLE(struct thread * [THREADS_MAX - THREADS_STATIC],
               added_threads); /* all for programs */
STATE_VARIABLE(unsigned, added_thread_count);
static uint32_t kind_count[THREAD_KINDS];
static uint32_t last_number;
STATE_VARIABLE(bool, numbers_have_wrapped);

static const uint32_t kind_max[THREAD_KINDS] = {THREADS_SESSION_MAX, THREADS_EXEC_MAX,
                                                THREADS_PROGRAM_STATIC};

#define FIRST_OF_PROGRAMS (THREADS_SESSION_MAX + THREADS_EXEC_MAX)

struct thread *thread_table_added(unsigned index)
{
    return STATE(added_threads)[index - THREADS_STATIC];
}

static unsigned table_length(void)
{
    return THREADS_STATIC + STATE(added_thread_count);
}

static unsigned slots_of(enum thread_kind kind)
{
    return kind_max[kind] + (kind == THREAD_PROGRAM ? STATE(added_thread_count) : 0);
}

size_t threads_stack_bytes(void)
{
    return (size_t)(THREADS_SESSION_MAX + THREADS_EXEC_MAX) * THREAD_SESSION_STACK_BYTES +
           (size_t)THREADS_PROGRAM_STATIC * THREAD_PROGRAM_STACK_BYTES;
}

size_t thread_table_init(uint8_t *base, size_t bytes)
{
    CHECK(bytes >= threads_stack_bytes());
    uint8_t *at = base;
    for (unsigned i = 0; i < THREADS_STATIC; i++) {
        struct thread *thread = &threads[i];
        thread->stack = at;
        thread->stack_bytes = i < THREADS_SESSION_MAX + THREADS_EXEC_MAX
                                  ? THREAD_SESSION_STACK_BYTES
                                  : THREAD_PROGRAM_STACK_BYTES;
        at += thread->stack_bytes;
    }
    return (size_t)(at - base);
}

size_t thread_table_init_few(uint8_t *base, unsigned programs, bool has_sessions)
{
    CHECK(programs <= THREADS_PROGRAM_STATIC);
    uint8_t *at = base;
    unsigned lacking = has_sessions ? 0 : THREADS_SESSION_MAX;
    unsigned first = THREADS_SESSION_MAX + THREADS_EXEC_MAX - lacking;
    for (unsigned i = 0; i < first + programs; i++) {
        struct thread *thread = &threads[i < first ? i : lacking + i];
        thread->stack = at;
        thread->stack_bytes = THREAD_PROGRAM_STACK_BYTES;
        at += thread->stack_bytes;
    }
    /* Places without a stack count as taken. */
    kind_count[THREAD_SESSION] = lacking;
    kind_count[THREAD_PROGRAM] = THREADS_PROGRAM_STATIC - programs;
    return (size_t)(at - base);
}

unsigned threads_program_stacks(void)
{
    unsigned count = 0;
    for (unsigned i = FIRST_OF_PROGRAMS; i < table_length(); i++)
        count += thread_at(i)->stack != NULL;
    return count;
}

struct thread *threads_find_stackless(unsigned count_max)
{
    CHECK(count_max <= THREADS_PROGRAM_MAX);
    for (unsigned i = FIRST_OF_PROGRAMS; i < FIRST_OF_PROGRAMS + count_max; i++) {
        if (i == table_length()) {
            struct thread *added = table_new_entry(i, sizeof *added);
            if (added == NULL)
                return NULL;
            STATE(added_threads)[STATE(added_thread_count)++] = added;
            kind_count[THREAD_PROGRAM]++;
        }
        if (thread_at(i)->stack == NULL)
            return thread_at(i);
    }
    return NULL;
}

bool threads_lack_session_stack(void)
{
    return threads[THREADS_SESSION_MAX + THREADS_EXEC_MAX - 1].stack == NULL;
}

/* To the first one from `thread` on that has none. */
static void give_stack(struct thread *thread, enum thread_kind kind, uint8_t *stack)
{
    while (thread->stack != NULL)
        thread++;
    thread->stack = stack;
    thread->stack_bytes = THREAD_PROGRAM_STACK_BYTES;
    kind_count[kind]--;
}

void threads_give_stack(struct thread *stackless, uint8_t *stack)
{
    CHECK(stackless->stack == NULL);
    give_stack(stackless, THREAD_PROGRAM, stack);
}

uint8_t *threads_take_stack(struct thread *thread)
{
    uint8_t *stack = thread->stack;
    CHECK(thread->state == THREAD_FREE && thread->place == THREAD_PROGRAM);
    thread->stack = NULL;
    kind_count[THREAD_PROGRAM]++;
    return stack;
}

void threads_give_session_stack(uint8_t *stack)
{
    CHECK(threads_lack_session_stack());
    give_stack(threads, THREAD_SESSION, stack);
}

/* Of what clients send, how much has places of threads that programs start. */
static unsigned count_lodgers(void)
{
    unsigned count = 0;
    for (const struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread))
        count += thread->kind != thread->place;
    return count;
}

unsigned threads_left(enum thread_kind kind)
{
    unsigned left = slots_of(kind) - kind_count[kind];
    if (kind != THREAD_EXEC)
        return left;
    unsigned more = THREADS_EXEC_MORE_MAX - count_lodgers(), room = threads_left(THREAD_PROGRAM);
    return left + (more < room ? more : room);
}

static struct thread *free_slot(enum thread_kind kind)
{
    if (kind_count[kind] >= slots_of(kind))
        return NULL;
    unsigned first = kind == THREAD_PROGRAM ? THREADS_SESSION_MAX + THREADS_EXEC_MAX : 0;
    unsigned end = kind == THREAD_PROGRAM ? table_length() : THREADS_SESSION_MAX + THREADS_EXEC_MAX;
    for (unsigned i = first; i < end; i++) {
        if (thread_at(i)->state != THREAD_FREE || thread_at(i)->stack == NULL)
            continue;
        threads_used = i >= threads_used ? i + 1 : threads_used;
        return thread_at(i);
    }
    return NULL;
}

static bool is_number_used(uint32_t number)
{
    const struct thread *thread = threads_next(NULL);
    while (thread != NULL && thread->number != number)
        thread = threads_next(thread);
    return thread != NULL;
}

static uint32_t new_number(void)
{
    do {
        if (++last_number == 0)
            STATE(numbers_have_wrapped) = true;
    } while (STATE(numbers_have_wrapped) && (last_number == 0 || is_number_used(last_number)));
    return last_number;
}

uint32_t threads_last_number(void)
{
    return last_number;
}

struct thread *thread_table_take(enum thread_kind kind)
{
    const enum thread_kind place =
        kind == THREAD_EXEC && kind_count[kind] >= kind_max[kind] ? THREAD_PROGRAM : kind;
    struct thread *thread = threads_left(kind) == 0 ? NULL : free_slot(place);
    if (thread == NULL)
        return NULL;
    kind_count[place]++;
    thread->kind = kind;
    thread->place = place;
    thread->number = new_number();
    return thread;
}

void thread_table_free(struct thread *thread)
{
    thread->state = THREAD_FREE;
    kind_count[thread->place]--;
}

struct thread *threads_next(const struct thread *previous)
{
    unsigned i = previous == NULL ? 0 : TABLE_INDEX(threads, previous) + 1;
    for (; i < threads_used; i++) {
        if (thread_at(i)->state != THREAD_FREE)
            return thread_at(i);
    }
    return NULL;
}
