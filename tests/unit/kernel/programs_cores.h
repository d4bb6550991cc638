/* Other cores for programs_world.h: kernel/cores/hardware.h without a processor. A core takes steps
 * only in programs_cores_step, and while core 0 spins. */
#ifndef EIDOLON_TESTS_PROGRAMS_CORES_H
#define EIDOLON_TESTS_PROGRAMS_CORES_H

#include "kernel/cores/hardware.h"
#include "kernel/cores/lending.h"

enum { FAKE_CORES = 3 };

struct fake_cores {
    struct lending *lending;
    struct machine machine;
    uint64_t now_ns;
    bool is_paused; /* the world */
    bool is_real;   /* no emulator */
    unsigned late;  /* a bit for each core that takes no steps while core 0 spins */
    unsigned wakes[FAKE_CORES], flushes[FAKE_CORES];
    const uint64_t *roots[FAKE_CORES];
};

extern struct fake_cores fake_cores;

/* After programs_world_begin. */
void programs_cores_begin(void);
/* Stops and drops all threads. */
void programs_cores_end(void);
/* lending_step, while core 0 is in ring 3 or else `has_lock`. If the thread runs, it adds 1 to rbx,
 * takes 1 us, and ends with `trap`. */
bool programs_cores_step(unsigned core, struct user_exit trap, bool has_lock);

#endif
