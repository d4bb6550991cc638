#include "objects/ssh/ssh_memory.h"

#include <stdlib.h>

#include "include/abi/abi.h"

/* The pool; zeros in a newer world. Volatile, as this code never writes them. */
static uint8_t *volatile first;
static volatile size_t pages;

void ssh_memory_give(void *memory)
{
    if ((uintptr_t)memory - (uintptr_t)first >= pages * ABI_PAGE_BYTES)
        free(memory);
}
