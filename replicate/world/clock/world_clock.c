#include "replicate/world/clock/world_clock.h"

enum { MS = 1000000, PPM = 1000000, SLEW_SECONDS = 10 };

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

uint64_t world_clock_at(const struct world_clock *clock, uint64_t now_ns)
{
    return clock->world_ns == 0 ? 0 : clock->world_ns + (now_ns - clock->at_ns);
}

uint64_t world_clock_wall_at(const struct world_clock *clock, uint64_t now_ns)
{
    if (clock->world_ns == 0) {
        return 0;
    }
    uint64_t passed_ns = now_ns - clock->at_ns, steered_ns = (uint64_t)CLOCK_STEER_MAX_MS * MS;
    steered_ns = passed_ns < steered_ns ? passed_ns : steered_ns;
    return clock->wall_ns + passed_ns + (uint64_t)((int64_t)steered_ns * clock->slew_ppm / PPM);
}

void world_clock_set(struct world_clock *clock, uint64_t at_ns, uint64_t world_ns, uint64_t wall_ns,
                     uint64_t epoch)
{
    *clock = (struct world_clock){
        .at_ns = at_ns, .world_ns = world_ns, .wall_ns = wall_ns, .epoch = epoch};
}

/* Has our monotonic clock counted an outage that these readings omit, as their source stepped its
 * wall clock instead? Then adding our count to their wall clock would count it twice. If our wall
 * clock is still far behind theirs, we have only missed that step. */
static bool counted_omitted_outage(const struct world_clock *clock, uint64_t world_ns,
                                   uint64_t wall_ns, uint64_t now_ns)
{
    const int64_t step_ns = (int64_t)CLOCK_STEP_MS * MS;
    const int64_t world_passed_ns = (int64_t)(world_clock_at(clock, now_ns) - world_ns);
    const int64_t wall_passed_ns = (int64_t)(world_clock_wall_at(clock, now_ns) - wall_ns);
    return wall_passed_ns > -step_ns && world_passed_ns - step_ns > wall_passed_ns;
}

void world_clock_follow(struct world_clock *clock, uint64_t world_ns, uint64_t wall_ns,
                        const struct clock_span *age, bool from_host)
{
    /* An estimate that is too late would spread, and stay; the next note corrects an early one. A
     * fast counter overstates ages, which peers without a leader would add up in turn. */
    const int64_t least_ns = from_host ? age->least : 0;
    int64_t passed_ns = least_ns;
    if (clock->world_ns != 0 && !counted_omitted_outage(clock, world_ns, wall_ns, age->at_ns)) {
        passed_ns = (int64_t)(world_clock_at(clock, age->at_ns) - world_ns);
        passed_ns = from_host && passed_ns > age->most ? age->most : passed_ns;
        passed_ns = passed_ns < least_ns ? least_ns : passed_ns;
    }
    world_clock_set(clock, age->at_ns, world_ns + (uint64_t)passed_ns,
                    wall_ns + (uint64_t)passed_ns, clock->epoch);
}

bool world_clock_resume(struct world_clock *clock, uint64_t world_ns, uint64_t wall_ns,
                        uint64_t came_ns, uint64_t now_ns)
{
    const bool is_known =
        clock->world_ns != 0 && !counted_omitted_outage(clock, world_ns, wall_ns, now_ns);
    const uint64_t known_ns = world_clock_wall_at(clock, now_ns);
    const uint64_t estimate_ns =
        is_known ? world_clock_at(clock, now_ns) : world_ns + (later(known_ns, wall_ns) - wall_ns);
    const uint64_t world_now_ns = later(estimate_ns, world_ns + (now_ns - came_ns));
    const uint64_t passed_ns = world_now_ns - world_ns;
    /* Later than slewing explains: it is unknown, or from before the wall clock was set forward. */
    const bool is_stale = known_ns < wall_ns + passed_ns - passed_ns / PPM * CLOCK_SLEW_PPM_MAX;
    world_clock_set(clock, now_ns, world_now_ns, is_stale ? wall_ns + passed_ns : known_ns,
                    clock->epoch);
    return is_known;
}

uint64_t world_clock_set_since(const struct world_clock *clock, uint64_t world_ns, uint64_t wall_ns)
{
    int64_t set_ns = (int64_t)(clock->wall_ns - wall_ns) - (int64_t)(clock->world_ns - world_ns);
    return wall_ns >= CLOCK_REAL_NS_MIN && set_ns > (int64_t)CLOCK_STEP_MS * MS ? (uint64_t)set_ns
                                                                                : 0;
}

uint64_t world_clock_steer(struct world_clock *clock, uint64_t real_ns, uint64_t now_ns)
{
    uint64_t wall_ns = world_clock_wall_at(clock, now_ns);
    int64_t late_ns = (int64_t)(real_ns - wall_ns);
    bool set = late_ns > (int64_t)CLOCK_STEP_MS * MS;
    world_clock_set(clock, now_ns, world_clock_at(clock, now_ns), set ? real_ns : wall_ns,
                    clock->epoch);
    int64_t ppm = set ? 0 : late_ns / (SLEW_SECONDS * 1000);
    ppm = ppm > CLOCK_SLEW_PPM_MAX ? CLOCK_SLEW_PPM_MAX : ppm;
    clock->slew_ppm = ppm < -CLOCK_SLEW_PPM_MAX ? -CLOCK_SLEW_PPM_MAX : ppm;
    return set && wall_ns >= CLOCK_REAL_NS_MIN ? (uint64_t)late_ns : 0;
}
