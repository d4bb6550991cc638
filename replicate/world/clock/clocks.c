#include "replicate/world/clock/clocks.h"

#include "replicate/sorted.h"

enum { PPM = 1000000, MS = 1000000 };

/* Times and distances of a peer are bounded, so that none overflows here. */
static const uint64_t time_max_ns = 1ull << 61;

/* -- distances -- */

struct clock_span clock_span_now(const struct clock_span *span, uint64_t now_ns)
{
    int64_t apart = (int64_t)((now_ns - span->at_ns) / PPM * CLOCK_DRIFT_PPM);
    struct clock_span now = *span;
    now.at_ns = now_ns;
    now.least -= span->least == CLOCK_LEAST_UNKNOWN ? 0 : apart;
    now.most += span->most == CLOCK_MOST_UNKNOWN ? 0 : apart;
    return now;
}

void clock_span_learn(struct clock_span *span, uint64_t now_ns, int64_t least, int64_t most)
{
    *span = clock_span_now(span, now_ns);
    span->least = least > span->least ? least : span->least;
    span->most = most < span->most ? most : span->most;
    if (span->least > span->most) { /* a clock jumped: only what is new counts */
        span->least = least;
        span->most = most >= least ? most : CLOCK_MOST_UNKNOWN;
    }
}

bool clock_span_middle(const struct clock_span *span, int64_t *out)
{
    if (span->least == CLOCK_LEAST_UNKNOWN && span->most == CLOCK_MOST_UNKNOWN) {
        return false;
    }
    if (span->least == CLOCK_LEAST_UNKNOWN) {
        *out = span->most;
    } else if (span->most == CLOCK_MOST_UNKNOWN) {
        *out = span->least;
    } else {
        *out = span->least + (span->most - span->least) / 2;
    }
    return true;
}

/* -- notes -- */

bool clock_note_valid(const struct clock_note *note)
{
    bool lead =
        note->lead_least == CLOCK_LEAST_UNKNOWN ||
        (note->lead_least > -(int64_t)time_max_ns && note->lead_least < (int64_t)time_max_ns);
    return lead && note->sent_ns < time_max_ns && note->world_ns < time_max_ns &&
           note->wall_ns < 2 * time_max_ns && note->real_ns < 2 * time_max_ns &&
           note->source <= CLOCK_SOURCE_SERVER && note->hosts <= 1 &&
           note->wall_state <= WALL_UNSET &&
           (note->source == CLOCK_SOURCE_NONE || note->real_ns >= CLOCK_REAL_NS_MIN);
}

void clocks_init(struct clocks *clocks)
{
    clocks->ignored = 0;
    for (unsigned peer = 0; peer <= MACHINE_PEERS_MAX; peer++) {
        clocks_forget(clocks, peer);
    }
}

void clocks_forget(struct clocks *clocks, unsigned peer)
{
    clocks->peers[peer].lead = CLOCK_SPAN_UNKNOWN;
    clocks->peers[peer].source = CLOCK_SOURCE_NONE;
    clocks->peers[peer].notes = 0;
    clocks->peers[peer].is_deferred = false;
}

void clocks_own(struct clocks *clocks, unsigned self, uint64_t real_ns, enum clock_source source,
                uint64_t now_ns)
{
    clocks->peers[self].real_ns = real_ns;
    clocks->peers[self].told_ns = now_ns;
    clocks->peers[self].source = source;
}

struct clock_span clocks_reported(struct clocks *clocks, unsigned peer,
                                  const struct clock_note *note, uint64_t now_ns)
{
    struct clock_span *lead = &clocks->peers[peer].lead;
    int64_t least = (int64_t)(note->sent_ns - now_ns); /* it took no time */
    bool measured = note->lead_least != CLOCK_LEAST_UNKNOWN;
    clock_span_learn(lead, now_ns, least, measured ? -note->lead_least : CLOCK_MOST_UNKNOWN);
    clocks->peers[peer].notes++;
    struct clock_span age = {
        .least = lead->least - least, .most = CLOCK_MOST_UNKNOWN, .at_ns = now_ns};
    if (lead->most != CLOCK_MOST_UNKNOWN) {
        age.most = lead->most - least;
    } else if (measured) { /* it came sooner than possible, as all do if our counter is too slow */
        age.most = age.least;
    }
    int64_t middle_ns = age.least;
    (void)clock_span_middle(&age, &middle_ns);
    clocks_own(clocks, peer, note->real_ns + (uint64_t)middle_ns, (enum clock_source)note->source,
               now_ns);
    clocks->peers[peer].note = *note;
    clocks->peers[peer].note_age = age;
    return age;
}

/* -- real time -- */

/* Sorted; of those that were heard lately and have at least `source`. */
static unsigned collect(const struct clocks *clocks, enum clock_source source, uint64_t now_ns,
                        uint64_t *times)
{
    unsigned count = 0;
    FOR_EACH_NODE (node, node_set_up_to(MACHINE_PEERS_MAX) & ~clocks->ignored) {
        uint64_t age_ns = now_ns - clocks->peers[node].told_ns;
        if (clocks->peers[node].source >= source && age_ns <= (uint64_t)CLOCK_SILENT_MS * MS) {
            sorted_insert(times, count++, clocks->peers[node].real_ns + age_ns);
        }
    }
    return count;
}

bool clocks_real(const struct clocks *clocks, unsigned voices, uint64_t shown_ns, uint64_t now_ns,
                 uint64_t *out)
{
    uint64_t times[MACHINE_PEERS_MAX];
    unsigned heard = collect(clocks, CLOCK_SOURCE_HARDWARE, now_ns, times);
    unsigned count = collect(clocks, CLOCK_SOURCE_SERVER, now_ns, times);
    if (count <= heard / 2 || count < voices) {
        count = collect(clocks, CLOCK_SOURCE_HARDWARE, now_ns, times);
    }
    voices = voices == 0 ? count / 2 + 1 : voices;
    if (count < voices) {
        return false;
    }
    uint64_t earliest = times[count - voices], latest = times[voices - 1];
    *out = shown_ns < earliest ? earliest : shown_ns > latest ? latest : shown_ns;
    return true;
}

unsigned clocks_count_near(const struct clocks *clocks, enum clock_source source, uint64_t time_ns,
                           uint64_t within_ns, uint64_t now_ns)
{
    uint64_t times[MACHINE_PEERS_MAX];
    unsigned near = 0;
    for (unsigned i = collect(clocks, source, now_ns, times); i-- > 0;) {
        near += times[i] <= time_ns + within_ns && time_ns <= times[i] + within_ns;
    }
    return near;
}
