#include "kernel/epitaph.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "drivers/processor.h"
#include "drivers/timer.h"
#include "include/check.h"
#include "include/disk/hash64.h"
#include "kernel/cores/hardware.h"
#include "kernel/cores/start.h"
#include "kernel/cpu_faults.h"
#include "kernel/layout.h"
#include "kernel/limits.h"
#include "kernel/log.h"
#include "kernel/trap.h"

#define EPITAPH_MAGIC 0x4850415449504545ull

struct epitaph {
    uint64_t magic;
    char text[EPITAPH_TEXT_BYTES_MAX];
    uint64_t early_crashes;
    uint64_t checksum;
};

static char last_words[EPITAPH_TEXT_BYTES_MAX];
static uint32_t early_crashes;

static struct epitaph *epitaph_place(void)
{
    return (struct epitaph *)(DIRECT_MAP_BASE + EPITAPH_PHYSICAL);
}

static uint64_t epitaph_checksum(const struct epitaph *epitaph)
{
    return hash64(EPITAPH_MAGIC + epitaph->early_crashes, epitaph->text, sizeof epitaph->text);
}

void epitaph_init(void)
{
    struct epitaph *epitaph = epitaph_place();
    if (epitaph->magic == EPITAPH_MAGIC && epitaph->checksum == epitaph_checksum(epitaph)) {
        memcpy(last_words, epitaph->text, sizeof last_words);
        last_words[sizeof last_words - 1] = '\0';
        log_format(LOG_WARNING, "last words of the previous boot: %s", last_words);
        early_crashes = (uint32_t)epitaph->early_crashes;
    }
    memset(epitaph, 0, sizeof *epitaph);
}

const char *epitaph_last_words(void)
{
    return last_words;
}

unsigned epitaph_early_crashes(void)
{
    return early_crashes;
}

/* Before there is a clock: what ends a boot there ends the next one too. */
static void pause_without_clock(void)
{
    uint64_t start = read_tsc();
    while (read_tsc() - start < EPITAPH_PAUSE_TICKS) {
    }
}

/* A node that dies again and again must not use up its host. */
static void pause_if_repeated(void)
{
    uint64_t now_ns = timer_now_ns();
    if (now_ns == 0) {
        pause_without_clock();
        return;
    }
    if (last_words[0] == '\0' || now_ns > EPITAPH_REPEATED_MS * 1000000ull) {
        return;
    }
    uint64_t until_ns = now_ns + EPITAPH_PAUSE_MS * 1000000ull;
    while (timer_now_ns() < until_ns) {
        timer_arm(until_ns);
        processor_idle();
    }
}

static void record(const char *text)
{
    struct epitaph *epitaph = epitaph_place();
    strncpy(epitaph->text, text, sizeof epitaph->text - 1);
    epitaph->early_crashes = timer_now_ns() < EPITAPH_EARLY_MS * 1000000ull ? early_crashes + 1 : 0;
    epitaph->checksum = epitaph_checksum(epitaph);
    epitaph->magic = EPITAPH_MAGIC;
}

/* Returns the text of the first failure on any core. No caller returns, so it stays valid. */
static const char *first_failure(const char *text)
{
    static const char *first;
    const char *earlier = __sync_val_compare_and_swap(&first, NULL, text);
    return earlier != NULL ? earlier : text;
}

static bool giving_up; /* core 0 has begun to report a failure */

static _Noreturn void fail_on_other_core(const char *text)
{
    char line[EPITAPH_TEXT_BYTES_MAX];
    snprintf(line, sizeof line, "core %u: %.*s", core_self(), (int)sizeof line - 20, text);
    if (first_failure(line) != line) {
        processor_stop();
    }
    record(line);
    cores_report_failure(&giving_up);
}

void epitaph_write_and_reset(const char *text)
{
    if (core_self() != 0) {
        fail_on_other_core(text);
    }
    if (giving_up) {
        processor_reset(); /* the words of the first failure are the ones that count */
    }
    __atomic_store_n(&giving_up, true, __ATOMIC_SEQ_CST);
    text = first_failure(text);
    record(text);
    cores_stop();
    log_flush();
    cpu_faults_log();
    log_format(LOG_ERROR, "%s; the node restarts", text);
    pause_if_repeated();
    processor_reset();
}

void check_failed(const char *file, int line, const char *condition)
{
    char text[EPITAPH_TEXT_BYTES_MAX];
    snprintf(text, sizeof text, "check failed at %s:%d: %s", file, line, condition);
    epitaph_write_and_reset(text);
}

/* Called by compiled code when a function's stack frame was overrun. */
void __stack_chk_fail(void);

_Noreturn void __stack_chk_fail(void)
{
    epitaph_write_and_reset("a stack frame of the kernel was overrun");
}
