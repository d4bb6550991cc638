/* Intel 8254 datasheet for the interval timer; ACPI Specification 6.4, 4.8.3.3 for the other one; MC146818 datasheet for the real-time clock. */
#include "drivers/timer.h"

#include <stdbool.h>
#include <stddef.h>

#include "drivers/acpi.h"
#include "drivers/apic.h"
#include "drivers/platform.h"
#include "drivers/processor.h"
#include "include/check.h"

enum {
    PIT_DATA = 0x40,
    PIT_COMMAND = 0x43,
    PIT_CHANNEL_0_MODE_2 = 0x34,
    PIT_LATCH_0 = 0x00,
    PIT_HZ = 1193182,
    PIT_MASK = 0xffff,
    PIT_STILL_READS = 1000, /* of a port: a millisecond at the least */
    WINDOWS_PER_S = 50,
    SAMPLES = 32,
    READS_MAX = 20000, /* each is some 200 accesses of ports and of the controller, 10 us at the least: ten windows */
    MEASURE_AGREEMENT = 1000,
    MEASURES_MAX = 500,    /* 10 s */

    CPUID_TSC = 0x15,
    CPUID_FREQUENCY = 0x16,
    COUNTER_SHIFT = 4, /* so that the counter's rate fits 32 bits */

    CMOS_INDEX = 0x70,
    CMOS_DATA = 0x71,
    CMOS_SECOND = 0x00,
    CMOS_MINUTE = 0x02,
    CMOS_HOUR = 0x04,
    CMOS_DAY = 0x07,
    CMOS_MONTH = 0x08,
    CMOS_YEAR = 0x09,
    CMOS_STATUS_A = 0x0a,
    CMOS_STATUS_B = 0x0b,
    CMOS_UPDATING = 0x80,
    CMOS_BINARY = 0x04,
    CMOS_24_HOURS = 0x02,
    CMOS_FIELDS = 6,
    CMOS_READS_MAX = 1000000,

    /* A counter may step back when a virtual machine moves between processors. Time then stands
     * still, which must end well before followers miss their leader. */
    STEP_BACK_NS_MAX = 20000000,

    SCALE_SHIFT = 32, /* fraction bits of the scales: a year's run is off by less than a second for it */
};

static const uint64_t second_ns = 1000000000;
static const uint32_t timer_ticks_max = 0xffffffff;

static const char no_reference[] =
    "boot: neither the interval timer (PIT) nor ACPI's timer counts, and CPUID has no clock rate; "
    "enable one of them in the firmware's setup (QEMU: -M without pit=off)";

static uint64_t counter_base;
static uint64_t counter_hz;
static uint64_t counter_scale;   /* nanoseconds per counter tick */
static uint64_t interrupt_scale; /* timer ticks per nanosecond */
static uint64_t armed_deadline_ns = UINT64_MAX;
static uint64_t latest_ns; /* that any core has read */
static bool is_shared;
static bool restart_has_begun[2]; /* on another core; on core 0 */

struct instant {
    uint64_t counter;
    uint32_t interrupt_ticks; /* remaining, counts down */
    uint32_t reference;       /* counts up */
};

/* What the other clocks are measured against. */
static struct reference {
    enum timer_reference kind;
    uint16_t port; /* of ACPI's timer */
    uint32_t hz, mask;
} reference;

static uint32_t reference_read(void)
{
    if (reference.kind == TIMER_BY_CPUID) {
        return (uint32_t)(read_tsc() >> COUNTER_SHIFT);
    }
    if (reference.kind == TIMER_BY_ACPI) {
        return port_in32(reference.port);
    }
    port_out8(PIT_COMMAND, PIT_LATCH_0);
    uint32_t low = port_in8(PIT_DATA);
    return ~(low | (uint32_t)port_in8(PIT_DATA) << 8); /* it counts down */
}

/* Read the three clocks at one instant: of several tries the one that took the least time. */
static struct instant instant_read(void)
{
    struct instant best = {0};
    uint64_t best_duration = UINT64_MAX;
    for (unsigned i = 0; i < SAMPLES; i++) {
        struct instant instant;
        uint64_t before = read_tsc();
        instant.reference = reference_read();
        instant.interrupt_ticks = apic_timer_remaining();
        uint64_t duration = read_tsc() - before;
        instant.counter = before + duration / 2;
        if (duration < best_duration) {
            best_duration = duration;
            best = instant;
        }
    }
    return best;
}

/* value * numerator / denominator, which must fit 64 bits; the compiler's own 128-bit division would need its library. */
static uint64_t multiply_divide(uint64_t value, uint64_t numerator, uint64_t denominator)
{
    unsigned __int128 product = (unsigned __int128)value * numerator;
    CHECK((uint64_t)(product >> 64) < denominator);
    uint64_t quotient = (uint64_t)product;
    uint64_t remainder = (uint64_t)(product >> 64);
    __asm__("divq %2" : "+a"(quotient), "+d"(remainder) : "r"(denominator) : "cc");
    return quotient;
}

