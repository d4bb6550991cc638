/* One bench (store_bench.h) takes the image that another has pinned, without any messages. */
#ifndef EIDOLON_TESTS_STORE_PULL_H
#define EIDOLON_TESTS_STORE_PULL_H

#include "tests/unit/support/store_bench.h"

/* Those of the pin. They are BUSY while the giver's disk reads, and count in outlines_given. */
struct store_outlines pull_outlines(struct bench *giver);
/* Begin to take it as a restore point; as the checkpoint if `moment` is 0. */
enum status pull_begin(struct bench *taker, struct bench *giver, uint32_t moment);
/* Hand over the first missing page. EMPTY: none is known to be missing. Else as store_install_page. */
enum status pull_page(struct bench *taker, struct bench *giver);
/* Step until the install has ended, or (OK) it wants a page and `pages_max` were given; they count
 * in pages_given. TIMED_OUT: the disk is dead. */
enum status pull_run(struct bench *taker, struct bench *giver, uint32_t pages_max);
/* A whole install, which is cut short after `pages_max` pages. Returns how many were given. */
uint32_t pull_image(struct bench *taker, struct bench *giver, uint32_t moment, uint32_t pages_max);

#endif
