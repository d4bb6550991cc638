#include "kernel/user/isolation.h"

#include <assert.h>
#include <stddef.h>

#include "drivers/processor.h"
#include "include/abi/abi.h"
#include "kernel/memory/paging.h"
#include "kernel/memory/space.h"
#include "kernel/memory/world_memory.h"

static_assert(offsetof(struct isolation_switch, closed) == SWITCH_CLOSED &&
                  offsetof(struct isolation_switch, flushes) == SWITCH_FLUSHES &&
                  offsetof(struct isolation_switch, is_fast) == SWITCH_IS_FAST &&
                  offsetof(struct isolation_switch, first_entry) == SWITCH_FIRST_ENTRY &&
                  offsetof(struct isolation_switch, to_open) == SWITCH_TO_OPEN &&
                  offsetof(struct isolation_switch, to_close) == SWITCH_TO_CLOSE &&
                  offsetof(struct isolation_switch, far) == SWITCH_FAR &&
                  offsetof(struct isolation_switch, directories) == SWITCH_DIRECTORIES &&
                  offsetof(struct isolation_switch, offset_max) == SWITCH_OFFSET_MAX &&
                  offsetof(struct isolation_switch, has_two_tlbs) == SWITCH_HAS_TWO_TLBS &&
                  offsetof(struct isolation_switch, closing_address) == SWITCH_CLOSING_ADDRESS,
              "kernel/trap.S");
static_assert(sizeof(struct abi_program) == 152 && offsetof(struct abi_program, rip) == 128,
              "kernel/trap.S");

struct isolation_switch isolation_switch;

void isolation_enter(const struct user_registers *registers, bool has_programs)
{
    struct isolation_switch *to = &isolation_switch;
    const uint64_t space = has_programs ? registers->space : 0;
    const struct space_roots roots = world_memory_roots(space);
    const bool was_open = !to->closed;
    to->closed = has_programs && registers->keys != 0;
    to->flushes = space != 0 && !roots.overlaps ? to->flushes_if_possible : FLUSHES_NOT;
    /* Ring 3 may stand between its read of ABI_FLUSH_PAGE and the call, with a TLB that has lost
     * that page since. */
    to->is_fast = space != 0 && registers->isolated != 0 && registers->rax != ABI_CALL_LEAVE &&
                  !to->traps_leave;
    if (to->has_two_tlbs) {
        invalidate_page(to->closed ? TLB_OF_PROGRAMS : TLB_OF_OWN_CODE);
    }
    if (to->flushes == FLUSHES_NOT) {
        to->to_open = roots.open;
        to->to_close = roots.closed;
        world_memory_settle(to->closed ? roots.closed : roots.open, false);
        return;
    }
    to->first_entry = roots.first_entry;
    to->to_open = roots.first_open;
    to->to_close = roots.first_closed;
    if (to->closed) {
        *to->first_entry = to->to_close;
        if (to->flushes == FLUSHES_FAR) {
            to->first_entry[ROOT_FAR_FIRST] = 0;
            to->first_entry[ROOT_FAR_FIRST + 1] = 0;
        }
    }
    world_memory_settle(roots.open, to->closed && was_open && !to->has_two_tlbs);
}

bool isolation_leave(void)
{
    const struct isolation_switch *from = &isolation_switch;
    if (from->flushes != FLUSHES_NOT && from->closed) {
        *from->first_entry = from->to_open;
        if (from->flushes == FLUSHES_FAR) {
            from->first_entry[ROOT_FAR_FIRST] = from->far[0];
            from->first_entry[ROOT_FAR_FIRST + 1] = from->far[1];
        }
    }
    return from->closed;
}
