#include "consensus/standing.h"

#include <string.h>

bool standing_is_valid(const struct standing *standing)
{
    return standing->is_wanted_alone <= 1 && standing->dismissal < DISMISSAL_END &&
           standing->configuration_index <= GROUP_NUMBER_MAX &&
           standing->age <= standing->configuration_index && ancestry_is_valid(&standing->ancestry);
}

bool standing_read(struct standing *out, const void *statement, size_t bytes)
{
    *out = (struct standing){0};
    memcpy(out, statement, bytes < sizeof *out ? bytes : sizeof *out);
    return standing_is_valid(out) && bytes >= sizeof *out - ancestry_unused_bytes(&out->ancestry);
}

static bool is_sole_voter(const struct standing *standing)
{
    return standing->sole_voter != 0 && standing->sole_voter == standing->raft_id;
}

bool standing_configure(struct standing *standing, uint64_t index, uint64_t sole_voter)
{
    if (index <= standing->configuration_index) {
        return false;
    }
    if (!is_sole_voter(standing) || sole_voter != standing->sole_voter) {
        standing->age = index;
    }
    standing->configuration_index = index;
    standing->sole_voter = sole_voter;
    return true;
}

bool standing_is_older(const struct standing *a, const struct standing *b)
{
    if (a->sole_voter != 0 && a->sole_voter == b->sole_voter) {
        return a->configuration_index < b->configuration_index;
    }
    return a->age < b->age;
}

/* A sole voter has every commit, so a later configuration proves that its disk has gone back. But
 * other nodes may have gone back instead, and changed theirs since. So the roster must agree. */
bool standing_is_superseded(const struct standing *copy, const struct standing *other)
{
    const bool is_still_wanted =
        copy->is_wanted_alone != 0 && copy->generation >= other->generation;
    return is_sole_voter(copy) && other->sole_voter != copy->sole_voter &&
           standing_is_older(copy, other) && !is_still_wanted;
}

bool standing_may_give_up(const struct standing *own, const struct standing *leader)
{
    if (standing_is_older(leader, own)) {
        return false;
    }
    const bool is_held =
        ancestry_end(&leader->ancestry).last >= ancestry_end(&own->ancestry).last &&
        !ancestry_diverges(&own->ancestry, &leader->ancestry);
    return is_held || standing_is_superseded(own, leader);
}
