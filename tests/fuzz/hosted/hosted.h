/* A world inside the fuzzer: objects/linux, objects/network and the scheduler, unchanged.
 *
 * This module stands in for the kernel and for objects/world. Programs execute no instructions:
 * whichever task runs makes the next call of a script (script.h). Nothing of the world reaches the
 * host's kernel. Time and entropy are simulated, so an input always takes the same course.
 *
 * A target calls hosted_boot, prepares the world and calls hosted_keep, once. Each input then runs
 * between hosted_begin and hosted_end. */
#ifndef TESTS_FUZZ_HOSTED_HOSTED_H
#define TESTS_FUZZ_HOSTED_HOSTED_H

#include <stddef.h>
#include <stdint.h>

#define HOSTED_MAC 2, 0, 0, 0, 0, 0x99
#define HOSTED_ADDRESS 10, 0, 2, 15
#define HOSTED_GATEWAY 10, 0, 2, 2

/* A world with one process of root. `sent` gets each frame that leaves it; NULL: nobody does. */
void hosted_boot(void (*sent)(const uint8_t *frame, size_t bytes));
void hosted_keep(void);

void hosted_begin(void);
/* Kill all processes, and remove all that they left. */
void hosted_end(void);
/* After that: let connections time out, and CHECK that no more blocks and frames are in use than
 * without any input. */
void hosted_check_level(void);

/* Run a script to its end. If all tasks block, they get a signal; if that does not help, a new
 * process goes on with the script. */
void hosted_run(const char *text, size_t bytes);
/* A frame arrives, and the world takes it. */
void hosted_receive(const uint8_t *frame, size_t bytes);
void hosted_pass_time(uint64_t ns);

/* For scripts: the world resumes as after a takeover; all calls are taken back and made again, as
 * by a live update that is then refused. */
void hosted_take_over(void);
void hosted_take_back(void);

#endif
