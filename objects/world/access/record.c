#include "objects/world/access/record.h"

#include <asm-generic/errno.h>
#include <stdatomic.h>
#include <string.h>

#include "include/abi/access.h"
#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/core/threads.h"
#include "objects/linux/entry/isolation.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/lending.h"
#include "objects/network/firewall.h"
#include "objects/web/access.h"
#include "objects/world/access/fingerprint.h"
#include "objects/world/access/passes.h"
#include "objects/world/access/references.h"
#include "objects/world/boot/system.h"
#include "objects/world/services/open_ports_file.h"

#define LOOK_NS 5000000u /* between two looks of a busy world; a rewind takes longer to begin */
#define TOKEN_BYTES_MAX 128

/* A stored format: a record goes to the code of earlier and later restore points. */
struct access_record {
    struct abi_access_head head;
    uint64_t is_isolated;
    struct open_ports ports;
    struct pass_list passes[PASS_KINDS];
    struct revoked_ring revoked;
};

static_assert(sizeof(struct access_record) == 15424, "a stored format");
static_assert(sizeof(struct access_record) <= ABI_ACCESS_BYTES, "it has its pages");

/* What a rewind does take back. */
struct access_keeper {
    bool has_begun;    /* false in a new world, and in one whose code knew no record */
    bool awaits_files; /* to enforce the passes */
    uint64_t looked_ns, stamps[PASS_KINDS];
    uint64_t grant_removals;
    uint64_t history; /* of the report */
    struct withdrawals_report report;
    uint64_t reserved[4];
};

STATE_VARIABLE(struct access_keeper, access_keeper);

#define RECORD ((struct access_record *)ABI_ACCESS_ADDRESS)
#define CARRIED ((const struct access_record *)ABI_CARRIED_ADDRESS)

static void fence(void)
{
    atomic_signal_fence(memory_order_seq_cst);
}

/* --- Following the present -------------------------------------------------------------------- */

static void note_change(void)
{
    RECORD->head.spared_point = 0;
    RECORD->head.changes++;
}

static bool is_same_list(const struct open_ports *one, const struct open_ports *other)
{
    return memcmp(one, other, offsetof(struct open_ports, rules[one->count])) == 0;
}

static void observe_settings(void)
{
    const struct open_ports *ports = firewall_list();
    const bool is_isolated = isolation_state() != ABI_HEALTH_SWITCHED_OFF;
    if (!is_same_list(ports, &RECORD->ports)) {
        RECORD->ports.magic = 0; /* half a list is invalid, and opens nothing */
        fence();
        RECORD->ports.is_filtering = ports->is_filtering;
        RECORD->ports.count = ports->count;
        memcpy(RECORD->ports.rules, ports->rules, sizeof ports->rules);
        fence();
        RECORD->ports.magic = ports->magic;
        note_change();
    }
    if (RECORD->is_isolated != is_isolated) {
        RECORD->is_isolated = is_isolated;
        note_change();
    }
}

static void observe_passes(struct access_keeper *keeper, bool always)
{
    for (enum pass_kind kind = 0; kind < PASS_KINDS; kind++) {
        const uint64_t stamp = passes_stamp(kind);
        if (!always && stamp == keeper->stamps[kind])
            continue;
        keeper->stamps[kind] = stamp;
        if (passes_observe(kind, &RECORD->passes[kind]))
            note_change();
    }
}

/* The undo point of the live update that has just brought this code. */
static uint32_t last_upgrade_point(void)
{
    struct abi_moment point = {0};
    uint32_t number = 0;
    for (uint64_t at = 0; abi_call(ABI_CALL_MOMENT, (uint64_t)&point, sizeof point, at) == 0; at++)
        number = strcmp(point.kind, "upgrade") == 0 ? (uint32_t)point.number : number;
    return number;
}

static void begin(struct access_keeper *keeper)
{
    observe_settings();
    observe_passes(keeper, true);
    RECORD->head.spared_point = system_is_there() ? last_upgrade_point() : 0;
    keeper->has_begun = true;
}

/* --- Taking a carried record ------------------------------------------------------------------ */

