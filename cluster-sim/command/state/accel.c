#include "cluster-sim/command/state/accel.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/disk/boot_config.h"

static const char *const names[] = {
    [ACCEL_TCG] = "tcg",
    [ACCEL_KVM] = "kvm",
    [ACCEL_AUTO] = "auto",
};

bool accel_parse(const char *text, unsigned *accel)
{
    for (unsigned at = 0; at < sizeof names / sizeof names[0]; at++) {
        if (strcmp(text, names[at]) == 0) {
            *accel = at;
            return true;
        }
    }
    return false;
}

const char *accel_name(unsigned accel)
{
    return names[accel];
}

const char *accel_cpu_level_name(unsigned level)
{
    return level == BOOT_CPU_V3 ? "x86-64-v3" : "x86-64-v2";
}

enum outcome accel_parse_cpu_level(const char *text, unsigned *level)
{
    if (text == NULL) {
        return OUTCOME_OK;
    }
    for (unsigned at = BOOT_CPU_V2; at <= BOOT_CPU_V3; at++) {
        if (strcmp(text, accel_cpu_level_name(at)) == 0) {
            *level = at;
            return OUTCOME_OK;
        }
    }
    return outcome_fail(OUTCOME_USAGE, "--cpu takes x86-64-v2 or x86-64-v3, not `%s`", text);
}

const char *accel_processor(const struct cluster *cluster)
{
    static const char *const models[][2] = {
        [BOOT_CPU_V2] = {ACCEL_PROCESSOR, ACCEL_PROCESSOR ACCEL_KEYS},
        [BOOT_CPU_V3] = {ACCEL_PROCESSOR ACCEL_CPU_V3, ACCEL_PROCESSOR ACCEL_CPU_V3 ACCEL_KEYS},
    };
    return models[cluster->cpu_level][cluster->protection_keys];
}

/* --- What this machine offers. Each reason is a sentence, or NULL if there is none. --- */

#define KVM_DEVICE "/dev/kvm"

enum { REASON_BYTES = 400 };

/* Is `name` among the flags in /proc/cpuinfo? */
static bool has_flag(const char *name)
{
    char *line = NULL;
    size_t room = 0;
    bool has = false;
    FILE *file = fopen("/proc/cpuinfo", "re");
    if (file == NULL) {
        return false;
    }
    while (getline(&line, &room, file) > 0) {
        if (strncmp(line, "flags", 5) == 0) {
            for (char *rest = line; rest != NULL && !has;) {
                has = strcmp(strsep(&rest, " \t\n"), name) == 0;
            }
            break;
        }
    }
    (void)fclose(file);
    free(line);
    return has;
}

static bool has_virtualization(void)
{
    return has_flag("vmx") || has_flag("svm");
}

/* Would KVM let a world read the kernel's memory here? */
static const char *why_unsafe(void)
{
    static char text[128];
    if (file_read("/sys/devices/system/cpu/vulnerabilities/meltdown", text, sizeof text, NULL) !=
        0) {
        return "this system does not report whether its processor is vulnerable to Meltdown";
    }
    return strncmp(text, "Not affected", 12) == 0 ? NULL
                                                  : "this processor has the fault Meltdown, by "
                                                    "which a world could read its node's keys";
}

/* Does the processor lack something that the world of `cluster` needs? */
static const char *why_insufficient(const struct cluster *cluster)
{
    const bool v3 = cluster->cpu_level == BOOT_CPU_V3;
    const struct {
        const char *name;
        bool is_needed;
    } flags[] = {
        {"fsgsbase", true}, {"smep", true}, {"smap", true}, {"pku", cluster->protection_keys},
        {"avx2", v3},       {"fma", v3},    {"f16c", v3},   {"bmi1", v3},
        {"bmi2", v3},       {"movbe", v3},  {"abm", v3}};
    static char text[REASON_BYTES];
    size_t length = 0;
    if (cluster->world_program == BOOT_WORLD_PYTHON) {
        return NULL;
    }
    for (unsigned at = 0; at < sizeof flags / sizeof flags[0]; at++) {
        if (flags[at].is_needed && !has_flag(flags[at].name)) {
            length += (size_t)snprintf(text + length, sizeof text - length, "%s%s",
                                       length == 0 ? "this machine's processor lacks " : ", ",
                                       flags[at].name);
        }
    }
    return length == 0 ? NULL : text;
}

static const char *why_no_device(void)
{
    static char text[REASON_BYTES];
    if (access(KVM_DEVICE, R_OK | W_OK) == 0) {
        return NULL;
    }
    if (errno == ENOENT) {
        return has_flag("vmx") ? "there is no " KVM_DEVICE "; for KVM: sudo modprobe kvm_intel "
                                 "(in a container: pass the device in)"
                               : "there is no " KVM_DEVICE "; for KVM: sudo modprobe kvm_amd "
                                 "(in a container: pass the device in)";
    }
    (void)snprintf(text, sizeof text,
                   KVM_DEVICE ": %s; for KVM join the group kvm (sudo adduser $USER kvm) and log "
                              "in again",
                   strerror(errno));
    return text;
}

static const char *why_absent(void)
{
    return has_virtualization()
               ? why_no_device()
               : "the processor reports neither VMX nor SVM; for KVM enable virtualization in the "
                 "firmware, or nested virtualization if this is a virtual machine";
}

static const char *why_not_offered(void)
{
    static char text[REASON_BYTES];
    const char *unsafe = why_unsafe();
    if (unsafe == NULL || !has_virtualization()) {
        return why_absent();
    }
    (void)snprintf(text, sizeof text,
                   "%s; to accept that, create it with --accel kvm, or put `accel kvm` into "
                   "DIR/cluster",
                   unsafe);
    return text;
}

