/* The self-check's part of the installer's protocol (include/agent/installer.h). Called by
 * kernel/selfcheck/. Requests block. Except for `check line`, a reply is `value N`.
 *
 *   check report        close the disk and examine the machine; the number of lines
 *   check line N        line N of that report, from 0 (report.h)
 *   check boot          a random number that identifies this boot
 *   check machine       a number that identifies the machine: its NIC's MAC address
 *   check virtual       1: it runs under a hypervisor
 *   check clock         the monotonic clock, in microseconds
 *   check rtc           seconds since 1970; 0: no valid time
 *   check stall         spin for SELFCHECK_SPIN_MS; the longest gap, in microseconds
 *   check probe 0|1     1: ARP probes from the NIC's own (0) or a second (1) MAC were answered
 *   check starve 0|1    feed (0) or starve (1) the watchdog; 1: there is one
 *
 * These need the disk that the connection has opened (scratch.h):
 *
 *   check unused        1: the scratch area holds nobody's data
 *   check write RUN N   write and flush block N; the microseconds that it took
 *   check lost RUN N    how many of the last blocks before N are lost
 *   check clean         zero the test blocks */
#ifndef EIDOLON_SELFCHECK_REQUESTS_H
#define EIDOLON_SELFCHECK_REQUESTS_H

#include "replicate/installer/requests.h"
#include "replicate/selfcheck/report.h"
#include "replicate/selfcheck/scratch.h"

enum { SELFCHECK_SPIN_MS = 100 };

struct selfcheck_platform {
    uint64_t boot_id;
    bool is_virtual;
    void (*examine)(struct selfcheck_report *report);
    uint64_t (*machine_id)(void);
    uint64_t (*now_ns)(void);
    uint64_t (*wall_clock_ns)(void);
    bool (*probe)(bool from_second_mac);
    bool (*starve_watchdog)(bool is_starved);
};

/* Zero it, and set `platform` and the functions of `scratch`. */
struct selfcheck {
    struct scratch scratch;
    struct selfcheck_platform platform;
    struct selfcheck_report report;
};

/* As installer_execute, for a request that begins with `check`. */
const char *selfcheck_execute(struct selfcheck *check, struct installer *installer,
                              const struct owner_request *request);

#endif
