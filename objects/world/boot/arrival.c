#include "objects/world/boot/arrival.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/world/system_settings.h"
#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/threads.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/network/network.h"
#include "objects/world/boot/boot.h"
#include "objects/world/boot/limits.h"
#include "objects/world/services/names.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"
#include "objects/world/services/program.h"
#include "objects/world/services/syslog.h"
#include "objects/world/tar/tar_reader.h"

extern uintptr_t __stack_chk_guard;

static struct {
    enum { NO_SETTINGS, MARKED, TO_BOOT, SETTLED } stage; /* TO_BOOT: only in earlier releases */
    bool has_main;
    uint64_t history, resumed; /* when the world last looked where it is */
    char ports[ARRIVAL_PORTS_BYTES_MAX];
    uint64_t later;         /* frames for settings; 0: there are none */
    uint64_t began_from_ns; /* history_from_ns of the history in which it settled */
    uint64_t cold_point;    /* SETTING_COLD; 0: none */
    uint64_t reserved[5];
} arrival;

/* --- Settings ----------------------------------------------------------------------------------- */

/* False: there is no such setting. */
static bool copy_setting(const char *setting, const char *path)
{
    size_t bytes;
    char *text = own_text_read(setting, &bytes);
    if (text == NULL)
        return false;
    own_text_write(path, text, bytes);
    free(text);
    return true;
}

static void take_name(void)
{
    char *name = own_text_read(SETTING_NAME, NULL);
    if (name != NULL)
        names_set_host(name);
    free(name);
}

static void take_new_system(void)
{
    size_t bytes;
    char *zone = own_text_read(SETTING_ZONE, &bytes),
         *name = own_text_read(SETTING_ZONE_NAME, NULL);
    names_begin();
    take_name();
    if (zone != NULL && name != NULL)
        names_offer_zone(name, zone, bytes);
    free(zone);
    free(name);
    (void)copy_setting(SETTING_ENVIRONMENT, SERVICES_ENVIRONMENT);
    arrival.has_main = copy_setting(SETTING_MAIN, SERVICES_UNITS "/" SERVICES_MAIN);
    own_remove(SERVICES_STATE);
}

static void take_own_system(const char *cold_point)
{
    arrival.cold_point = strtoull(cold_point, NULL, 10);
    arrival.has_main = own_inode(SETTING_MAIN, false) != NULL;
    names_continue();
    boot_count_cold_reboot();
}

static void settle(void)
{
    char *ports = own_text_read(SETTING_PORTS, NULL), *cold = own_text_read(SETTING_COLD, NULL);
    if (cold != NULL)
        take_own_system(cold);
    else
        take_new_system();
    if (ports != NULL)
        (void)snprintf(arrival.ports, sizeof arrival.ports, "%.*s",
                       (int)strspn(ports, "0123456789 "), ports);
    free(ports);
    free(cold);
    own_remove(SETTINGS_DIRECTORY);
    arrival.began_from_ns = abi_info()->history_from_ns;
    arrival.stage = SETTLED;
    budget_begin_promise();
    boot_begin();
}

/* --- One image for many clusters ---------------------------------------------------------------- */

static void keep_room(void)
{
    arrival.later = frames_take(SETTINGS_LATER_BYTES / PAGE_BYTES);
    if (arrival.later == 0)
        world_stop("the world's memory is too small for its system");
    memcpy((void *)arrival.later, SETTINGS_LATER_WORDS, sizeof SETTINGS_LATER_WORDS);
}

/* From the scheduler. All functions that are under way will look for the new guard in their frames. */
__attribute__((no_stack_protector, noinline)) static void generate_guard(void)
{
    uintptr_t guard = 0, low = (uintptr_t)__builtin_frame_address(0);
    uintptr_t high = abi_info()->stack_base + abi_info()->stack_bytes;
    const struct thread *thread = NULL;
    abi_entropy(&guard, sizeof guard);
    for (;;) {
        for (uintptr_t *at = (uintptr_t *)low; at < (uintptr_t *)high; at++) {
            if (*at == __stack_chk_guard)
                *at = guard;
        }
        thread = threads_next(thread);
        if (thread == NULL)
            break;
        thread_stack_range(thread, &low, &high);
    }
    __stack_chk_guard = guard;
}

/* All else that is random is drawn when it is needed. */
static void leave_others(void)
{
    struct tar_reader *reader = tar_reader_new();
    if (reader == NULL)
        world_stop("the world's memory is too small for its system");
    (void)tar_reader_take(reader, (const void *)arrival.later, SETTINGS_LATER_BYTES);
    tar_reader_free(reader);
    frames_release(arrival.later, SETTINGS_LATER_BYTES / PAGE_BYTES);
    arrival.later = 0;
    generate_guard();
    network_draw_ports();
}

/* --- When ------------------------------------------------------------------------------------- */

void arrival_take_settings(void)
{
    if (own_inode(SETTINGS_DIRECTORY, false) == NULL || arrival.stage == MARKED)
        return;
    if (arrival.stage != NO_SETTINGS) {
        take_name();
        own_remove(SETTINGS_DIRECTORY);
        return;
    }
    arrival.history = abi_info()->history;
    arrival.resumed = abi_info()->resumed;
    if (own_inode(SETTING_MARKED, false) != NULL)
        arrival.stage = MARKED;
    else
        settle();
}

/* Its files have their bytes now. */
static void leave_bootstrap(void (*prestart)(void), void (*resume)(void))
{
    if (arrival.later == 0 && own_inode(SETTING_LATER, false) != NULL) {
        keep_room();
        prestart();
        return;
    }
    if (arrival.later != 0) {
        leave_others();
        resume();
    }
    settle();
}

void arrival_poll(void (*prestart)(void), void (*resume)(void))
{
    const volatile struct abi_info *info = abi_info();
    bool lives_again = info->history != arrival.history;
    if (arrival.stage != NO_SETTINGS && (lives_again || info->resumed != arrival.resumed)) {
        arrival.history = info->history;
        arrival.resumed = info->resumed;
        if (arrival.stage != MARKED)
            names_follow_place();
        else if (lives_again)
            leave_bootstrap(prestart, resume);
    }
}

bool arrival_has_settled(void)
{
    return arrival.stage >= TO_BOOT;
}

uint64_t arrival_cold_point(void)
{
    return arrival.cold_point;
}

bool arrival_has_main(void)
{
    return arrival.has_main;
}

bool arrival_upgrade(void)
{
    if (arrival.stage >= TO_BOOT && own_inode(SYSTEMD_SOCKET, false) == NULL)
        syslog_listen();
    return arrival.stage < TO_BOOT || program_upgrade();
}

uint64_t arrival_restored_ns(void)
{
    uint64_t from_ns = abi_info()->history_from_ns;
    return from_ns == arrival.began_from_ns ? 0 : from_ns;
}

const char *arrival_ports(void)
{
    return arrival.stage >= TO_BOOT ? arrival.ports : NULL;
}
