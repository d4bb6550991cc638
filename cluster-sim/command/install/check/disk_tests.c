#include "cluster-sim/command/install/check/disk_tests.h"

#include <inttypes.h>
#include <stdio.h>

#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/install/check/measurements.h"
#include "cluster-sim/command/install/target.h"
#include "cluster-sim/command/install/transfer.h"
#include "replicate/selfcheck/scratch.h"

enum {
    FLUSHES_MAX = 200,
    FLUSH_TEST_MS = 10000,
    WRITES_BEFORE_CUT = 32,
    POWER_CUT_MINUTES = 10,
    REQUEST_BYTES = 96,
};

static volatile sig_atomic_t is_interrupted;

static enum status open_disk(struct check_session *session, const struct check_disk *disk)
{
    return transfer_open(session->client, &disk->info, disk->may_erase);
}

/* The installer calls a disk blank by its two ends, so the scratch area is read too. */
static enum outcome require_consent(struct check_session *session, const struct check_disk *disk)
{
    const char *serial = disk->info.serial;
    if (disk->info.holds == DISK_HOLDS_NODE) {
        return outcome_fail(OUTCOME_FAILED,
                            "disk %s holds a node's data, which the check never overwrites; "
                            "test another disk, or destroy that cluster first",
                            serial);
    }
    if (disk->info.holds == DISK_HOLDS_UNFINISHED) {
        return outcome_fail(OUTCOME_FAILED,
                            "disk %s holds an unfinished installation, which `deploy` may still "
                            "complete; test another disk, or zero this one first",
                            serial);
    }
    if (disk->may_erase) {
        return OUTCOME_OK;
    }
    const enum status status = open_disk(session, disk);
    if (status != STATUS_OK) {
        return check_fail(session, status);
    }
    uint64_t is_unused;
    TRY(check_ask(session, "check unused", &is_unused));
    if (is_unused != 1) {
        return outcome_fail(OUTCOME_FAILED,
                            "disk %s is not blank, and nothing was written; if its data may be "
                            "destroyed, use --erase %s",
                            serial, serial);
    }
    return OUTCOME_OK;
}

enum outcome check_choose_disk(struct check_session *session, const char *serial, const char *erase,
                               struct check_disk *disk)
{
    struct installer_machine machine;
    const struct disk_info *info;
    TRY(installer_describe(session->client, &machine));
    TRY(target_choose_disk(&machine, serial, erase, &info));
    *disk = (struct check_disk){*info, (unsigned)(info - machine.disks) + 1, erase != NULL};
    return require_consent(session, disk);
}

/* The blocks of one test. */
struct series {
    uint64_t run, flushed;
};

/* The blocks of an earlier test must not pass for these. */
static struct series new_series(const struct check_session *session)
{
    return (struct series){.run = (session->boot_id + clock_ms()) & INT64_MAX};
}

static enum status write_next(struct check_session *session, struct series *series,
                              uint32_t within_ms, uint64_t *took_us)
{
    char line[REQUEST_BYTES];
    (void)snprintf(line, sizeof line, "check write %" PRIu64 " %" PRIu64, series->run,
                   series->flushed);
    const enum status status = check_try(session, line, within_ms, took_us);
    series->flushed += status == STATUS_OK;
    return status;
}

static enum status count_lost(struct check_session *session, struct series series, uint64_t *lost)
{
    char line[REQUEST_BYTES];
    (void)snprintf(line, sizeof line, "check lost %" PRIu64 " %" PRIu64, series.run,
                   series.flushed);
    return check_try(session, line, INSTALLER_REQUEST_MS, lost);
}

static void mention_leftovers(void)
{
    progress("Test blocks may remain on the disk. A blank disk still counts as blank, and the next "
             "--flush zeroes them.");
}

/* Zero the test blocks. Returns the first failure, of the test or of this. */
static enum status clean(struct check_session *session, enum status status)
{
    uint64_t nothing;
    const enum status cleaned = check_try(session, "check clean", INSTALLER_REQUEST_MS, &nothing);
    if (cleaned != STATUS_OK) {
        mention_leftovers();
    }
    return status != STATUS_OK ? status : cleaned;
}

