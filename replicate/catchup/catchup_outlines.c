/* The outlines of a map on the wire: the client asks for those that its store needs. */
#include <string.h>

#include "replicate/catchup/catchup_private.h"
#include "replicate/store/store_repair.h"

static bool is_same(const struct catchup_want_outline *want, uint32_t level, uint32_t index)
{
    return want->level == level && want->index == index;
}

/* --- The client --- */

/* Level 0 finds a free one. NULL: none. */
static struct asked_outline *find_asked(struct catchup *catchup, uint32_t level, uint32_t index)
{
    for (uint32_t at = 0; at < CATCHUP_OUTLINES_MAX; at++) {
        if (is_same(&catchup->asked[at].want, level, index)) {
            return &catchup->asked[at];
        }
    }
    return NULL;
}

static enum status get_outline(void *context, uint32_t level, uint32_t index,
                               struct store_outline *out)
{
    struct catchup *catchup = context;
    struct asked_outline *asked = find_asked(catchup, level, index);
    if (asked == NULL) {
        asked = find_asked(catchup, 0, 0);
        asked = asked != NULL ? asked : &catchup->asked[0];
        asked->want = (struct catchup_want_outline){catchup->pull.id, level, index};
        asked->has_come = false;
        asked->again_ns = 0;
    }
    if (asked->has_come && out != NULL) {
        *out = asked->outline;
        asked->want.level = asked->want.index = 0;
    }
    const uint64_t now_ns = catchup_now_ns(catchup);
    if (!asked->has_come && now_ns >= asked->again_ns && catchup->pull.from != 0 &&
        catchup_send(catchup, catchup->pull.from, CATCHUP_WANT_OUTLINE, &asked->want,
                     sizeof asked->want, NULL, 0)) {
        asked->again_ns = now_ns + CATCHUP_REQUEST_MS * 1000000ull;
    }
    return asked->has_come ? STATUS_OK : STATUS_BUSY;
}

struct store_outlines outlines_of_peer(struct catchup *catchup, uint32_t pages)
{
    memset(catchup->asked, 0, sizeof catchup->asked);
    return (struct store_outlines){catchup, get_outline, pages};
}

enum status outlines_answer(struct catchup *catchup, unsigned peer,
                            const struct peers_message *message)
{
    struct catchup_outline answer;
    struct pull *pull = &catchup->pull;
    if (message->header_bytes != sizeof answer || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&answer, message->header, sizeof answer);
    if (answer.outline.level < 1 || answer.outline.level > STORE_LEVELS_MAX) {
        return STATUS_INVALID;
    }
    struct asked_outline *asked = find_asked(catchup, answer.outline.level, answer.outline.index);
    if (pull->phase == PULL_PAGES && pull->from == peer && pull->id == answer.id && asked != NULL &&
        !asked->has_come) {
        asked->outline = answer.outline;
        asked->has_come = true;
        pull->progress_ns = catchup_now_ns(catchup);
        catchup->facts.outlines_received++;
        store_install_wake(catchup->config.store);
    }
    return STATUS_OK;
}

/* --- The server --- */

enum status outlines_want(struct catchup *catchup, unsigned peer,
                          const struct peers_message *message)
{
    struct catchup_want_outline want;
    struct transfer *transfer = &catchup->transfers[peer];
    if (message->header_bytes != sizeof want || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&want, message->header, sizeof want);
    if (!server_hears(catchup, peer, want.id)) {
        return STATUS_OK;
    }
    for (uint32_t at = 0; at < transfer->outline_count; at++) {
        if (is_same(&transfer->outlines[at], want.level, want.index)) {
            return STATUS_OK;
        }
    }
    if (transfer->outline_count < CATCHUP_OUTLINES_MAX) { /* otherwise it asks again */
        transfer->outlines[transfer->outline_count++] = want;
    }
    return STATUS_OK;
}

enum status outlines_serve(struct catchup *catchup, unsigned peer)
{
    struct transfer *transfer = &catchup->transfers[peer];
    struct catchup_outline answer = {.id = transfer->id};
    for (uint32_t tried = 0, at = 0; at < transfer->outline_count && tried < STORE_HINTS_MAX;
         tried++) {
        struct catchup_want_outline *want = &transfer->outlines[at];
        enum status status =
            store_pinned_outline(catchup->config.store, want->level, want->index, &answer.outline);
        if (status == STATUS_BUSY ||
            (status == STATUS_CORRUPT && store_repairs_map(catchup->config.store))) {
            at++;
            continue;
        }
        if (status == STATUS_CORRUPT &&
            store_pinned_lost_node(catchup->config.store, want->level, want->index,
                                   catchup->given_moment == 0)) {
            answer.outline = (struct store_outline){.level = want->level, .index = want->index};
            status = STATUS_OK;
        }
        if (status != STATUS_OK ||
            !catchup_send(catchup, peer, CATCHUP_OUTLINE, &answer, sizeof answer, NULL, 0)) {
            return status;
        }
        memmove(want, want + 1, (--transfer->outline_count - at) * sizeof *want);
    }
    return STATUS_OK;
}
