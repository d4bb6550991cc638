#include "replicate/catchup/catchup_pace.h"

#define NS_PER_MS 1000000ull

/* `latency_ns`: the window's mean; 0: it had no commit. */
static void end_window(struct catchup_pace *pace, uint64_t latency_ns, uint64_t now_ns)
{
    if (latency_ns != 0 && pace->doublings == 0) {
        pace->baseline_ns = latency_ns;
    }
    if (now_ns >= pace->baseline_end_ns) {
        pace->doublings = 0;
        pace->hold_end_ns = 0;
        pace->baseline_end_ns = now_ns + CATCHUP_BASELINE_MS * NS_PER_MS;
        return;
    }
    if (latency_ns > pace->baseline_ns + pace->baseline_ns / 4) {
        pace->doublings--;
        pace->hold_end_ns = now_ns + CATCHUP_HOLD_MS * NS_PER_MS;
    } else if (now_ns >= pace->hold_end_ns && pace->doublings < CATCHUP_DOUBLINGS_MAX) {
        pace->doublings++;
    }
}

void catchup_pace_observe(struct catchup_pace *pace, const struct catchup_load *load,
                          uint64_t now_ns)
{
    pace->is_runnable = load->is_runnable;
    if (now_ns < pace->window_end_ns) {
        return;
    }
    if (pace->window_end_ns != 0) {
        const uint64_t commits = load->commits - pace->at_window.commits;
        const uint64_t total_ns = load->commit_ns - pace->at_window.commit_ns;
        end_window(pace, commits == 0 ? 0 : total_ns / commits, now_ns);
    } else if (load->commits > 0) {
        pace->baseline_ns = load->commit_ns / load->commits; /* in case the window has none */
    }
    pace->at_window = *load;
    pace->window_end_ns = now_ns + CATCHUP_WINDOW_MS * NS_PER_MS;
}

static uint64_t longer(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

uint64_t catchup_pace_interval_ns(const struct catchup_pace *pace, uint64_t step_ns, uint32_t pages)
{
    const uint64_t shared_ns = step_ns * CATCHUP_PACE;
    const uint64_t slowest_ns = longer(shared_ns, (uint64_t)pages * CATCHUP_PAGE_NS);
    const uint64_t pause_ns =
        pace->doublings == CATCHUP_DOUBLINGS_MAX ? 0 : (slowest_ns - step_ns) >> pace->doublings;
    return longer(step_ns + pause_ns, pace->is_runnable ? shared_ns : 0);
}
