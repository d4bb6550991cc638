/* What the store does in the background, in the order of next_chore. */
#include "include/machine_log.h"
#include "replicate/store/store_private.h"

enum {
    STEP_VISITS = 8,
    /* Up to 4 GiB a survey takes seconds, and follows a leak at once. A larger store waits until it
     * needs the room, as checkpoints would wait for minutes. */
    PROMPT_SURVEY_SLOTS = 1 << 20,
};

enum chore {
    CHORE_NONE,
    CHORE_WAIT,
    CHORE_LOAD,
    CHORE_SURVEY,
    CHORE_COMMIT,
    CHORE_REBUILD,
    CHORE_BEGIN_COMMIT,
    CHORE_RELEASE,
    CHORE_BEGIN_SURVEY,
    CHORE_MEASURE,
};

bool upkeep_allows_commit(const struct store *store)
{
    return store->commit.status != STATUS_BUSY && store->writes.under_way == 0 &&
           store->ledger.state == LEDGER_READY && store->dropped_count <= DROPPED_CROWDED;
}

bool store_idle(const struct store *store)
{
    return store->phase == PHASE_IDLE && upkeep_allows_commit(store);
}

/* --- Releasing dropped images --- */

static void release_visit(struct store *store, const struct visit *visit)
{
    for (uint64_t left = visit->pages; left != 0; left &= left - 1) {
        const uint32_t slot = visit->leaf->pages[map_first_child(left)].slot;
        slots_free(&store->slots, slot);
        repairs_forget(store, slot);
    }
    for (uint32_t at = 0; at < visit->node_count; at++) {
        slots_retire(&store->slots, visit->nodes[at].reference.slot);
    }
}

/* The newest goes first, so that a large one does not hold up those of ordinary checkpoints. */
static enum status release_step(struct store *store)
{
    struct tree *tree = &store->dropped[store->dropped_count - 1];
    const struct tree *others[HOLDERS_MAX];
    const struct walk_scope scope = {
        .tree = tree, .others = others, .other_count = holders_list(store, tree, others)};
    struct visit visit;
    enum status status = walk_next(store, &store->upkeep.release, &scope, tree->cursor, &visit);
    if (status == STATUS_BUSY) {
        return status;
    }
    if (status == STATUS_OK) {
        release_visit(store, &visit);
    } else if (status != STATUS_EMPTY) { /* what might be shared stays */
        store->ledger.leaks = true;
        holders_drop_if_part(store, visit.damaged);
        if (visit.damaged == tree && !rebuild_is_of(store, visit.slot)) {
            repairs_forget(store, visit.slot); /* no other map has it */
        }
    }
    if (status == STATUS_EMPTY || visit.end == map_span(tree->levels)) {
        store->dropped_count--;
        store->holders_version++;
    } else {
        tree->cursor = visit.end;
    }
    return STATUS_OK;
}

/* --- Measuring restore points --- */

enum status tally_step(struct store *store, struct tally *tally, const struct walk_scope *scope)
{
    struct visit visit = {0};
    const enum status status = walk_next(store, &tally->walk, scope, tally->cursor, &visit);
    if (status == STATUS_OK) {
        walk_add_totals(&visit, &tally->totals);
        tally->cursor = visit.end;
    }
    return status;
}

/* MOMENTS_MAX: all are measured. The newest has what the others leave. */
static uint32_t unmeasured_row(const struct store *store)
{
    const struct rows *rows = &store->past.rows;
    for (uint32_t row = table_next_row(store, 0), next;
         (next = table_next_row(store, row + 1)) < MOMENTS_MAX; row = next) {
        if (rows->measures[row].against != rows->table.list.moments[next].number) {
            return row;
        }
    }
    return MOMENTS_MAX;
}