static void measure_once(void)
{
    apic_timer_arm(timer_ticks_max);
    struct instant start = instant_read();
    uint32_t passed;
    struct instant end;
    unsigned reads = 0;
    do {
        if (++reads > READS_MAX && reference.kind != TIMER_BY_CPUID) {
            platform_restart(no_reference);
        }
        end = instant_read();
        passed = (end.reference - start.reference) & reference.mask;
    } while (passed < reference.hz / WINDOWS_PER_S);
    uint64_t counter_ticks = end.counter - start.counter;
    uint64_t interrupt_ticks = start.interrupt_ticks - end.interrupt_ticks;
    apic_timer_arm(0);

    counter_hz = multiply_divide(counter_ticks, reference.hz, passed);
    uint64_t interrupt_hz = multiply_divide(interrupt_ticks, reference.hz, passed);
    if (counter_hz < 1000000 || interrupt_hz < 1000) {
        platform_restart("boot: the processor's counter or its timer does not run; give the node a processor with both (QEMU: -cpu max)");
    }
    counter_scale = multiply_divide(second_ns, 1ull << SCALE_SHIFT, counter_hz);
    interrupt_scale = multiply_divide(interrupt_hz, 1ull << SCALE_SHIFT, second_ns);
    counter_base = end.counter;
    latest_ns = 0;
}

/* Make it the reference. False: it does not count. */
static bool try_reference(struct reference candidate)
{
    reference = candidate;
    uint32_t first = reference_read();
    for (unsigned reads = 0; reads < PIT_STILL_READS; reads++) {
        if (reference_read() != first) {
            return true;
        }
    }
    return false;
}

/* Intel SDM volume 3, "Determining the Processor Base Frequency". Skylake reports no crystal; its
 * base frequency is within 2% of the counter's. 0: unknown. */
static uint64_t nominal_counter_hz(void)
{
    const uint32_t last_leaf = cpuid(0, 0).eax;
    const struct cpuid_result ratio = cpuid(CPUID_TSC, 0);
    if (last_leaf < CPUID_TSC || ratio.eax == 0 || ratio.ebx == 0) {
        return 0;
    }
    if (ratio.ecx != 0) {
        return (uint64_t)ratio.ecx * ratio.ebx / ratio.eax;
    }
    return last_leaf < CPUID_FREQUENCY ? 0 : (cpuid(CPUID_FREQUENCY, 0).eax & 0xffff) * 1000000ull;
}

static void choose_reference(uint16_t acpi_port)
{
    port_out8(PIT_COMMAND, PIT_CHANNEL_0_MODE_2);
    port_out8(PIT_DATA, 0);
    port_out8(PIT_DATA, 0);
    const struct reference pit = {TIMER_BY_PIT, 0, PIT_HZ, PIT_MASK};
    const struct reference acpi = {TIMER_BY_ACPI, acpi_port, ACPI_TIMER_HZ, ACPI_TIMER_MASK};
    if (try_reference(pit) || (acpi_port != 0 && try_reference(acpi))) {
        return;
    }
    const uint64_t hz = nominal_counter_hz() >> COUNTER_SHIFT;
    if (hz < PIT_HZ || hz > UINT32_MAX ||
        !try_reference((struct reference){TIMER_BY_CPUID, 0, (uint32_t)hz, UINT32_MAX})) {
        platform_restart(no_reference);
    }
}

/* An emulator that is held up for whole periods of the interval timer (55 ms) spoils a measurement unseen; two in a row that
 * agree to a thousandth were not spoiled. */
static void measure_clocks(void)
{
    uint64_t last_hz;
    unsigned measures = 0;
    do {
        if (++measures > MEASURES_MAX) {
            platform_restart("boot: the processor's counter has another rate each time that it is measured; give the host less to do");
        }
        last_hz = counter_hz;
        measure_once();
    } while ((last_hz > counter_hz ? last_hz - counter_hz : counter_hz - last_hz) > counter_hz / MEASURE_AGREEMENT);
}

static uint8_t cmos_read(uint8_t index)
{
    port_out8(CMOS_INDEX, index);
    return port_in8(CMOS_DATA);
}

/* Two equal readings in a row, each begun outside of an update, are a time. */
static void cmos_read_fields(uint8_t fields[CMOS_FIELDS])
{
    static const uint8_t indexes[CMOS_FIELDS] = {CMOS_SECOND, CMOS_MINUTE, CMOS_HOUR, CMOS_DAY, CMOS_MONTH, CMOS_YEAR};
    uint8_t last[CMOS_FIELDS] = {0};
    for (unsigned reads = 0; reads < CMOS_READS_MAX; reads++) {
        const uint8_t status = cmos_read(CMOS_STATUS_A);
        if (status == UINT8_MAX) {
            return; /* there is no such clock */
        }
        if ((status & CMOS_UPDATING) != 0) {
            continue;
        }
        bool same = true;
        for (unsigned i = 0; i < CMOS_FIELDS; i++) {
            fields[i] = cmos_read(indexes[i]);
            same = same && fields[i] == last[i];
            last[i] = fields[i];
        }
        if (same) {
            return;
        }
    }
}

