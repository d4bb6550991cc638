/* What the self-check makes of facts and measurements. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/install/check/measurements.h"
#include "replicate/selfcheck/hardware.h"
#include "tests/unit/support/test.h"

static struct selfcheck_report report;
static struct selfcheck_hardware machine;
static char text[SELFCHECK_LINES_MAX * SELFCHECK_ENCODED_BYTES];

static int set_up(void **state)
{
    (void)state;
    report.count = 0;
    machine = (struct selfcheck_hardware){
        .system = "",
        .board = "",
        .firmware = "",
        .processor = "P",
        .ram_bytes = 378 << 20,
        .entropy = "RDRAND",
        .clock_reference = "the PIT",
        .is_apic_addressable = true,
        .has_iommu = true,
        .has_nic = true,
        .has_link = true,
        .devices = {{0x808610d3, "intel", true, false, SELFCHECK_INTERRUPTS},
                    {0x10ec8168, NULL, true, false, SELFCHECK_UNUSED}},
        .device_count = 2,
        .disks = {{.serial = "S3CRET",
                   .bytes = 1 << 30,
                   .health = DISK_HEALTH_GOOD,
                   .health_reason = "worn"}},
        .disk_count = 1,
    };
    return 0;
}

static void assert_judged(const char *verdict, const char *line)
{
    selfcheck_judge_hardware(&report, &machine);
    text[0] = '\0';
    for (unsigned i = 0; i < report.count; i++) {
        selfcheck_encode(&report.lines[i], text + strlen(text));
        assert_int_equal(report.lines[i].advice[0] != '\0',
                         report.lines[i].result > SELFCHECK_PASS);
    }
    if (strstr(text, line) == NULL) {
        fail_msg("no `%s` in %s", line, text);
    }
    assert_null(strstr(text, "S3CRET"));
    assert_string_equal(selfcheck_verdict(&report, true), verdict);
    assert_string_equal(selfcheck_verdict(&report, false),
                        strcmp(verdict, "unfit") == 0 ? verdict : "incomplete");
    set_up(NULL);
}

static enum selfcheck_result last_result(void)
{
    return report.lines[report.count - 1].result;
}

TEST(test_selfcheck_spare_device_without_a_driver_is_only_listed, set_up)
{
    assert_judged("fit", "info|nic|10ec:8168: no driver");
}

TEST(test_selfcheck_each_defect_makes_the_machine_unfit, set_up)
{
    machine.missing_features = "smap";
    assert_judged("unfit", "fail|processor|P lacks smap");
    machine.ram_bytes = 256 << 20;
    assert_judged("unfit", "fail|ram-size");
    machine.iommu_stays_on = true;
    assert_judged("unfit", "fail|iommu");
    machine.devices[0].interrupts = SELFCHECK_SILENT;
    assert_judged("unfit", "fail|interrupts|8086:10d3");
    machine.has_link = false;
    assert_judged("unfit", "warning|nic|10ec:8168: no driver");
    machine.has_nic = false;
    assert_judged("unfit", "no usable NIC");
    machine.disks[0].bytes--;
    assert_judged("unfit", "no usable disk");
    machine.disks[0].holds = DISK_HOLDS_UNKNOWN;
    assert_judged("unfit", "no usable disk");
    machine.disks[0].health = DISK_HEALTH_FAILING;
    assert_judged("unfit", "fail|disk-health|disk 1: worn");
}

TEST(test_selfcheck_each_limitation_is_a_warning, set_up)
{
    machine.has_meltdown = true;
    assert_judged("warnings", "warning|meltdown");
    machine.is_apic_addressable = false;
    assert_judged("warnings", "warning|apic");
    machine.has_other_segments = true;
    assert_judged("warnings", "warning|pci-segments");
    machine.devices[0].id = 0x808615f3;
    assert_judged("warnings", "8086:15f3: driver intel, untested");
    machine.devices[0].interrupts = SELFCHECK_POLLED;
    assert_judged("warnings", "warning|interrupts");
    machine.devices[1] = (struct selfcheck_device){.id = 0x80869a0b, .is_vmd = true};
    assert_judged("warnings", "8086:9a0b: Intel VMD");
}

TEST(test_selfcheck_what_is_unknown_does_not_pass, set_up)
{
    machine.is_meltdown_hidden = true;
    assert_judged("fit as far as tested", "not tested|meltdown");
    machine.devices[0].interrupts = SELFCHECK_UNUSED;
    assert_judged("fit as far as tested", "not tested|interrupts");
    machine.disks[0].health = DISK_HEALTH_UNKNOWN;
    assert_judged("fit as far as tested", "not tested|disk-health");
}

TEST(test_selfcheck_names_lose_serials_and_control_characters, set_up)
{
    strcpy(machine.disks[0].model, "SSD S3CRET");
    machine.board = "a\033[2J\n|\x9b%s";
    assert_judged("fit", "info|board|a?[2J???%s||");
}

TEST(test_selfcheck_largest_machine_fits_the_report, set_up)
{
    machine.features = UINT64_MAX;
    machine.other_id_count = SELFCHECK_OTHER_IDS_MAX;
    while (machine.device_count < SELFCHECK_DEVICES_MAX) {
        machine.devices[machine.device_count++] = machine.devices[0];
    }
    while (machine.disk_count < INSTALLER_DISKS_MAX) {
        machine.disks[machine.disk_count++] = machine.disks[0];
    }
    assert_judged("fit", "pass|link");
}

TEST(test_selfcheck_overflowing_report_fails, set_up)
{
    for (unsigned i = 0; i <= SELFCHECK_LINES_MAX; i++) {
        assert_true(selfcheck_decode(&report, "line pass|a|b||\nok\n"));
    }
    assert_string_equal(selfcheck_verdict(&report, true), "unfit");
}

TEST(test_selfcheck_malformed_lines_are_refused, set_up)
{
    assert_false(selfcheck_decode(&report, "line fine|a|b||"));
    assert_false(selfcheck_decode(&report, "line pass|a|b\n||"));
    assert_false(selfcheck_decode(&report, "line pass|a name that is far too long|b||"));
    assert_int_equal(report.count, 0);
}

static enum selfcheck_result drift(int64_t ppm, uint64_t round_trip_us)
{
    const struct selfcheck_clock_sample first = {0, 5000000, round_trip_us};
    const struct selfcheck_clock_sample last = {1000000, (uint64_t)(6000000 + ppm),
                                                1000000 + round_trip_us};
    selfcheck_judge_drift(&report, first, last);
    return last_result();
}

TEST(test_selfcheck_drift_is_judged_only_beyond_its_error, set_up)
{
    assert_int_equal(drift(-800, 100), SELFCHECK_PASS);
    assert_string_equal(report.lines[0].finding, "-800 ppm, +/- 100, against the workstation");
    assert_int_equal(drift(0, 2000), SELFCHECK_NOT_TESTED);
    assert_int_equal(drift(1050, 100), SELFCHECK_NOT_TESTED);
    assert_int_equal(drift(-1200, 100), SELFCHECK_WARNING);
    assert_int_equal(drift(60000, 100), SELFCHECK_FAIL);
    assert_int_equal(drift(-2000000, 100), SELFCHECK_FAIL);
}

TEST(test_selfcheck_long_stall_fails_only_a_physical_machine, set_up)
{
    selfcheck_judge_stall(&report, 9999, 1, false);
    assert_int_equal(last_result(), SELFCHECK_PASS);
    selfcheck_judge_stall(&report, 60000, 1, true);
    assert_int_equal(last_result(), SELFCHECK_WARNING);
    selfcheck_judge_stall(&report, 60000, 1, false);
    assert_int_equal(last_result(), SELFCHECK_FAIL);
}

TEST(test_selfcheck_second_mac_fails_only_if_the_first_works, set_up)
{
    selfcheck_judge_second_mac(&report, false, false);
    assert_int_equal(last_result(), SELFCHECK_NOT_TESTED);
    selfcheck_judge_second_mac(&report, true, false);
    assert_int_equal(last_result(), SELFCHECK_FAIL);
}

TEST(test_selfcheck_flushes_are_judged_by_median_and_longest, set_up)
{
    selfcheck_judge_flushes(&report, 1, (uint64_t[]){9, 50000, 7}, 3);
    assert_int_equal(last_result(), SELFCHECK_PASS);
    selfcheck_judge_flushes(&report, 1, (uint64_t[]){1000000, 9, 7}, 3);
    assert_int_equal(last_result(), SELFCHECK_WARNING);
    selfcheck_judge_flushes(&report, 1, (uint64_t[]){10000}, 1);
    assert_int_equal(last_result(), SELFCHECK_WARNING);
    selfcheck_judge_flushes(&report, 1, (uint64_t[]){1000000}, 1);
    assert_int_equal(last_result(), SELFCHECK_FAIL);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
