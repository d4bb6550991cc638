/* The hosted world's memory: its own, its programs', and a snapshot that each input starts from.
 *
 * Both work by page faults of the host. A program's page is mapped when the Linux layer touches it,
 * as its page tables say, and stays until it is forgotten, like an entry of a TLB. Any other fault
 * is a defect, which AddressSanitizer reports. The snapshot is copied on write. */
#ifndef TESTS_FUZZ_HOSTED_SNAPSHOT_H
#define TESTS_FUZZ_HOSTED_SNAPSHOT_H

#include <stdint.h>

/* Map the world's memory. Once, after libFuzzer has installed its signal handlers. */
void snapshot_init(void);

/* Of the world's memory and of the variables that hosted.ld gathers. Take it once. */
void snapshot_take(void);
void snapshot_restore(void);

/* ABI_CALL_SPACE, ABI_CALL_FORGET and ABI_CALL_DISCARD. */
void snapshot_use_space(uint64_t root);
void snapshot_forget(uint64_t at, uint64_t bytes);
void snapshot_discard(uint64_t at, uint64_t bytes);

#endif
