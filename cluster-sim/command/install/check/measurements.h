/* Judges what `eidolon check` has measured. Each function adds one line to the report, and accepts
 * any number that the machine has sent. Disks are numbered as in the report. */
#ifndef EIDOLON_COMMAND_CHECK_MEASUREMENTS_H
#define EIDOLON_COMMAND_CHECK_MEASUREMENTS_H

#include <stdint.h>

#include "replicate/selfcheck/report.h"

/* The machine read its clock at some time between the workstation's two readings. */
struct selfcheck_clock_sample {
    uint64_t sent_us, machine_us, received_us;
};

/* `last` was sent after `first` was received, and at most a day later. */
void selfcheck_judge_drift(struct selfcheck_report *report, struct selfcheck_clock_sample first,
                           struct selfcheck_clock_sample last);

/* Seconds since 1970; 0: the machine has no valid time. */
void selfcheck_judge_rtc(struct selfcheck_report *report, uint64_t machine_s,
                         uint64_t workstation_s);

void selfcheck_judge_stall(struct selfcheck_report *report, uint64_t longest_us, unsigned watched_s,
                           bool is_virtual);

/* Whether ARP probes from each MAC address were answered. */
void selfcheck_judge_second_mac(struct selfcheck_report *report, bool own, bool second);

/* Sorts `times_us`. `count` is at least 1. */
void selfcheck_judge_flushes(struct selfcheck_report *report, unsigned disk, uint64_t *times_us,
                             unsigned count);

#endif
