/* Moments on the page store of a bench (store_bench.h). What a step needs to succeed is asserted. */
#ifndef EIDOLON_TESTS_STORE_PAST_H
#define EIDOLON_TESTS_STORE_PAST_H

#include "replicate/store/store_restore_points.h"
#include "tests/unit/support/store_bench.h"

/* The image as it is enters `list`, and the store is told: its next checkpoint is that moment. */
uint32_t past_add(struct bench *bench, struct moment_list *list);
/* The same, with the checkpoint and the upkeep behind it. */
uint32_t past_keep(struct bench *bench, struct moment_list *list);
/* Until it is not BUSY; the bench is who loads. */
enum status past_load(struct bench *bench, uint32_t number);
/* Read all of a moment as the command does. OK: each page verifies, and has its share of the digest
 * that the list names. It stays pinned. */
enum status past_read(struct bench *bench, uint32_t number);
/* Begin the checkpoint that goes back to a moment, as the next epoch. */
void past_begin_going_back(struct bench *bench, uint32_t number);

#endif