static enum outcome report_failure(struct check_session *session, const struct check_disk *disk,
                                   const char *name, enum status status)
{
    if (status != STATUS_IO_ERROR) {
        return check_fail(session, status);
    }
    selfcheck_add(&session->report, name, SELFCHECK_FAIL, "check its cables, or replace the disk",
                  "disk %u: I/O error", disk->number);
    return OUTCOME_OK;
}

enum outcome check_test_flush(struct check_session *session, const struct check_disk *disk)
{
    struct series series = new_series(session);
    uint64_t times_us[FLUSHES_MAX], lost = 0;
    enum status status = open_disk(session, disk);
    if (status != STATUS_OK) {
        return report_failure(session, disk, "flush", status);
    }
    const uint64_t end_ms = clock_ms() + FLUSH_TEST_MS;
    do {
        status = write_next(session, &series, INSTALLER_REQUEST_MS, &times_us[series.flushed]);
    } while (status == STATUS_OK && series.flushed < FLUSHES_MAX && clock_ms() < end_ms);
    status = clean(session, status == STATUS_OK ? count_lost(session, series, &lost) : status);
    if (status != STATUS_OK) {
        return report_failure(session, disk, "flush", status);
    }
    if (lost != 0) {
        selfcheck_add(&session->report, "flush", SELFCHECK_FAIL, "replace the disk",
                      "disk %u: %" PRIu64 " blocks do not read back as written", disk->number,
                      lost);
    } else {
        selfcheck_judge_flushes(&session->report, disk->number, times_us, (unsigned)series.flushed);
    }
    return OUTCOME_OK;
}

/* OK: the power has stayed on. */
static enum status write_until_cut(struct check_session *session, struct series *series)
{
    const uint64_t end_ms = clock_ms() + POWER_CUT_MINUTES * 60000ull;
    enum status status = STATUS_OK;
    deadline_catch_signals(&is_interrupted);
    while (status == STATUS_OK && !is_interrupted && clock_ms() < end_ms) {
        if (series->flushed == WRITES_BEFORE_CUT) {
            progress("Pull the machine's power plug now; do not use its buttons. Wait ten seconds, "
                     "then boot the same image again.");
        }
        uint64_t took_us;
        status = write_next(session, series, CHECK_SILENCE_MS, &took_us);
    }
    deadline_release_signals();
    return status;
}

static enum outcome verify_after_cut(struct check_session *session, const struct check_disk *disk,
                                     struct series series)
{
    bool has_rebooted;
    if (check_reconnect(session, &has_rebooted) != OUTCOME_OK) {
        mention_leftovers();
        return OUTCOME_FAILED;
    }
    uint64_t lost = 0;
    enum status status = open_disk(session, disk);
    if (status == STATUS_OK) {
        status = clean(session, count_lost(session, series, &lost));
    }
    if (status != STATUS_OK) {
        return report_failure(session, disk, "power-cut", status);
    }
    if (!has_rebooted) {
        return outcome_fail(
            OUTCOME_FAILED,
            "the machine lost its connection, but not its power; run the test again");
    }
    selfcheck_add(&session->report, "power-cut", lost == 0 ? SELFCHECK_PASS : SELFCHECK_FAIL,
                  "it would lose committed data; replace it, or make the hypervisor honour flushes",
                  "disk %u: %" PRIu64 " of the last %" PRIu64 " flushed blocks were lost",
                  disk->number, lost,
                  series.flushed < SCRATCH_BLOCKS ? series.flushed : SCRATCH_BLOCKS - 1);
    return OUTCOME_OK;
}

enum outcome check_test_power_cut(struct check_session *session, const struct check_disk *disk)
{
    struct series series = new_series(session);
    enum status status = open_disk(session, disk);
    if (status != STATUS_OK) {
        return report_failure(session, disk, "power-cut", status);
    }
    status = write_until_cut(session, &series);
    if (!owner_client_is_connected(session->client) && series.flushed >= WRITES_BEFORE_CUT &&
        !is_interrupted) {
        return verify_after_cut(session, disk, series);
    }
    status = clean(session, status);
    if (status != STATUS_OK) {
        return report_failure(session, disk, "power-cut", status);
    }
    return outcome_fail(
        OUTCOME_FAILED,
        "the power was not cut; run the test again, and pull the plug within %d minutes",
        POWER_CUT_MINUTES);
}
