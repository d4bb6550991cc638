#include "consensus/timers.h"

#define MS_NS 1000000ull

/* A former leader that is heard later than this was away, and not only late. */
enum { LATE_MS_MAX = 2000 };

void timers_start(struct timers *timers, const struct boot_config *boot)
{
    *timers = (struct timers){
        .adapts = boot_config_adapts(boot),
        .heartbeat_ms = boot->heartbeat_ms,
        .election_ms = boot->election_timeout_ms,
    };
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t peak_ns(const struct timers_peak *peak, uint64_t half_life_ms, uint64_t now_ns)
{
    uint64_t age_ms = (now_ns - peak->at_ns) / MS_NS;
    uint64_t halves = age_ms / half_life_ms;
    if (halves >= 32) {
        return 0;
    }
    uint64_t left_ns = peak->delay_ns >> halves;
    return left_ns - left_ns / 2 * (age_ms % half_life_ms) / half_life_ms;
}

static void note(struct timers *timers, uint64_t now_ns, uint64_t delay_ns, bool lasts)
{
    /* Without a bound, one outage would slow detection for many half-lives. */
    uint64_t bound_ns = timers->election_ms * MS_NS * 2;
    struct timers_peak peak = {delay_ns < bound_ns ? delay_ns : bound_ns, now_ns};
    if (peak.delay_ns >= peak_ns(&timers->recent, TIMERS_RECENT_MS, now_ns)) {
        timers->recent = peak;
    }
    if (lasts && peak.delay_ns >= peak_ns(&timers->lasting, TIMERS_MEMORY_MS, now_ns)) {
        timers->lasting = peak;
    }
}

/* Before `note`, so that a delay does not repeat itself. */
static void note_repetition(struct timers *timers, uint64_t now_ns, uint64_t delay_ns)
{
    uint64_t twice_ns = smaller(delay_ns, peak_ns(&timers->lasting, TIMERS_MEMORY_MS, now_ns));
    if (twice_ns >= peak_ns(&timers->repeated, TIMERS_MEMORY_MS, now_ns)) {
        timers->repeated = (struct timers_peak){twice_ns, now_ns};
    }
}

static bool has_learned(const struct timers *timers, uint64_t now_ns)
{
    return timers->learn_until_ns != 0 && now_ns >= timers->learn_until_ns;
}

static bool is_newcomer(const struct timers *timers, uint64_t now_ns)
{
    return timers->adapts && !timers->cold_start && !has_learned(timers, now_ns);
}

void timers_voted(struct timers *timers)
{
    timers->cold_start |= timers->learn_until_ns == 0;
}

void timers_transferred(struct timers *timers, uint64_t now_ns)
{
    if (!timers->is_dedicated) {
        timers->patient_until_ns = now_ns + TIMERS_TRANSFER_MS * MS_NS;
    }
}

void timers_catching_up(struct timers *timers, uint64_t now_ns)
{
    if (is_newcomer(timers, now_ns)) {
        timers->learn_until_ns = now_ns + TIMERS_SETTLE_MS * MS_NS;
        timers->recent.delay_ns = 0;
        timers->heard_ns = 0;
    }
}

void timers_worked(struct timers *timers, uint64_t now_ns)
{
    timers->worked_ns = now_ns;
}

void timers_heard(struct timers *timers, uint64_t now_ns, bool another)
{
    if (timers->learn_until_ns == 0) {
        uint64_t learn_ms = timers->cold_start ? TIMERS_LEARN_MS : TIMERS_SETTLE_MS;
        timers->learn_until_ns = now_ns + learn_ms * MS_NS;
    }
    if (another) {
        timers->settled_ns = now_ns + TIMERS_SETTLE_MS * MS_NS;
    } else if (timers->heard_ns != 0) {
        uint64_t beat_ns = timers_heartbeat_ms(timers, now_ns, false) * MS_NS;
        uint64_t interval_ns = now_ns - timers->heard_ns;
        bool lasts = has_learned(timers, now_ns) && now_ns >= timers->settled_ns;
        uint64_t delay_ns = interval_ns > beat_ns ? interval_ns - beat_ns : 0;
        note_repetition(timers, now_ns, lasts ? delay_ns : 0);
        note(timers, now_ns, delay_ns, lasts);
    }
    timers->heard_ns = now_ns;
}

void timers_silent(struct timers *timers, uint64_t now_ns)
{
    timers->silence_ns = timers->heard_ns != 0 ? now_ns - timers->heard_ns : 0;
    timers->silence_at_ns = now_ns;
    timers->heard_ns = 0;
}

void timers_former_leader_lives(struct timers *timers, uint64_t now_ns)
{
    if (timers->silence_ns != 0 && now_ns - timers->silence_at_ns <= LATE_MS_MAX * MS_NS) {
        uint64_t silence_ns = timers->silence_ns + now_ns - timers->silence_at_ns;
        note_repetition(timers, now_ns, silence_ns);
        note(timers, now_ns, 2 * silence_ns, true);
    }
    timers->silence_ns = 0;
}

uint32_t timers_heartbeat_ms(const struct timers *timers, uint64_t now_ns, bool leader)
{
    uint64_t quiet_ms = leader ? TIMERS_QUIET_MS_LEADER : TIMERS_QUIET_MS_FOLLOWER;
    bool quiet = timers->worked_ns == 0 || now_ns - timers->worked_ns >= quiet_ms * MS_NS;
    if (!timers->adapts || quiet) {
        return timers->heartbeat_ms;
    }
    return timers->is_dedicated ? TIMERS_DEDICATED_HEARTBEAT_MS : TIMERS_HEARTBEAT_MS;
}

static uint64_t stall_ms(const struct timers *timers)
{
    return timers->is_dedicated ? TIMERS_DEDICATED_STALL_MS : TIMERS_STALL_MS;
}

static uint32_t measured_timeout_ms(const struct timers *timers, uint64_t now_ns)
{
    uint64_t beat_ms = timers_heartbeat_ms(timers, now_ns, false);
    uint64_t recent_ms = peak_ns(&timers->recent, TIMERS_RECENT_MS, now_ns) / MS_NS;
    uint64_t lasting_ms = peak_ns(&timers->lasting, TIMERS_MEMORY_MS, now_ns) / MS_NS;
    uint64_t wanted_ms =
        larger(beat_ms + stall_ms(timers) + 2 * recent_ms, 2 * (beat_ms + lasting_ms));
    if (timers->is_dedicated) {
        uint64_t repeated_ms = peak_ns(&timers->repeated, TIMERS_MEMORY_MS, now_ns) / MS_NS;
        wanted_ms = smaller(wanted_ms, larger(TIMERS_CAP_MS, 2 * (beat_ms + repeated_ms)));
    }
    return (uint32_t)smaller(wanted_ms, timers->election_ms);
}

/* The timeout without any delay. */
static uint32_t calm_timeout_ms(const struct timers *timers, uint64_t now_ns)
{
    uint64_t beat_ms = timers_heartbeat_ms(timers, now_ns, false);
    return (uint32_t)larger(beat_ms + stall_ms(timers), 2 * beat_ms);
}

uint32_t timers_election_ms(const struct timers *timers, uint64_t now_ns)
{
    if (!timers->adapts || !has_learned(timers, now_ns) || now_ns < timers->patient_until_ns) {
        return timers->election_ms;
    }
    return measured_timeout_ms(timers, now_ns);
}

uint32_t timers_support_ms(const struct timers *timers, uint64_t now_ns)
{
    if (!is_newcomer(timers, now_ns) && !(timers->adapts && timers->is_witness)) {
        return timers_election_ms(timers, now_ns);
    }
    if (timers->is_dedicated) {
        return calm_timeout_ms(timers, now_ns);
    }
    uint64_t beat_ms = timers_heartbeat_ms(timers, now_ns, false);
    return (uint32_t)larger(TIMERS_ELECTION_MS_MIN, 2 * beat_ms);
}

bool timers_are_late(const struct timers *timers, uint64_t now_ns)
{
    return timers->adapts && has_learned(timers, now_ns) &&
           measured_timeout_ms(timers, now_ns) > calm_timeout_ms(timers, now_ns) + stall_ms(timers);
}
