/* Dirty bits. Linux shows none, so a writable page counts as written if its hash has changed.
 * The linker puts this module in front of two functions of kernel/memory/world_memory.h
 * (native.mk). */
#ifndef EIDOLON_TESTS_NATIVE_DIRTY_H
#define EIDOLON_TESTS_NATIVE_DIRTY_H

/* After ram_create, and before the first carrier starts. */
void dirty_create(void);

#endif
