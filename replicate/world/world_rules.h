/* The rules of the world ABI (include/abi/abi.h): where a world's memory lies, and which calls and
 * page table entries are valid.
 *
 * Pure functions without state or I/O. The kernel decides by them, and so does tests/world/world_run,
 * which therefore refuses what a node refuses. A new check of a call's arguments belongs here. */
#ifndef EIDOLON_REPLICATE_WORLD_RULES_H
#define EIDOLON_REPLICATE_WORLD_RULES_H

#include <stdbool.h>
#include <stdint.h>

#include "include/abi/paging.h"
#include "include/machine.h"
#include "include/status.h"
#include "replicate/world/image/world_record.h"

enum { WORLD_ENTROPY_BYTES_MAX = 256 }; /* of one ABI_CALL_ENTROPY */

/* The heap's pages [first, end), counted from ABI_WORLD_BASE. */
struct heap_pages {
    uint32_t first, end;
};

/* --- The layout of a new world, in this order. False: `record` has no room for it. --- */

/* The ABI page and the rings. */
MUST_CHECK bool world_rules_add_fixed_segments(struct world_record *record);
/* A segment of the ELF image; `address` is page-aligned and in the world's memory. */
MUST_CHECK bool world_rules_add_segment(struct world_record *record, uint64_t address,
                                        uint64_t bytes, enum page_rights rights);
/* Stack and heap behind `image_end`, with guard pages. Writes their places and sizes to `info`. */
MUST_CHECK bool world_rules_add_stack_and_heap(struct world_record *record, uint64_t image_end,
                                               struct abi_info *info);

/* --- Memory --- */

/* What the segments allow the world to do with `page`; PAGE_NONE outside of all. */
enum page_rights world_rules_page_rights(const struct world_record *record, uint32_t page);
struct heap_pages world_rules_heap(const struct world_record *record);
/* May the world write to all of this range of its own memory? Never true of a program's address,
 * nor of a far one. */
bool world_rules_may_write(const struct world_record *record, uint64_t address, uint64_t bytes);

/* May a program's page be mapped at `address`, in a world without far pages? */
static inline bool world_rules_is_program_address(uint64_t address)
{
    return address < ABI_WORLD_BASE || (address >= ABI_OWN_END && address < ABI_PROGRAMS_END);
}

/* The same for any world. */
static inline bool world_rules_may_map(const struct heap_pages *heap, uint64_t address)
{
    const bool is_far = address >= ABI_FAR_BASE && address < ABI_FAR_END;
    return world_rules_is_program_address(address) &&
           !(is_far && heap->end > ABI_NEAR_BYTES / ABI_PAGE_BYTES);
}

/* Does this entry of a world's page table map anything? */
static inline bool world_rules_entry_maps(const struct heap_pages *heap, uint64_t entry)
{
    const uint64_t known = ABI_ENTRY_PRESENT | ABI_ENTRY_WRITABLE | ABI_ENTRY_OWN |
                           ABI_ENTRY_PLACE | ABI_ENTRY_NO_EXECUTE;
    uint64_t page = (entry & ABI_ENTRY_PLACE) / ABI_PAGE_BYTES;
    return (entry & ABI_ENTRY_PRESENT) != 0 && (entry & ~known) == 0 && page >= heap->first &&
           page < heap->end;
}

/* --- Calls. Both return -ABI_E*, or 0 if the call is valid or is not one of theirs. --- */

/* ENTROPY, STATUS, MOMENT, DISCARD, FETCH, PAGING, CODE, RENEW, UNDO and REPORT. */
MUST_CHECK int64_t world_rules_check_call(const struct world_record *record, uint64_t number,
                                          const uint64_t arguments[4]);
/* FOREIGN, TICK, FAULT, WATCH, ISOLATE, SPACE and FORGET. `space`: the current root, or 0. */
MUST_CHECK int64_t world_rules_check_programs_call(const struct heap_pages *heap, uint64_t space,
                                                   uint64_t number, const uint64_t arguments[4]);
/* Can one epoch hold an ABI_CALL_RENEW in which this many pairs of pages differ? */
bool world_rules_live_update_fits(uint32_t differing);

#endif
