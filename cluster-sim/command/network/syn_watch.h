/* Hides libslirp's own connect timeout from the world.
 *
 * libslirp gives up a connect(2) on the host after 75 s, with a reset that the world would take for
 * ECONNREFUSED. A server that does not answer must look silent, so that the world's own timeout
 * applies. That reset differs from a real refusal only by its time.
 *
 * One attempt is remembered for each port of the world. The two functions may run in two threads. */
#ifndef EIDOLON_COMMAND_SYN_WATCH_H
#define EIDOLON_COMMAND_SYN_WATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* See an Ethernet frame that goes to the gateway. */
void syn_watch_note(const uint8_t *frame, size_t bytes, uint64_t now_ms);

/* See a frame that goes to the world. False: it is such a reset, and must be dropped. */
bool syn_watch_passes(const uint8_t *frame, size_t bytes, uint64_t now_ms);

#endif
