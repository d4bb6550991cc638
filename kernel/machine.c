#include "kernel/machine.h"

#include <string.h>

#include "drivers/disk/disk.h"
#include "drivers/net/links.h"
#include "drivers/net/net.h"
#include "drivers/net/time_server.h"
#include "drivers/net/world_port.h"
#include "drivers/processor.h"
#include "drivers/timer.h"
#include "kernel/boot/boot_info.h"
#include "kernel/console.h"
#include "kernel/epitaph.h"
#include "kernel/log.h"
#include "kernel/memory/memory.h"
#include "kernel/probe.h"
#include "kernel/random.h"
#include "kernel/user/user.h"
#include "kernel/memory/world_memory.h"

extern const char linux_image_start[], linux_image_end[];

static struct machine *node_machine;

static uint64_t now_ns(void *context)
{
    (void)context;
    return timer_now_ns();
}

static uint64_t wall_clock_ns(void *context)
{
    (void)context;
    return timer_wall_clock_ns();
}

static void set_time_server(void *context, const uint8_t address[4], uint16_t port)
{
    (void)context;
    time_server_set(address, port);
}

static void entropy(void *context, void *buffer, size_t bytes)
{
    (void)context;
    random_fill(buffer, bytes);
}

static void write_log(void *context, enum log_level level, const char *line)
{
    (void)context;
    log_line(level, line);
}

static enum status block_read(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    (void)context;
    return disk_read(offset, buffer, bytes);
}

static enum status block_fetch(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    (void)context;
    return disk_fetch(offset, buffer, bytes);
}

static enum status block_write(void *context, uint64_t offset, const void *buffer, size_t bytes)
{
    (void)context;
    node_machine->written_bytes += bytes;
    node_machine->flushes++;
    return disk_write(offset, buffer, bytes);
}

static enum status block_submit(void *context, struct block_request *request)
{
    (void)context;
    const enum status status = disk_submit(request);
    if (status == STATUS_OK) {
        node_machine->written_bytes += request->operation == BLOCK_WRITE ? request->bytes : 0;
        node_machine->flushes += request->operation == BLOCK_FLUSH;
    }
    return status;
}

static enum status block_retry(void *context)
{
    (void)context;
    return disk_retry();
}

static void restart(void *context, const char *why)
{
    (void)context;
    epitaph_write_and_reset(why);
}

static size_t link_room(void *context, unsigned peer, unsigned lane)
{
    (void)context;
    return links_room(peer, lane);
}

static enum status link_send(void *context, unsigned peer, unsigned lane, const void *data, size_t bytes)
{
    (void)context;
    return links_send(peer, lane, data, bytes);
}

static void link_flush(void *context, unsigned peer, unsigned lane)
{
    (void)context;
    links_flush(peer, lane);
}

static void link_reset(void *context, unsigned peer, unsigned lane)
{
    (void)context;
    links_reset(peer, lane);
}

static void peers_set(void *context, const struct roster_head *roster)
{
    (void)context;
    net_set_peers(roster);
}

static void datagram_send(void *context, const void *data, size_t bytes)
{
    (void)context;
    net_send_datagram(data, bytes);
}

static void world_frame_send(void *context, const void *frame, size_t bytes)
{
    (void)context;
    world_port_send(frame, bytes);
}

static void world_address_hold(void *context, bool hold)
{
    (void)context;
    world_port_hold(hold);
}

static void world_address_announce(void *context)
{
    (void)context;
    world_port_announce();
}

static void arp_probe(void *context, const uint8_t address[4], const uint8_t *mac)
{
    (void)context;
    world_port_probe(address, mac);
}

static void world_console_write(void *context, const char *text, size_t bytes)
{
    (void)context;
    console_write(timer_now_ns(), text, bytes);
}

static void *reserve(void *context, size_t bytes, size_t alignment)
{
    (void)context;
    return memory_reserve(bytes, alignment);
}

static void choose_world(struct machine *machine, unsigned program)
{
    if (program == BOOT_WORLD_LINUX) {
        machine->world_elf = linux_image_start;
        machine->world_elf_bytes = (size_t)(linux_image_end - linux_image_start);
    }
}

static const char *find_accelerator(void)
{
    if (processor_is_emulated()) {
        return "tcg";
    }
    if (processor_has_hypervisor("KVMKVMKVM\0\0")) {
        return "kvm";
    }
    return processor_is_virtual() ? "other" : "none";
}

const struct machine *machine_services(void)
{
    static const struct machine services = {
        .now_ns = now_ns,
        .wall_clock_ns = wall_clock_ns,
        .entropy = entropy,
        .log = write_log,
        .reserve = reserve,
    };
    return &services;
}

struct machine *machine_init(const struct boot_config *boot)
{
    static struct machine machine = {
        .now_ns = now_ns,
        .wall_clock_ns = wall_clock_ns,
        .time_server = set_time_server,
        .entropy = entropy,
        .log = write_log,
        .block_read = block_read,
        .block_fetch = block_fetch,
        .block_write = block_write,
        .block_submit = block_submit,
        .block_retry = block_retry,
        .link_room = link_room,
        .link_send = link_send,
        .link_flush = link_flush,
        .link_reset = link_reset,
        .peers_set = peers_set,
        .datagram_send = datagram_send,
        .world_frame_send = world_frame_send,
        .world_console_write = world_console_write,
        .world_address_hold = world_address_hold,
        .world_address_announce = world_address_announce,
        .arp_probe = arp_probe,
        .page_frame = world_memory_page_frame,
        .page_add = world_memory_page_add,
        .page_remove = world_memory_page_remove,
        .page_protect = world_memory_page_protect,
        .page_take_dirty = world_memory_page_take_dirty,
        .frame_lend = world_memory_frame_lend,
        .frame_return = world_memory_frame_return,
        .pages_sweep = world_memory_pages_sweep,
        .pages_flush = world_memory_pages_flush,
        .pages_replaced = world_memory_spaces_drop,
        .probe = probe_run,
        .restart = restart,
        .reserve = reserve,
    };
    node_machine = &machine;
    machine.disk_bytes = disk_bytes();
    machine.can_discard = disk_can_discard();
    machine.pages_max = world_memory_pages_max();
    machine.frames_max = world_memory_frames_max();
    machine.lacks_for_programs = user_lacks_for_programs();
    machine.lacks_cpu_v3 = !user_has_cpu_v3();
    machine.accelerator = find_accelerator();
    machine.is_dedicated =
        !processor_is_emulated() && strstr(boot_info_command_line(), BOOT_SHARED_HOST) == NULL;
    choose_world(&machine, boot->world_program);
    return &machine;
}
