/* Earlier layouts of struct thread. */
#include <string.h>

#include "objects/core/state.h"
#include "objects/core/thread_table.h"

struct thread_deadline {
    uint64_t due_ns, span_ns, resumed;
    bool is_on, is_over;
};

struct thread_before_5 {
    enum thread_state state;
    enum thread_kind kind, place;
    uint32_t number;
    struct thread *next, *previous;
    uintptr_t stack_pointer;
    uint8_t *stack;
    size_t stack_bytes;
    void (*entry)(void *);
    void *argument, *rests_at;
    unsigned rests_how;
    const void *awaited;
    uint32_t any_events_seen;
    uint64_t deadline_ns;
    bool woken;
    void *language_state;
    struct session *session;
    struct exec *exec;
    bool sent, interrupted, running, comes_first, gives_way, ending;
    unsigned callback_turns;
    const void *outermost;
    struct thread_deadline deadline;
    bool in_editor, at_prompt;
    size_t prompt_bytes;
    uint64_t since_ns;
    char runs[48];
};

/* Five unused members were removed, and those behind them moved down. */
static void convert_threads(struct state_memory *memory)
{
    (void)memory;
    for (struct thread *thread = threads; thread < threads + THREADS_STATIC; thread++) {
        struct thread_before_5 old;
        memcpy(&old, thread, sizeof old);
        thread->at_prompt = old.at_prompt;
        thread->since_ns = old.since_ns;
        memcpy(thread->runs, old.runs, sizeof old.runs);
        const size_t used_bytes = offsetof(struct thread, priority);
        memset((char *)thread + used_bytes, 0, sizeof *thread - used_bytes);
    }
}

STATE_CONVERSION(5, thread, NULL, convert_threads);
