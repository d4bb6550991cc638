/* A check of a page store's slots that shares only the ciphers with the store: it reads the maps of all
 * holders from the bytes of the disk, and compares what it meets with the bitmap. */
#ifndef EIDOLON_TESTS_STORE_SURVEY_H
#define EIDOLON_TESTS_STORE_SURVEY_H

#include "replicate/store/store_format.h"
#include "replicate/store/store_inspect.h"

struct survey {
    const struct store *store;
    const struct seal_keys *keys;
    const uint8_t *disk;
    bool opens_pages; /* and not only the nodes of the maps */
};

/* Asserts that each block of each holder verifies, and that no slot has two meanings. If the store
 * is idle: that none of them is free, and that it owns no others unless it says that it leaks.
 * Returns how many slots the holders have. */
uint32_t survey_check(struct survey survey);

/* The slot of a page (level 0) or of a node in the image of a restore point, or of the checkpoint if
 * `moment` is 0. 0: it is absent. */
uint32_t survey_slot(struct survey survey, uint32_t moment, uint32_t level, uint32_t index);
/* The slot of the head number `at` of a kind, from 0. 0: there are no more. */
uint32_t survey_head(const struct store *store, enum store_head kind, uint32_t at);

#endif
