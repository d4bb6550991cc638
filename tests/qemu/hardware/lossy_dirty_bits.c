/* Linked into a kernel for test_memory_errors.py. It loses every tenth dirty bit of a page that
 * begins with MARK. */
#include <string.h>

#include "kernel/memory/world_memory.h"

#define MARK "lossy page"

bool take_real_dirty(void *context, uint32_t page); /* named by tests/tests.mk */

bool world_memory_page_take_dirty(void *context, uint32_t page)
{
    static unsigned writes;
    const bool is_lossy = memcmp(world_memory_page_frame(context, page), MARK, sizeof MARK) == 0;
    return take_real_dirty(context, page) && (!is_lossy || ++writes % 10 != 0);
}