static void apply_settings(struct withdrawals_report *report)
{
    if (!open_ports_is_valid(&RECORD->ports))
        RECORD->ports = (struct open_ports){.magic = OPEN_PORTS_MAGIC, .is_filtering = 1};
    report->has_set_ports = !is_same_list(firewall_list(), &RECORD->ports);
    if (report->has_set_ports)
        open_ports_file_adopt(&RECORD->ports, system_is_there());
    report->has_isolated = RECORD->is_isolated && isolation_state() == ABI_HEALTH_SWITCHED_OFF;
    if (report->has_isolated) {
        lending_recall_all();
        isolation_switch(true);
    }
}

static void apply(struct access_keeper *keeper, bool is_outdated)
{
    keeper->history = abi_info()->history;
    keeper->report = (struct withdrawals_report){
        .is_outdated = is_outdated, .has_updated = !keeper->has_begun && system_is_there()};
    keeper->has_begun = keeper->awaits_files = true;
    for (enum pass_kind kind = 0; kind < PASS_KINDS; kind++)
        passes_forget_presence(&RECORD->passes[kind]);
    if (is_outdated) {
        memset(RECORD->passes, 0, sizeof RECORD->passes);
        RECORD->revoked.count += REVOKED_MAX + 1; /* also for later rewinds */
        note_change();
    }
    apply_settings(&keeper->report);
    keeper->report.has_ended_references = !references_adopt(&RECORD->revoked);
    access_end_links();
}

/* If another record arrives meanwhile, `delivery` differs, and all of this is done again. */
static void take(struct access_keeper *keeper)
{
    const uint64_t delivery = CARRIED->head.delivery;
    fence();
    const struct abi_access_head head = CARRIED->head;
    memcpy(&RECORD->is_isolated, &CARRIED->is_isolated, sizeof *RECORD - sizeof head);
    RECORD->head.changes = head.changes;
    RECORD->head.spared_point = head.spared_point;
    /* Otherwise code without a record has run since, and what it has left is the present. */
    if (keeper->has_begun || (head.flags & ABI_ACCESS_SPARED) == 0)
        apply(keeper, (head.flags & ABI_ACCESS_OUTDATED) != 0);
    fence();
    RECORD->head.delivery = delivery;
}

static void apply_to_files(struct access_keeper *keeper)
{
    keeper->report.keys = passes_enforce(PASS_KEY, &RECORD->passes[PASS_KEY]);
    keeper->report.grants = passes_enforce(PASS_GRANT, &RECORD->passes[PASS_GRANT]);
    keeper->grant_removals += keeper->report.grants > 0;
    keeper->awaits_files = false;
    observe_passes(keeper, true);
}

void access_record_poll(uint64_t now_ns)
{
    struct access_keeper *keeper = &STATE(access_keeper);
    if (CARRIED->head.delivery != RECORD->head.delivery)
        take(keeper);
    if (!keeper->has_begun)
        begin(keeper);
    if (keeper->awaits_files && system_is_there())
        apply_to_files(keeper);
    if (threads_have_runnable()) {
        if (now_ns - keeper->looked_ns < LOOK_NS)
            return;
        keeper->looked_ns = now_ns;
    }
    observe_settings();
    if (!keeper->awaits_files)
        observe_passes(keeper, false);
}

/* --- Questions -------------------------------------------------------------------------------- */

bool access_record_is_applied(void)
{
    return !STATE(access_keeper).awaits_files;
}

uint64_t access_record_grant_removals(void)
{
    return STATE(access_keeper).grant_removals;
}

struct withdrawals_report access_record_report(void)
{
    const struct access_keeper *keeper = &STATE(access_keeper);
    return keeper->history == abi_info()->history ? keeper->report : (struct withdrawals_report){0};
}

int64_t access_record_answer(uint64_t request, uint64_t token, uint64_t mark)
{
    char text[TOKEN_BYTES_MAX];
    if (request == WITHDRAWALS_MARK)
        return references_mark();
    if (request != WITHDRAWALS_ADD && request != WITHDRAWALS_TEST)
        return -EINVAL;
    const int64_t bytes = program_take_text(text, token, sizeof text);
    if (bytes < 0)
        return bytes;
    const uint64_t hash = fingerprint(text, (size_t)bytes);
    if (request == WITHDRAWALS_TEST)
        return references_must_end(&RECORD->revoked, hash, (uint32_t)mark);
    references_add(&RECORD->revoked, hash);
    note_change();
    return 0;
}
