/* Earlier layouts of struct thread, for its conversions in thread_table.c (state.h). */
#ifndef OBJECTS_CORE_THREADS_BEFORE_H
#define OBJECTS_CORE_THREADS_BEFORE_H

#include "objects/core/threads.h"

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

#endif
