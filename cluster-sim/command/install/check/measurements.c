#include "cluster-sim/command/install/check/measurements.h"

#include <stdlib.h>

enum {
    MILLION = 1000000,
    DRIFT_WARNING_PPM = 1000, /* the tolerance of the calibration at boot */
    DRIFT_FAIL_PPM = 50000,
    RTC_WARNING_S = 60,
    STALL_WARNING_US = 10000,
    STALL_FAIL_US = 60000,           /* far beyond the shortest election timeout */
    FLUSH_MEDIAN_WARNING_US = 10000, /* every reply of the world waits for a flush */
    FLUSH_FAIL_US = 1000000,         /* a node then counts its disk as unhealthy */
};

static uint64_t distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

void selfcheck_judge_drift(struct selfcheck_report *report, struct selfcheck_clock_sample first,
                           struct selfcheck_clock_sample last)
{
    static const char advice[] = "disable overclocking and update the firmware; set `eidolon ntp`";
    const uint64_t shortest_us = last.sent_us - first.received_us;
    const uint64_t longest_us = last.received_us - first.sent_us;
    const uint64_t machine_us = last.machine_us - first.machine_us;
    if (machine_us > 2 * longest_us) {
        selfcheck_add(report, "clock-drift", SELFCHECK_FAIL, advice, "the clock has jumped");
        return;
    }
    const int64_t low = (int64_t)(machine_us * MILLION / longest_us) - MILLION;
    const int64_t high = (int64_t)(machine_us * MILLION / shortest_us) - MILLION + 1;
    const long long drift = (low + high) / 2, error = (high - low + 1) / 2;
    enum selfcheck_result result = SELFCHECK_NOT_TESTED;
    if (llabs(drift) + error <= DRIFT_WARNING_PPM) {
        result = SELFCHECK_PASS;
    } else if (llabs(drift) - error > DRIFT_WARNING_PPM) {
        result = llabs(drift) - error > DRIFT_FAIL_PPM ? SELFCHECK_FAIL : SELFCHECK_WARNING;
    }
    selfcheck_add(report, "clock-drift", result,
                  result == SELFCHECK_NOT_TESTED ? "too imprecise; raise --duration" : advice,
                  "%+lld ppm, +/- %lld, against the workstation", drift, error);
}

void selfcheck_judge_rtc(struct selfcheck_report *report, uint64_t machine_s,
                         uint64_t workstation_s)
{
    const bool is_right = distance(machine_s, workstation_s) <= RTC_WARNING_S;
    const char *fault =
        machine_s == 0 ? "no valid time" : "over a minute from the workstation's time";
    selfcheck_add(report, "rtc", is_right ? SELFCHECK_PASS : SELFCHECK_WARNING,
                  "set it to UTC in the firmware's setup, and check its battery", "%s",
                  is_right ? "within a minute of the workstation's time" : fault);
}

void selfcheck_judge_stall(struct selfcheck_report *report, uint64_t longest_us, unsigned watched_s,
                           bool is_virtual)
{
    enum selfcheck_result result =
        longest_us < STALL_WARNING_US ? SELFCHECK_PASS : SELFCHECK_WARNING;
    if (longest_us >= STALL_FAIL_US && !is_virtual) {
        result = SELFCHECK_FAIL;
    }
    selfcheck_add(report, "stall", result,
                  is_virtual ? "stalls cause failovers; reduce the load on the host"
                             : "stalls cause failovers; disable legacy USB in the firmware's setup",
                  "longest %llu us in %u s", (unsigned long long)longest_us, watched_s);
}

void selfcheck_judge_second_mac(struct selfcheck_report *report, bool own, bool second)
{
    if (second) {
        selfcheck_add(report, "second-mac", SELFCHECK_PASS, "", "frames from and to it pass");
    } else if (own) {
        selfcheck_add(report, "second-mac", SELFCHECK_FAIL,
                      "disable the switch's port security or the hypervisor's MAC filter",
                      "only the NIC's own address works, so the world would be unreachable");
    } else {
        selfcheck_add(report, "second-mac", SELFCHECK_NOT_TESTED,
                      "run the check from the machine's own subnet",
                      "no neighbour answers ARP probes");
    }
}

static int compare_times(const void *a, const void *b)
{
    const uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

void selfcheck_judge_flushes(struct selfcheck_report *report, unsigned disk, uint64_t *times_us,
                             unsigned count)
{
    qsort(times_us, count, sizeof *times_us, compare_times);
    const unsigned long long median_us = times_us[count / 2], longest_us = times_us[count - 1];
    enum selfcheck_result result = SELFCHECK_PASS;
    if (median_us >= FLUSH_FAIL_US) {
        result = SELFCHECK_FAIL;
    } else if (median_us >= FLUSH_MEDIAN_WARNING_US || longest_us >= FLUSH_FAIL_US) {
        result = SELFCHECK_WARNING;
    }
    selfcheck_add(report, "flush", result, "every reply waits for a flush; use a faster SSD",
                  "disk %u: median %llu us, longest %llu us of %u", disk, median_us, longest_us,
                  count);
}
