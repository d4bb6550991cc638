#include "cluster-sim/command/nodes/log_cursor.h"

#include <string.h>

#include "cluster-sim/command/base/try.h"

enum {
    OVERLAP_BYTES = 512,  /* holds a line with its time */
    STEP_BYTES = 8 << 10, /* any agent returns as much at once */
    MOVES_MAX = 4,        /* between generations in one call */
};

static uint64_t smaller(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

static enum outcome fetch(struct log_cursor *cursor, bool older, uint64_t from)
{
    return cursor->read(cursor->node, older, from, &cursor->piece);
}

static void move_to(struct log_cursor *cursor, uint64_t position)
{
    cursor->in_older = false;
    cursor->position = position;
    cursor->seen_bytes = 0;
}

static void remember(struct log_cursor *cursor, const char *text, size_t bytes)
{
    const size_t kept = smaller(cursor->seen_bytes, sizeof cursor->seen - bytes);
    memmove(cursor->seen, cursor->seen + cursor->seen_bytes - kept, kept);
    memcpy(cursor->seen + kept, text, bytes);
    cursor->seen_bytes = kept + bytes;
}

/* By doubling and then halving the step, since no reply has the size. */
static enum outcome find_end(struct log_cursor *cursor, uint64_t *end)
{
    bool grows = true;
    *end = 0;
    for (uint64_t step = STEP_BYTES; step >= STEP_BYTES; step = grows ? step * 2 : step / 2) {
        TRY(fetch(cursor, false, *end + step));
        *end += cursor->piece.bytes > 0 ? step : 0;
        grows = grows && cursor->piece.bytes > 0 && step < INT64_MAX / 8;
    }
    TRY(fetch(cursor, false, *end));
    *end = cursor->piece.next;
    return OUTCOME_OK;
}

enum outcome log_cursor_seek_tail(struct log_cursor *cursor, uint64_t lines)
{
    const struct log_piece *piece = &cursor->piece;
    uint64_t end;
    TRY(find_end(cursor, &end));
    for (uint64_t before = end; before > 0;) {
        TRY(fetch(cursor, false, before - smaller(before, STEP_BYTES)));
        const uint64_t start = piece->next - piece->bytes;
        if (piece->bytes == 0 || start >= before) {
            break; /* a ring has nothing older */
        }
        for (size_t at = smaller(piece->bytes, before - start); at > 0; at--) {
            if ((piece->text[at - 1] == '\n' || start + at == end) && lines-- == 0) {
                move_to(cursor, start + at);
                remember(cursor, piece->text, at);
                return OUTCOME_OK;
            }
        }
        before = start;
    }
    return OUTCOME_OK;
}

/* Moves behind the last line that this generation has in common with `seen`. */
static enum outcome find_place(struct log_cursor *cursor, bool older, bool *is_found)
{
    const struct log_piece *piece = &cursor->piece;
    const uint64_t start = cursor->position - cursor->seen_bytes;
    size_t same = 0, at;
    do {
        TRY(fetch(cursor, older, start + same));
        const size_t most = smaller(piece->bytes, cursor->seen_bytes - same);
        for (at = 0; at < most && piece->text[at] == cursor->seen[same + at];) {
            at++;
        }
        same += at;
    } while (at > 0 && at == piece->bytes);
    while (same > 0 && same < cursor->seen_bytes && cursor->seen[same - 1] != '\n') {
        same--;
    }
    *is_found = same >= smaller(cursor->seen_bytes, OVERLAP_BYTES);
    if (*is_found) {
        cursor->in_older = older;
        cursor->position = start + same;
        cursor->seen_bytes = same;
    }
    return OUTCOME_OK;
}

static enum outcome recover(struct log_cursor *cursor, bool is_ring)
{
    bool is_found;
    TRY(find_place(cursor, true, &is_found));
    if (!is_found) {
        TRY(find_place(cursor, false, &is_found));
    }
    if (!is_found) {
        cursor->has_gap = true;
        move_to(cursor, is_ring ? cursor->position : 0);
    }
    return OUTCOME_OK;
}

enum outcome log_cursor_next(struct log_cursor *cursor)
{
    struct log_piece *piece = &cursor->piece;
    for (unsigned moves = 0; moves < MOVES_MAX; moves++) {
        const size_t overlap = smaller(cursor->seen_bytes, OVERLAP_BYTES);
        const uint64_t from = cursor->position - overlap;
        TRY(fetch(cursor, cursor->in_older, from));
        const bool skips = piece->next != from + piece->bytes;
        if (piece->bytes < overlap ||
            memcmp(piece->text, cursor->seen + cursor->seen_bytes - overlap, overlap) != 0) {
            TRY(recover(cursor, skips));
        } else if (cursor->in_older && piece->bytes == overlap) {
            move_to(cursor, 0);
        } else {
            piece->bytes -= overlap;
            memmove(piece->text, piece->text + overlap, piece->bytes);
            remember(cursor, piece->text, piece->bytes);
            cursor->has_gap = cursor->has_gap || (skips && cursor->position > 0);
            cursor->seen_bytes = skips ? 0 : cursor->seen_bytes;
            cursor->position = piece->next;
            return OUTCOME_OK;
        }
    }
    piece->bytes = 0;
    return OUTCOME_OK;
}
