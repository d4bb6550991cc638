#include "objects/core/state.h"

#include <stdlib.h>
#include <string.h>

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

/* One allocation has a longer table, and the new variables behind it. */
static bool add_variables(const struct state_code *code)
{
    if (code->slot_count <= variable_count)
        return true;
    uint64_t table_bytes = aligned(code->slot_count * sizeof *state_variables), bytes = table_bytes;
    for (size_t i = variable_count; i < code->slot_count; i++)
        bytes += aligned(code->slots[i]);
    void **table = code->allocate(bytes);
    if (table == NULL)
        return false;
    for (size_t i = 0; i < variable_count; i++)
        table[i] = state_variables[i];
    uint8_t *next = (uint8_t *)table + table_bytes;
    for (; variable_count < code->slot_count; variable_count++) {
        table[variable_count] = next;
        next += aligned(code->slots[variable_count]);
    }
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