static void count_past(struct store *store)
{
    const struct totals *current = &store->current.totals;
    const uint32_t owned = store->slots.owned_count;
    const uint32_t needed = current->pages + current->nodes + store->writes.fresh_count;
    uint32_t records = 0, measured = 0;
    for (uint32_t row = 0; (row = table_next_row(store, row)) < MOMENTS_MAX; row++) {
        records++;
        measured += store->past.rows.measures[row].slots;
    }
    const uint32_t slots = records + (records > 0 && owned > needed ? owned - needed : 0);
    const uint32_t root = store->current.tree.root.slot;
    /* Other holders would count as the past, and make the leader drop restore points. */
    const bool is_exact = store->part.tree.levels == 0 && !store->ledger.leaks &&
                          store->base.tree.root.slot == root && !store_pin_takes_room(store);
    store->past.slots = is_exact || slots < measured ? slots : measured;
}

static enum status measure_step(struct store *store)
{
    struct upkeep *upkeep = &store->upkeep;
    struct rows *rows = &store->past.rows;
    const uint32_t row = unmeasured_row(store), next = table_next_row(store, row + 1);
    if (row == MOMENTS_MAX) {
        count_past(store);
        upkeep->measured_version = store->holders_version;
        return STATUS_OK;
    }
    if (upkeep->measuring_changes != store->past.changes) {
        upkeep->measuring_changes = store->past.changes;
        upkeep->measuring = (struct tally){0};
    }
    const struct tree *others[] = {&rows->trees[next], &store->current.tree};
    const struct walk_scope scope = {.tree = &rows->trees[row], .others = others, .other_count = 2};
    const enum status status = tally_step(store, &upkeep->measuring, &scope);
    if (status == STATUS_OK || status == STATUS_BUSY) {
        return status;
    }
    const struct totals *totals = &upkeep->measuring.totals;
    rows->measures[row] = (struct measure){.against = rows->table.list.moments[next].number,
                                           .slots = totals->pages + totals->nodes + 1};
    upkeep->measuring = (struct tally){0};
    return STATUS_OK;
}

uint32_t store_points_slots(const struct store *store)
{
    return store->past.slots;
}

uint32_t store_moment_slots(const struct store *store, uint32_t number)
{
    const struct measure *measures = store->past.rows.measures;
    const uint32_t row = table_row(store, number);
    if (row == MOMENTS_MAX) {
        return 0;
    }
    if (table_next_row(store, row + 1) < MOMENTS_MAX) {
        return measures[row].slots;
    }
    uint64_t others = 0;
    for (uint32_t other = 0; (other = table_next_row(store, other)) < row; other++) {
        others += measures[other].slots;
    }
    return store->past.slots > others ? store->past.slots - (uint32_t)others : 0;
}

/* --- Commits of table and ledger alone --- */

static void begin_commit(struct store *store)
{
    if (store_free_slots(store) < commit_head_slots(store)) {
        /* An older release has filled the disk. */
        store->upkeep.commit_wanted = false;
        survey_begin(store);
        return;
    }
    commit_open(store, JOB_UPKEEP, PHASE_NODES);
    commit_begin(store, false);
}

static enum status step_commit(struct store *store)
{
    const enum status status = commit_step(store);
    if (status == STATUS_OK || status == STATUS_BUSY) {
        return status;
    }
    commit_close(store);
    store->upkeep.commit_wanted &= status == STATUS_EMPTY; /* the next checkpoint tries again */
    return STATUS_OK;
}

static bool has_forgotten(const struct store *store)
{
    const struct rows *rows = &store->past.rows;
    return memchr(rows->forgotten, true, sizeof rows->forgotten) != NULL;
}

bool upkeep_makes_room(struct store *store)
{
    if (store->failed || store_broken(store) != NULL) {
        return false;
    }
    if (store->ledger.state != LEDGER_READY || store->dropped_count > 0 ||
        store_repairs_map(store)) {
        return true;
    }
    store->upkeep.survey_wanted = store->ledger.leaks && !repairs_list_nodes(store);
    store->upkeep.commit_wanted |= store->slots.retired_count > 0 || has_forgotten(store);
    return store->upkeep.survey_wanted || store->upkeep.commit_wanted;
}

