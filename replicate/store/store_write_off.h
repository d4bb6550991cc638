/* Writing off the map nodes of the checkpoint that no disk has.
 *
 * Such a node held the hashes of its pages. Without them none of those pages can be discarded, as
 * the digest would be unknown, and no peer can verify the checkpoint. But their sum is known: it is
 * what all other pages leave of the digest. So the checkpoint is stored again, with new nodes whose
 * pages are all lost, and whose hashes and checks have the missing sums. The digest stays the same.
 *
 * No later repair can heal those pages. Restore points keep the damaged nodes. */
#ifndef EIDOLON_REPLICATE_STORE_WRITE_OFF_H
#define EIDOLON_REPLICATE_STORE_WRITE_OFF_H

#include "replicate/store/store.h"

/* Continue, or begin if `may_begin`. It reads the whole map. The store is the source of `image`.
 * BUSY: call again soon. OK: it is durable, and *pages are lost.
 * Otherwise nothing has changed. UNSUPPORTED: a loss is not certain, the image has one of those
 * pages, or the sums are not known. NO_SPACE: they are too many. CORRUPT, IO_ERROR. */
MUST_CHECK enum status store_write_off_step(struct store *store, struct image *image,
                                            bool may_begin, uint32_t *pages);

#endif
