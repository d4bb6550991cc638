/* The TSC's rate on a machine where neither the PIT nor the ACPI timer counts, and its jumps. */
#include <stdio.h>
#include <string.h>

#include "drivers/processor.h"
#include "tests/unit/support/test.h"

static uint64_t tsc, armed_tsc;
static uint32_t armed_ticks;
static struct cpuid_result leaves[0x17];
static jmp_buf restarted;
static const char *expected_reason = "CPUID has no clock rate";

#define cpuid(leaf, subleaf) leaves[leaf]
#define read_tsc() (tsc += 1000)
#define port_in8(port) UINT8_MAX
#define port_in32(port) UINT32_MAX
#define port_out8(port, value) ((void)(value))
/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/timer.c"

enum { TSC_PER_APIC_TICK = 100, DEAD_ACPI_PORT = 0x608 };

void apic_timer_prepare(unsigned vector)
{
    (void)vector;
}

void apic_timer_arm(uint32_t ticks)
{
    armed_ticks = ticks;
    armed_tsc = tsc;
}

uint32_t apic_timer_remaining(void)
{
    return armed_ticks - (uint32_t)((tsc - armed_tsc) / TSC_PER_APIC_TICK);
}

unsigned platform_vector_claim(platform_interrupt_handler *handler, void *context)
{
    (void)handler, (void)context;
    return 48;
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)level, (void)format;
}

void platform_restart(const char *sentence)
{
    assert_non_null(strstr(sentence, expected_reason));
    longjmp(restarted, 1);
}

static bool boots(uint32_t last_leaf, struct cpuid_result ratio)
{
    leaves[0].eax = last_leaf;
    leaves[0x15] = ratio;
    leaves[0x16].eax = 2400;
    if (setjmp(restarted) != 0) {
        return false;
    }
    timer_start(DEAD_ACPI_PORT);
    return true;
}

TEST(test_timer_crystal_and_ratio_give_the_rate_of_both_clocks)
{
    assert_true(boots(0x16, (struct cpuid_result){2, 250, 38400000, 0}));
    tsc += 4800000000;
    assert_in_range(timer_now_ns(), 999900000, 1000100000);
    timer_arm(timer_now_ns() + 1000000000);
    assert_in_range(armed_ticks, 47990000, 48010000);
}

TEST(test_timer_without_a_crystal_takes_the_base_frequency)
{
    assert_true(boots(0x16, (struct cpuid_result){2, 200, 0, 0}));
    assert_in_range(counter_hz, 2399990000, 2400010000);
}

TEST(test_timer_without_a_plausible_rate_ends_the_boot)
{
    assert_false(boots(0x14, (struct cpuid_result){2, 250, 38400000, 0}));
    assert_false(boots(0x15, (struct cpuid_result){2, 200, 0, 0}));
    assert_false(boots(0x16, (struct cpuid_result){0}));
    assert_false(boots(0x16, (struct cpuid_result){1, UINT32_MAX, UINT32_MAX, 0}));
}

static bool restarts_after(int64_t ticks)
{
    expected_reason = "the time stamp counter has jumped back";
    memset(restart_has_begun, 0, sizeof restart_has_begun);
    if (setjmp(restarted) != 0) {
        return true;
    }
    const uint64_t before_ns = timer_now_ns();
    tsc += (uint64_t)ticks;
    assert_in_range(timer_now_ns(), before_ns, before_ns + (uint64_t)(ticks > 0 ? ticks : 0));
    return false;
}

/* A core that is behind another one reads the same as a counter that has stepped back. */
TEST(test_timer_restarts_for_a_large_step_back_but_not_for_a_pause)
{
    const int64_t second = 2400000000;
    assert_true(boots(0x16, (struct cpuid_result){2, 200, 0, 0}));
    assert_false(restarts_after(-second / 1000));
    assert_false(restarts_after(86400 * second));
    assert_true(restarts_after(-second / 10));
    assert_true(boots(0x16, (struct cpuid_result){2, 200, 0, 0}));
    assert_true(restarts_after(-3600 * second)); /* below its base */
}

int main(void)
{
    return tests_run(NULL, NULL);
}
