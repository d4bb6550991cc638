/* Reads all of a checkpoint into an image, by a miss of each page. For fuzz targets too. */
#ifndef EIDOLON_TESTS_STORE_FILL_H
#define EIDOLON_TESTS_STORE_FILL_H

#include "replicate/store/store.h"
#include "tests/unit/support/fake_machine.h"

/* The image starts anew from the checkpoint, as at a boot. Statuses: those of store_rebase. */
enum status fill_restart(struct fake_machine *fake, struct store *store, struct image *image);
/* image_fetch, until it is not BUSY. */
enum status fill_page(struct fake_machine *fake, struct image *image, uint32_t page);
/* Both, for all pages. *page is where it failed. INVALID: what was read does not add up to the
 * image's digest and checks. */
enum status fill_all(struct fake_machine *fake, struct store *store, struct image *image,
                     uint32_t *page);

#endif
