#include "consensus/ancestry.h"

#include <string.h>

bool ancestry_is_valid(const struct ancestry *ancestry)
{
    if (ancestry->count > ANCESTRY_TERMS_MAX) {
        return false;
    }
    struct ancestry_span previous = {0};
    for (uint64_t i = 0; i < ancestry->count; i++) {
        const struct ancestry_span *span = &ancestry->spans[i];
        if (span->term <= previous.term || span->first <= previous.last ||
            span->last < span->first) {
            return false;
        }
        previous = *span;
    }
    return previous.term <= GROUP_NUMBER_MAX && previous.last <= GROUP_NUMBER_MAX;
}

size_t ancestry_unused_bytes(const struct ancestry *ancestry)
{
    return (ANCESTRY_TERMS_MAX - ancestry->count) * sizeof *ancestry->spans;
}

struct ancestry_span ancestry_end(const struct ancestry *ancestry)
{
    return ancestry->count > 0 ? ancestry->spans[ancestry->count - 1] : (struct ancestry_span){0};
}

void ancestry_extend(struct ancestry *ancestry, uint64_t index, uint64_t term)
{
    const struct ancestry_span end = ancestry_end(ancestry);
    if (term == 0 || term < end.term || index <= end.last) {
        return;
    }
    if (term == end.term) {
        ancestry->spans[ancestry->count - 1].last = index;
        return;
    }
    if (ancestry->count == ANCESTRY_TERMS_MAX) {
        ancestry->count--;
        memmove(ancestry->spans, ancestry->spans + 1, ancestry->count * sizeof *ancestry->spans);
    }
    ancestry->spans[ancestry->count++] =
        (struct ancestry_span){.term = term, .first = index, .last = index};
}

void ancestry_identify(struct ancestry *ancestry, uint64_t term, uint64_t id)
{
    for (uint64_t i = 0; i < ancestry->count; i++) {
        if (ancestry->spans[i].term == term) {
            ancestry->spans[i].id = id;
        }
    }
}

void ancestry_truncate(struct ancestry *ancestry, uint64_t index)
{
    while (ancestry_end(ancestry).first > index) {
        ancestry->spans[--ancestry->count] = (struct ancestry_span){0};
    }
    if (ancestry_end(ancestry).last > index) {
        ancestry->spans[ancestry->count - 1].last = index;
    }
}

/* In one log, all entries of a term precede all entries of a later one. */
static bool spans_conflict(const struct ancestry_span *a, const struct ancestry_span *b)
{
    if (a->term == b->term) {
        return a->id != 0 && b->id != 0 && a->id != b->id;
    }
    return a->term < b->term ? a->last >= b->first : b->last >= a->first;
}

bool ancestry_excludes(const struct ancestry *ancestry, const struct ancestry_span *span)
{
    for (uint64_t i = 0; i < ancestry->count; i++) {
        if (spans_conflict(&ancestry->spans[i], span)) {
            return true;
        }
    }
    return false;
}

bool ancestry_diverges(const struct ancestry *a, const struct ancestry *b)
{
    for (uint64_t i = 0; i < b->count; i++) {
        if (ancestry_excludes(a, &b->spans[i])) {
            return true;
        }
    }
    return false;
}

bool ancestry_repeats_term(const struct ancestry *a, const struct ancestry *b)
{
    for (uint64_t i = 0; i < a->count; i++) {
        for (uint64_t k = 0; k < b->count; k++) {
            if (a->spans[i].term != b->spans[k].term) {
                continue;
            }
            /* With one leader in this term, both logs have these entries of it. */
            struct ancestry_span common = a->spans[i];
            common.last = common.last < b->spans[k].last ? common.last : b->spans[k].last;
            common.first = common.first < b->spans[k].first ? common.first : b->spans[k].first;
            if (ancestry_excludes(a, &common) || ancestry_excludes(b, &common)) {
                return true;
            }
        }
    }
    return false;
}