/* --- The probe --- */

static const char *quote_qemu(const char *line)
{
    static char text[REASON_BYTES];
    (void)snprintf(text, sizeof text, "the kernel does not start under KVM%s%.*s",
                   line[0] != 0 ? ": " : "", (int)strcspn(line, "\r\n"), line);
    for (char *at = text; *at != 0; at++) {
        if ((unsigned char)*at < ' ') {
            *at = ' ';
        }
    }
    return text;
}

static const char *last_line(const char *text, size_t bytes)
{
    while (bytes > 0 && (text[bytes - 1] == '\n' || text[bytes - 1] == '\r')) {
        bytes--;
    }
    const char *end_of_previous = memrchr(text, '\n', bytes);
    return end_of_previous != NULL ? end_of_previous + 1 : text;
}

/* Read what QEMU and the kernel print until the kernel's clock has run. */
static const char *await_clock(int output)
{
    /* After these QEMU stops the machine but does not exit. */
    static const char *const failures[] = {"KVM internal error", "KVM: entry failed"};
    static char text[COMMAND_SMALL_FILE_BYTES_MAX];
    uint64_t deadline_ms = clock_ms() + COMMAND_ACCEL_PROOF_MS;
    size_t bytes = 0;
    text[0] = 0;
    while (descriptor_wait(output, POLLIN, deadline_ms)) {
        ssize_t got = read(output, text + bytes, sizeof text - 1 - bytes);
        if (got <= 0) {
            return quote_qemu(last_line(text, bytes));
        }
        bytes += (size_t)got;
        text[bytes] = 0;
        if (strstr(text, "timer: counter") != NULL && strstr(text, "boot configuration") != NULL) {
            return NULL;
        }
        for (unsigned at = 0; at < sizeof failures / sizeof failures[0]; at++) {
            const char *failure = strstr(text, failures[at]);
            if (failure != NULL && strchr(failure, '\n') != NULL) {
                return quote_qemu(failure);
            }
        }
    }
    return "the kernel did not start under KVM in time, perhaps because this machine is busy; KVM "
           "is tried again when a node starts next";
}

/* Boot the kernel without a boot configuration: it says how fast its clock is, and that it lacks
 * one. Where KVM starts and fails later, neither comes. */
static const char *why_probe_fails(const char *const arguments[])
{
    int output[2];
    if (pipe2(output, O_CLOEXEC) != 0) {
        return quote_qemu(strerror(errno));
    }
    const struct child_setup setup = {
        .input.path = "/dev/null", .output.descriptor = output[1], .errors.descriptor = output[1]};
    const pid_t child = child_start(arguments, &setup);
    const char *reason = child < 0 ? quote_qemu(strerror(errno)) : NULL;
    close(output[1]);
    if (child > 0) {
        reason = await_clock(output[0]);
        child_kill(child);
    }
    close(output[0]);
    return reason;
}

/* --- The choice --- */

/* Nodes that start together have the same reason: it is said once. */
static void say_emulated(const char *reason)
{
    static char said[REASON_BYTES];
    if (reason != NULL && strcmp(reason, said) != 0) {
        text_copy(said, sizeof said, reason);
        progress("nodes are emulated here: %s", reason);
    }
}

static void warn_if_unsafe(void)
{
    static bool has_warned;
    const char *reason = why_unsafe();
    if (reason != NULL && !has_warned) {
        has_warned = true;
        progress("warning: KVM is used as requested, but %s; run only programs that you trust",
                 reason);
    }
}

const char *accel_objection(const struct cluster *cluster)
{
    const char *reason = why_unsafe();
    return reason != NULL ? reason : why_insufficient(cluster);
}

enum outcome accel_require(unsigned accel)
{
    const char *reason = accel == ACCEL_KVM ? why_absent() : NULL;
    return reason == NULL
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "--accel kvm cannot work here: %s; or omit --accel",
                              reason);
}

void accel_explain(unsigned accel)
{
    if (accel == ACCEL_AUTO) {
        say_emulated(why_not_offered());
    } else if (accel == ACCEL_KVM) {
        warn_if_unsafe();
    }
}

bool accel_tries_kvm(const struct cluster *cluster)
{
    bool wanted =
        cluster->accel == ACCEL_KVM || (cluster->accel == ACCEL_AUTO && why_not_offered() == NULL);
    return wanted && why_insufficient(cluster) == NULL;
}

uint8_t accel_cpu_level_max(const struct cluster *cluster)
{
    static struct cluster raised;
    raised = *cluster;
    raised.cpu_level = BOOT_CPU_V3;
    return accel_tries_kvm(cluster) && !accel_tries_kvm(&raised) ? BOOT_CPU_V2 : BOOT_CPU_V3;
}

bool accel_choose_kvm(const struct cluster *cluster, const char *const probe[])
{
    static bool proved; /* a failure is never remembered */
    /* That the processor has no virtualization is said when the cluster is created. */
    if (cluster->accel == ACCEL_TCG || (cluster->accel == ACCEL_AUTO && !has_virtualization())) {
        return false;
    }
    const char *reason = cluster->accel == ACCEL_AUTO ? why_not_offered() : NULL;
    reason = reason != NULL ? reason : why_insufficient(cluster);
    if (reason == NULL && cluster->accel == ACCEL_AUTO && !proved) {
        reason = why_probe_fails(probe);
        proved = reason == NULL;
    }
    if (reason == NULL) {
        warn_if_unsafe();
    }
    say_emulated(reason);
    return reason == NULL;
}
