/* A page source in plain arrays: reads end when the test says so, and checkpoints are copies. */
#ifndef EIDOLON_TESTS_FAKE_SOURCE_H
#define EIDOLON_TESTS_FAKE_SOURCE_H

#include "replicate/world/image/image.h"

enum { FAKE_SOURCE_PAGES = 8192 };

struct fake_source {
    uint8_t *contents[FAKE_SOURCE_PAGES]; /* NULL: zeros */
    bool is_slow;                         /* a read is BUSY until `round` has changed */
    uint32_t round;
    uint32_t asked[FAKE_SOURCE_PAGES]; /* 1 + the round in which its read began; 0: none has */
    enum status failure;               /* of each read of content */
    uint32_t calls, reads;             /* of any function; contents delivered */
    uint32_t saving_count, saving_pages[FAKE_SOURCE_PAGES];
    uint8_t *saving[FAKE_SOURCE_PAGES];
};

/* All zeros is an empty source. */
struct page_source fake_source_of(struct fake_source *source);
void fake_source_free(struct fake_source *source);
struct image_sums fake_source_sums(const struct fake_source *source);
void fake_source_begin_checkpoint(struct fake_source *source, struct image *image);
void fake_source_end_checkpoint(struct fake_source *source, struct image *image, bool saved);
/* Both at once. */
void fake_source_save(struct fake_source *source, struct image *image);

#endif
