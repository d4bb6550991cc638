/* Other cores that never execute an instruction: ABI_CALL_LEND returns each thread late and
 * unchanged. HAND_OFF=N in the environment or `cores N` sets their number. Without either, the
 * node has one core. The world stops if it breaks a rule of include/abi/cores.h.
 *
 *   cores N   the setting from the next resume on; 0: one core, and no loans
 *   stall N   1: threads seem to compute until they are recalled; 0: they return again
 *   loans     prints how many threads are lent, and how many have been */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/abi/cores.h"
#include "tests/world/world_run.h"

#define DELAY_NS 200000

static struct {
    bool is_set, stalls;
    unsigned count, lent;
    uint64_t resumed, total;
    struct fake_loan {
        struct abi_slot *slot, copy;
        uint64_t began_ns;
    } loans[ABI_CORES_MAX];
} cores;

static void forget_at_resume(void)
{
    if (cores.resumed != run.info->resumed)
        cores.lent = 0;
    cores.resumed = run.info->resumed;
}

bool cores_return_threads(bool is_idle)
{
    bool any = false;
    forget_at_resume();
    for (struct fake_loan *loan = cores.loans; loan < cores.loans + cores.lent; loan++) {
        if (!cores.stalls && (is_idle || world_clock() >= loan->began_ns + DELAY_NS))
            loan->slot->returned = loan->copy.returned = ABI_RETURN_REPEAT;
        any |= loan->copy.returned != ABI_RETURN_NONE;
    }
    return any;
}

static int64_t lend(struct abi_slot *slot)
{
    if ((uintptr_t)slot % ABI_SLOT_BYTES != 0 || slot->cpu >= ABI_CORES_MAX)
        stop_world("it lends a bad slot");
    for (unsigned i = 0; i < cores.lent; i++) {
        if (cores.loans[i].slot == slot || cores.loans[i].copy.cpu == slot->cpu)
            stop_world("it lends a slot or a CPU number twice");
    }
    if (cores.lent + 1 >= cores.count)
        return -ABI_EAGAIN;
    cores.loans[cores.lent++] = (struct fake_loan){slot, *slot, world_clock()};
    cores.total++;
    return 0;
}

static void recall(const struct abi_slot *slot)
{
    for (struct fake_loan *loan = cores.loans; loan < cores.loans + cores.lent; loan++) {
        if (loan->slot != slot)
            continue;
        if (memcmp(slot, &loan->copy, sizeof *slot) != 0)
            stop_world("it has written to a lent slot");
        if (cores.stalls)
            loan->slot->ran_ns += world_clock() - loan->began_ns;
        *loan = cores.loans[--cores.lent];
    }
}

int64_t call_cores(uint64_t number, uint64_t argument)
{
    const char *setting = cores.is_set ? NULL : getenv("HAND_OFF");
    if (setting != NULL)
        cores.count = (unsigned)strtoul(setting, NULL, 10);
    cores.is_set = true;
    forget_at_resume();
    if (cores.count == 0 || cores.count > ABI_CORES_MAX)
        return number == ABI_CALL_CPU_NUMBER ? 0 : -ABI_ENOSYS;
    if (number == ABI_CALL_LEND)
        return lend((struct abi_slot *)argument);
    if (number == ABI_CALL_RECALL)
        recall((const struct abi_slot *)argument);
    return number == ABI_CALL_CORES && argument != ABI_CORES_STALE_CODE ? cores.count : 0;
}

bool cores_answer(const char *command)
{
    forget_at_resume();
    if (strncmp(command, "cores ", 6) == 0) {
        cores.count = (unsigned)strtoul(command + 6, NULL, 10);
        cores.is_set = true;
    } else if (strncmp(command, "stall ", 6) == 0) {
        cores.stalls = command[6] == '1';
    } else if (strcmp(command, "loans") != 0) {
        return false;
    }
    printf("lent %u total %lu\n", cores.lent, cores.total);
    return true;
}