/* Days from 1970-01-01 to a date of the Gregorian calendar; years are counted from March, so that a leap day comes last. */
static uint64_t days_since_1970(unsigned year, unsigned month, unsigned day)
{
    unsigned march_year = month <= 2 ? year - 1 : year;
    unsigned march_month = month <= 2 ? month + 9 : month - 3;
    uint64_t days = 365ull * march_year + march_year / 4 - march_year / 100 + march_year / 400;
    days += (153 * march_month + 2) / 5 + day - 1;
    return days - 719468;
}

uint64_t timer_wall_clock_ns(void)
{
    static bool complained;
    uint8_t fields[CMOS_FIELDS] = {0};
    cmos_read_fields(fields);
    uint8_t mode = cmos_read(CMOS_STATUS_B);
    bool afternoon = (fields[2] & 0x80) != 0;
    fields[2] &= 0x7f;
    if ((mode & CMOS_BINARY) == 0) {
        for (unsigned i = 0; i < CMOS_FIELDS; i++) {
            fields[i] = (uint8_t)((fields[i] >> 4) * 10 + (fields[i] & 15));
        }
    }
    unsigned hour = fields[2];
    if ((mode & CMOS_24_HOURS) == 0) {
        hour = hour % 12 + (afternoon ? 12 : 0);
    }
    if (fields[0] > 59 || fields[1] > 59 || hour > 23 || fields[3] < 1 || fields[3] > 31 || fields[4] < 1 || fields[4] > 12) {
        if (!complained) {
            platform_log(LOG_WARNING, "timer: the real-time clock shows no valid time; other nodes or a time server have to tell it");
        }
        complained = true;
        return 0;
    }
    uint64_t days = days_since_1970(2000u + fields[5], fields[4], fields[3]);
    return (((days * 24 + hour) * 60 + fields[1]) * 60 + fields[0]) * second_ns;
}

static void timer_interrupt(void *context)
{
    (void)context;
    armed_deadline_ns = UINT64_MAX;
}

void timer_start(uint16_t acpi_port)
{
    static const char *const remarks[] = {
        [TIMER_BY_PIT] = "",
        [TIMER_BY_ACPI] = ", by ACPI's timer: the interval timer does not count",
        [TIMER_BY_CPUID] = ", by CPUID: neither the interval timer nor ACPI's timer counts",
    };
    choose_reference(acpi_port);
    apic_timer_prepare(platform_vector_claim(timer_interrupt, NULL));
    measure_clocks();
    platform_log(LOG_INFO, "timer: counter %llu kHz%s", (unsigned long long)(counter_hz / 1000),
                 remarks[reference.kind]);
}

enum timer_reference timer_reference(void)
{
    return reference.kind;
}

void timer_share(void)
{
    is_shared = true;
}

/* Returns only to the restart itself, which needs a clock that advances. */
static void restart_for_counter(void)
{
    if (!__atomic_exchange_n(&restart_has_begun[platform_is_core_0()], true, __ATOMIC_SEQ_CST)) {
        platform_restart("the time stamp counter has jumped back, or differs between the cores; "
                         "update the firmware or the hypervisor");
    }
}

uint64_t timer_now_ns(void)
{
    if (counter_scale == 0) {
        return 0;
    }
    /* In this order, so that a pause between the two readings cannot look like a step back. */
    uint64_t last_ns = __atomic_load_n(&latest_ns, __ATOMIC_SEQ_CST);
    const int64_t ticks = (int64_t)(read_tsc() - counter_base);
    const uint64_t now_ns = (uint64_t)((__int128)ticks * (int64_t)counter_scale >> SCALE_SHIFT);
    if ((int64_t)(last_ns - now_ns) > STEP_BACK_NS_MAX) {
        restart_for_counter();
        return now_ns;
    }
    while ((int64_t)(now_ns - last_ns) > 0) {
        if (!is_shared) {
            latest_ns = now_ns;
            return now_ns;
        }
        if (__atomic_compare_exchange_n(&latest_ns, &last_ns, now_ns, true, __ATOMIC_SEQ_CST,
                                        __ATOMIC_SEQ_CST)) {
            return now_ns;
        }
    }
    return last_ns;
}

void timer_arm(uint64_t deadline_ns)
{
    if (deadline_ns >= armed_deadline_ns) {
        return;
    }
    CHECK(platform_is_core_0());
    armed_deadline_ns = deadline_ns;
    uint64_t now_ns = timer_now_ns();
    uint64_t wait_ns = deadline_ns > now_ns ? deadline_ns - now_ns : 0;
    unsigned __int128 ticks = ((unsigned __int128)wait_ns * interrupt_scale >> SCALE_SHIFT) + 1;
    apic_timer_arm(ticks > timer_ticks_max ? timer_ticks_max : (uint32_t)ticks);
}
