/* Which cached pages a rewind or an install outdates. Both maps are held meanwhile, so a slot that
 * they share has one content. Shared subtrees are skipped: the cost follows the changes. */
#include <string.h>

#include "replicate/store/store_private.h"

enum { STEP_VISITS = 32 };

/* OK: more to do. EMPTY: done. FULL, and the statuses of walk_next. */
static enum status visit_next(struct store *store, struct stale_search *search)
{
    const struct tree *others[] = {&search->current};
    const struct walk_scope scope = {.tree = &search->base, .others = others, .other_count = 1};
    struct stale_pages *found = &search->found;
    struct visit visit;
    const enum status status = walk_next(store, &search->walk, &scope, search->cursor, &visit);
    if (status != STATUS_OK) {
        return status;
    }
    search->cursor = visit.end;
    if (visit.level > 1) {
        return STATUS_OK;
    }
    if (found->count == STALE_GROUPS_MAX) {
        return STATUS_FULL;
    }
    found->groups[found->count++] = (struct stale_group){visit.pages, visit.first_page};
    return STATUS_OK;
}

static bool is_same(const struct tree *one, const struct tree *other)
{
    return memcmp(&one->root, &other->root, sizeof one->root) == 0;
}

enum status store_list_stale(struct store *store, const struct stale_pages **out)
{
    struct stale_search *search = &store->stale;
    if (search->was_overtaken) {
        *out = NULL;
        return STATUS_OK;
    }
    if (!is_same(&search->base, &store->base.tree) ||
        !is_same(&search->current, &store->current.tree)) {
        search->base = store->base.tree;
        search->current = store->current.tree;
        search->walk = (struct walk){0};
        search->cursor = search->found.count = 0;
        search->status = STATUS_BUSY;
    }
    if (search->status == STATUS_BUSY) {
        enum status status = STATUS_OK;
        for (unsigned visits = 0; visits < STEP_VISITS && status == STATUS_OK; visits++) {
            status = visit_next(store, search);
        }
        search->status = status == STATUS_OK ? STATUS_BUSY : status;
    }
    *out = search->status == STATUS_EMPTY ? &search->found : NULL;
    return search->status == STATUS_BUSY ? STATUS_BUSY : STATUS_OK;
}
