#include "objects/core/state.h"

#include <stdlib.h>
#include <string.h>

#include "include/abi/abi.h"
#include "objects/core/console.h"

/* A queue of blocks, linked through their first words. */
struct state_memory {
    void *first;
    void **end;
};

void **state_variables;
static size_t variable_count;

bool state_reserve(struct state_memory *memory, size_t bytes)
{
    void **block = calloc(1, bytes < sizeof *block ? sizeof *block : bytes);
    if (block == NULL)
        return false;
    *memory->end = block;
    memory->end = block;
    return true;
}

void *state_take(struct state_memory *memory)
{
    void **block = memory->first;
    CHECK(block != NULL);
    memory->first = *block;
    *block = NULL;
    return block;
}

static uint64_t aligned(uint64_t bytes)
{
    return (bytes + STATE_ALIGNMENT - 1) / STATE_ALIGNMENT * STATE_ALIGNMENT;
}

static uint64_t bytes_of(uint64_t slot)
{
    return aligned(slot & ~STATE_SLOT_HOT);
}

/* The order of variables in an allocation. */
enum rank { RANK_HOT, RANK_HOT_AND_LARGE, RANK_COLD, RANKS };

static enum rank rank_of(uint64_t slot)
{
    if ((slot & STATE_SLOT_HOT) == 0)
        return RANK_COLD;
    return bytes_of(slot) < ABI_PAGE_BYTES ? RANK_HOT : RANK_HOT_AND_LARGE;
}

static bool needs_place(const struct state_code *code, size_t index)
{
    if (index >= variable_count)
        return true;
    for (size_t added = variable_count; added < code->slot_count; added++) {
        if ((code->slots[added] & code->slots[index] & STATE_SLOT_HOT) != 0)
            return true;
    }
    return false;
}

/* One allocation has the variables that are new or move, and a longer table behind them. */
static bool add_variables(const struct state_code *code)
{
    if (code->slot_count <= variable_count)
        return true;
    uint64_t bytes = 0;
    for (size_t i = 0; i < code->slot_count; i++)
        bytes += needs_place(code, i) ? bytes_of(code->slots[i]) : 0;
    uint8_t *next = code->allocate(bytes + aligned(code->slot_count * sizeof *state_variables));
    if (next == NULL)
        return false;
    void **table = (void *)(next + bytes);
    for (size_t i = 0; i < variable_count; i++)
        table[i] = state_variables[i];
    for (enum rank rank = 0; rank < RANKS; rank++) {
        for (size_t i = 0; i < code->slot_count; i++) {
            if (rank_of(code->slots[i]) != rank || !needs_place(code, i))
                continue;
            if (i < variable_count)
                memcpy(next, table[i], bytes_of(code->slots[i]));
            table[i] = next;
            next += bytes_of(code->slots[i]);
        }
    }
    variable_count = code->slot_count;
    state_variables = table;
    return true;
}

static bool is_needed(const struct state_code *code, const struct state_conversion *conversion,
                      unsigned form)
{
    for (size_t i = 0; i < code->conversion_count; i++) {
        const struct state_conversion *other = &code->conversions[i];
        if (form < other->form && other->form < conversion->form &&
            strcmp(other->name, conversion->name) == 0)
            return false;
    }
    return true;
}

static bool run_conversions(const struct state_code *code, unsigned form, bool applies,
                            struct state_memory *memory)
{
    for (unsigned step = form + 1; step <= code->form; step++) {
        for (size_t i = 0; i < code->conversion_count; i++) {
            const struct state_conversion *conversion = &code->conversions[i];
            if (conversion->form != step || !is_needed(code, conversion, form))
                continue;
            if (applies)
                conversion->apply(memory);
            else if (conversion->prepare != NULL && !conversion->prepare(memory))
                return false;
        }
    }
    return true;
}

bool state_adopt(const struct state_code *code, unsigned form)
{
    struct state_memory memory = {.end = &memory.first};
    if (!run_conversions(code, form, false, &memory) || !add_variables(code)) {
        while (memory.first != NULL)
            free(state_take(&memory));
        return false;
    }
    run_conversions(code, form, true, &memory);
    CHECK(memory.first == NULL);
    return true;
}
