#include "objects/programs/systemctl/systemd/ignored.h"

#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "objects/programs/common/isolation.h"
#include "objects/programs/systemctl/boot_files.h"
#include "objects/programs/systemctl/sandbox/addresses.h"
#include "objects/programs/systemctl/sandbox/unenforced.h"
#include "objects/programs/systemctl/unit.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

/* These tune or count. They need controllers, BPF programs or pressure files that a world lacks. */
static const char keys[] =
    "CPUQuota CPUWeight CPUShares StartupCPUWeight AllowedCPUs AllowedMemoryNodes "
    "IOWeight StartupIOWeight IODeviceWeight IOReadBandwidthMax IOWriteBandwidthMax IOReadIOPSMax "
    "IOWriteIOPSMax IODeviceLatencyTargetSec IOAccounting BlockIOWeight "
    "MemoryMin MemoryLow MemoryHigh MemorySwapMax MemoryZSwapMax ManagedOOMSwap "
    "ManagedOOMMemoryPressure IPAccounting NFTSet";

static struct list find_ignored(const struct unit *unit)
{
    struct list found = {0}, all = {0};
    words_add(&all, keys);
    for (size_t i = 0; i < all.count; i++) {
        const char *value = unit_value(unit, all.items[i], "no");
        if (!text_is_one_of(value, "no false off auto default all infinity"))
            list_add(&found, text_of("%s=", all.items[i]));
    }
    return found;
}

/* By this field `journalctl -u` and `systemctl status` find root's messages about a unit. */
static bool send_to_journal(const char *name, const char *warning)
{
    const struct sockaddr_un address = {AF_UNIX, "/run/systemd/journal/socket"};
    const char *entry =
        text_of("PRIORITY=4\nSYSLOG_IDENTIFIER=eidolon\nOBJECT_SYSTEMD_UNIT=%s\nMESSAGE=%s\n", name,
                warning);
    const int journal = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (journal < 0)
        return false;
    const ssize_t sent =
        sendto(journal, entry, strlen(entry), 0, (const struct sockaddr *)&address, sizeof address);
    close(journal);
    return sent > 0;
}

/* NULL: there is nothing to warn of. */
static const char *warning_for(const char *name)
{
    const struct unit unit = unit_read(name);
    const struct list found = find_ignored(&unit);
    const char *mark = unenforced_warning(&unit);
    if (mark == NULL && (text_ends(name, ".slice") || text_ends(name, ".scope")))
        mark = unenforced_refusal(&unit); /* nothing refuses these */
    if (found.count > 0)
        return text_of("%s has settings that have no effect in an Eidolon world: %s%s%s", name,
                       list_join(&found, ", "), mark == NULL ? "" : "; ", mark == NULL ? "" : mark);
    if (mark != NULL)
        return mark;
    if (strcmp(name, "user.slice") == 0 &&
        list_of_paths("/etc/systemd/system*/user*.slice*").count > 0 &&
        list_of_paths("/lib/*/security/pam_systemd.so").count == 0 &&
        list_of_paths("/lib*/security/pam_systemd.so").count == 0)
        return "the settings of user slices have no effect on logins: install libpam-systemd";
    return NULL;
}

static void warn(const char *name, const char *path)
{
    const char *warning = warning_for(name), *last = text_of_file(path);
    if (warning != NULL && (last == NULL || strcmp(last, warning) != 0) &&
        send_to_journal(name, warning))
        boot_files_write(path, warning);
}

/* For what systemd/check.h does not see: scopes, systemd's own units, and changes of running ones. */
static void filter(const char *directory)
{
    const size_t mark = pool_mark();
    const char *name = path_name(directory);
    if (unit_name(name) == name) {
        const struct unit unit = unit_read(name);
        const bool is_read =
            !unit.is_incomplete && (unit.files.count > 0 || text_ends(name, ".slice"));
        const char *fault = is_read ? addresses_apply(&unit, directory) : NULL;
        if (fault != NULL)
            (void)send_to_journal(name, fault);
    }
    pool_back_to(mark);
}

static void filter_by_name(const char *name)
{
    for (const char *slices = CGROUPS; strlen(slices) < sizeof CGROUPS "/*.slice/*.slice/*.slice";
         slices = text_of("%s/*.slice", slices)) {
        const struct list parents = list_of_paths(slices);
        for (size_t i = 0; i < parents.count; i++) {
            const char *directory = text_of("%s/%s", parents.items[i], name);
            if (access(directory, F_OK) == 0)
                filter(directory);
        }
    }
}

void systemd_ignored_note(const char *name, const char *state)
{
    const size_t mark = pool_mark();
    const char *path = text_of(SERVICES_STATE "/%s.ignored", name);
    if (strcmp(state, "active") == 0 &&
        (text_ends(name, ".scope") ||
         (text_begins(name, "systemd-") && text_ends(name, ".service"))))
        filter_by_name(name);
    if (unit_name(name) == name && !text_begins(name, "systemd-")) {
        if (text_is_one_of(state, "inactive failed"))
            (void)unlink(path);
        else if (text_is_one_of(state, "activating active"))
            warn(name, path);
    }
    pool_back_to(mark);
}

static void watch_properties(int watches, const char *directory)
{
    const uint32_t events = IN_CREATE | IN_MOVED_TO;
    path_make_directories(directory);
    (void)inotify_add_watch(watches, directory, events);
    const struct list units = list_of_paths(text_of("%s/*.d", directory));
    for (size_t i = 0; i < units.count; i++)
        (void)inotify_add_watch(watches, units.items[i], events);
}

void systemd_ignored_note_all(int watches)
{
    static const char *const patterns[] = {"*.slice", "*.slice/*.s*", "*.slice/*.slice/*.s*"};
    const size_t mark = pool_mark();
    char events[4096];
    while (read(watches, events, sizeof events) > 0) {
    }
    watch_properties(watches, UNIT_PROPERTIES);
    watch_properties(watches, UNIT_RUNTIME_PROPERTIES);
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        const struct list paths = list_of_paths(text_of("/sys/fs/cgroup/%s", patterns[i]));
        for (size_t at = 0; at < paths.count; at++) {
            filter(paths.items[at]);
            systemd_ignored_note(path_name(paths.items[at]), "active");
        }
    }
    pool_back_to(mark);
}