bool upkeep_awaits_survey(const struct store *store)
{
    return store->upkeep.survey_wanted && store->ledger.leaks && !repairs_list_nodes(store) &&
           !store->failed && store_broken(store) == NULL;
}

/* --- Steps --- */

static enum chore next_chore(const struct store *store)
{
    const struct upkeep *upkeep = &store->upkeep;
    const bool repairs = store->repairs.written.slot != 0; /* that slot must stay in use */
    if (store->job == JOB_UPKEEP) {
        return CHORE_COMMIT;
    }
    if (store->job == JOB_REBUILD && (store->phase > PHASE_PULL || store->dropped_count == 0)) {
        return CHORE_REBUILD;
    }
    if (store->failed || store_broken(store) != NULL) {
        return CHORE_NONE;
    }
    if (store->ledger.state != LEDGER_READY) {
        return repairs                                 ? CHORE_WAIT
               : store->ledger.state == LEDGER_LOADING ? CHORE_LOAD
                                                       : CHORE_SURVEY;
    }
    if (upkeep->commit_wanted && store_idle(store)) {
        return CHORE_BEGIN_COMMIT;
    }
    if (store->dropped_count > 0) {
        return repairs || store->phase >= PHASE_TABLE ? CHORE_WAIT : CHORE_RELEASE;
    }
    if (store->ledger.leaks && store_idle(store) && !repairs_list_nodes(store) &&
        (upkeep->survey_wanted || store->slots.owned_count <= PROMPT_SURVEY_SLOTS)) {
        return CHORE_BEGIN_SURVEY;
    }
    return upkeep->measured_version != store->holders_version ? CHORE_MEASURE : CHORE_NONE;
}

static enum status load_ledger(struct store *store)
{
    const enum status status = ledger_load_step(store);
    if (status == STATUS_OK || status == STATUS_BUSY) {
        return status;
    }
    machine_log(store->machine, LOG_WARNING, "page store: the bitmap of slots is rebuilt: %s",
                status_sentence(status));
    survey_begin(store);
    return STATUS_OK;
}

/* OK, BUSY. EMPTY: nothing is left. */
static enum status do_chore(struct store *store)
{
    switch (next_chore(store)) {
    case CHORE_WAIT:
        return STATUS_BUSY;
    case CHORE_LOAD:
        return load_ledger(store);
    case CHORE_SURVEY:
        return survey_step(store);
    case CHORE_COMMIT:
        return step_commit(store);
    case CHORE_REBUILD:
        return rebuild_step(store);
    case CHORE_BEGIN_COMMIT:
        begin_commit(store);
        return STATUS_OK;
    case CHORE_RELEASE:
        return release_step(store);
    case CHORE_BEGIN_SURVEY:
        return survey_try_step(store);
    case CHORE_MEASURE:
        return measure_step(store);
    case CHORE_NONE:
        break;
    }
    return STATUS_EMPTY;
}

void store_upkeep_step(struct store *store)
{
    uint64_t begun_ns;
    if (next_chore(store) == CHORE_NONE || !pace_allows(store, &store->upkeep.pace, &begun_ns)) {
        return;
    }
    enum status status = STATUS_OK;
    for (uint32_t count = 0; count < STEP_VISITS && status == STATUS_OK; count++) {
        status = do_chore(store);
    }
    const bool hurries =
        store->hurry || store->ledger.state != LEDGER_READY || upkeep_awaits_survey(store);
    pace_note(store, &store->upkeep.pace, begun_ns, hurries ? STORE_PACE_HURRY : STORE_PACE,
              status);
}

uint64_t store_upkeep_deadline_ns(const struct store *store)
{
    return next_chore(store) == CHORE_NONE ? UINT64_MAX
                                           : pace_deadline_ns(store, &store->upkeep.pace);
}
