#include "tests/unit/support/fake_agent.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "include/check.h"

enum { MIB = 1 << 20, REPLY_MS = 60000 };

struct fake_agent_write {
    unsigned number;
    uint64_t offset;
    size_t bytes;
    uint8_t *before, *after;
};

static uint64_t draw(uint64_t *state)
{
    *state = *state * 6364136223846793005ull + 1442695040888963407ull;
    return *state >> 33;
}

/* Zeros, followed by an inaccessible page. */
static void *map(size_t bytes)
{
    void *address = mmap(NULL, bytes + MACHINE_BLOCK_BYTES, PROT_NONE,
                         MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    CHECK(address != MAP_FAILED);
    const int error = mprotect(address, bytes, PROT_READ | PROT_WRITE);
    CHECK(error == 0);
    return address;
}

/* --- The disk --- */

static bool is_bad(const struct fake_agent *fake, uint64_t offset, size_t bytes)
{
    CHECK(bytes > 0 && bytes <= MACHINE_REQUEST_BYTES_MAX);
    CHECK((offset | bytes) % MACHINE_BLOCK_BYTES == 0);
    CHECK(offset <= fake->disk_bytes - bytes);
    return fake->bad.bytes > 0 && offset < fake->bad.offset + fake->bad.bytes &&
           fake->bad.offset < offset + bytes;
}

static enum status block_read(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    const struct fake_agent *fake = context;
    if (is_bad(fake, offset, bytes)) {
        return STATUS_IO_ERROR;
    }
    memcpy(buffer, fake->disk + offset, bytes);
    return STATUS_OK;
}

/* No power cut can tell whether such a write happened. Most of an erasure is like that. */
static bool changes_nothing(const struct fake_agent *fake, const struct block_request *io)
{
    for (size_t at = 0; at < fake->unflushed_count; at++) {
        const struct fake_agent_write *write = &fake->unflushed[at];
        if (write->offset < io->offset + io->bytes && io->offset < write->offset + write->bytes) {
            return false;
        }
    }
    return memcmp(fake->disk + io->offset, io->buffer, io->bytes) == 0;
}

static enum status write_to_cache(struct fake_agent *fake, const struct block_request *io)
{
    if (is_bad(fake, io->offset, io->bytes)) {
        return STATUS_IO_ERROR;
    }
    if (changes_nothing(fake, io)) {
        fake->writes++;
        return STATUS_OK;
    }
    uint8_t *copies = malloc(2 * io->bytes);
    struct fake_agent_write *writes =
        reallocarray(fake->unflushed, fake->unflushed_count + 1, sizeof *writes);
    CHECK(copies != NULL && writes != NULL);
    fake->unflushed = writes;
    writes[fake->unflushed_count++] = (struct fake_agent_write){
        .number = fake->writes++,
        .offset = io->offset,
        .bytes = io->bytes,
        .before = memcpy(copies, fake->disk + io->offset, io->bytes),
        .after = memcpy(copies + io->bytes, io->buffer, io->bytes),
    };
    memcpy(fake->disk + io->offset, io->buffer, io->bytes);
    return STATUS_OK;
}

/* The first `count` writes ever can no longer be undone. */
static void make_durable(struct fake_agent *fake, unsigned count)
{
    size_t kept = 0;
    for (size_t at = 0; at < fake->unflushed_count; at++) {
        if (fake->unflushed[at].number < count) {
            free(fake->unflushed[at].before);
        } else {
            fake->unflushed[kept++] = fake->unflushed[at];
        }
    }
    fake->unflushed_count = kept;
}

static enum status block_submit(void *context, struct block_request *io)
{
    struct fake_agent *fake = context;
    if (fake->full_submits > 0) {
        fake->full_submits--;
        return STATUS_FULL;
    }
    CHECK(fake->in_flight_count < 2);
    fake->writes_at_submit[fake->in_flight_count] = fake->writes;
    fake->in_flight[fake->in_flight_count++] = io;
    return STATUS_OK;
}

static bool complete_oldest(struct fake_agent *fake)
{
    if (fake->in_flight_count == 0 || fake->operations_left == 0) {
        return false;
    }
    struct block_request *io = fake->in_flight[0];
    enum status status = STATUS_IO_ERROR;
    if (io->operation == BLOCK_READ) {
        status = block_read(fake, io->offset, (void *)(uintptr_t)io->buffer, io->bytes);
    } else if (io->operation == BLOCK_WRITE) {
        status = write_to_cache(fake, io);
    } else if (!fake->fails_flushes) {
        make_durable(fake, fake->writes_at_submit[0]);
        fake->flushes++;
        status = STATUS_OK;
    }
    fake->operations_left -= fake->operations_left > 0 && io->operation != BLOCK_READ;
    fake->in_flight[0] = fake->in_flight[1];
    fake->writes_at_submit[0] = fake->writes_at_submit[1];
    fake->in_flight_count--;
    io->done(io, status);
    return true;
}

void fake_agent_cut_power(struct fake_agent *fake, uint64_t seed)
{
    uint64_t state = seed;
    for (size_t at = fake->unflushed_count; at-- > 0;) {
        const struct fake_agent_write *write = &fake->unflushed[at];
        memcpy(fake->disk + write->offset, write->before, write->bytes);
    }
    for (size_t at = 0; at < fake->unflushed_count; at++) {
        const struct fake_agent_write *write = &fake->unflushed[at];
        const uint64_t fate = seed <= FAKE_AGENT_KEEP_ALL ? seed : draw(&state) % 4;
        for (size_t done = 0; done < write->bytes; done += MACHINE_SECTOR_BYTES) {
            if ((fate <= FAKE_AGENT_KEEP_ALL ? fate : draw(&state) % 2) == FAKE_AGENT_KEEP_ALL) {
                memcpy(fake->disk + write->offset + done, write->after + done,
                       MACHINE_SECTOR_BYTES);
            }
        }
    }
    make_durable(fake, fake->writes);
    fake->in_flight_count = 0;
    fake->operations_left = -1;
}

/* --- The rest of the platform --- */

static uint64_t now_ns(void *context)
{
    return ((struct fake_agent *)context)->now_ns;
}

static uint64_t wall_clock_ns(void *context)
{
    return ((struct fake_agent *)context)->wall_clock_ns;
}

static uint64_t store_bytes(void *context)
{
    return ((struct fake_agent *)context)->store_bytes;
}

static void entropy(void *context, void *buffer, size_t bytes)
{
    for (size_t at = 0; at < bytes; at++) {
        ((uint8_t *)buffer)[at] = (uint8_t)draw(&((struct fake_agent *)context)->random);
    }
}

static void log_line(void *context, enum log_level level, const char *line)
{
    static const char *const levels[] = {"debug", "info", "warning", "error"};
    const struct fake_agent *fake = context;
    char record[BUILTIN_LINE_BYTES];
    (void)snprintf(record, sizeof record, "1.000 %s %s\n", levels[level], line);
    if (fake->agent != NULL) {
        builtin_agent_log(fake->agent, record, strlen(record));
    }
}

static void *reserve(void *context, size_t bytes, size_t alignment)
{
    struct fake_agent *fake = context;
    CHECK(fake->agent == NULL);
    CHECK(alignment <= MACHINE_BLOCK_BYTES);
    CHECK(fake->reserved_count < sizeof fake->reserved / sizeof fake->reserved[0]);
    fake->reserved[fake->reserved_count].bytes = bytes;
    return fake->reserved[fake->reserved_count++].address = map(bytes);
}

static void reply(void *context, uint64_t ticket, const char *text, const void *data, size_t bytes)
{
    struct fake_agent *fake = context;
    const size_t length = strlen(text);
    CHECK(length > 0 && length < sizeof fake->reply && text[length - 1] == '\n');
    const char *last = memrchr(text, '\n', length - 1);
    last = last != NULL ? last + 1 : text;
    CHECK(strcmp(last, "ok\n") == 0 || strncmp(last, "error ", 6) == 0);
    CHECK(bytes <= sizeof fake->reply_data);
    memcpy(fake->reply, text, length + 1);
    if (bytes > 0) {
        memcpy(fake->reply_data, data, bytes);
    }
    fake->reply_data_bytes = bytes;
    fake->reply_ticket = ticket;
    fake->replies++;
}

static void set_follow_key(void *context, const uint8_t *key)
{
    ((struct fake_agent *)context)->has_follow_key = key != NULL;
}

static void set_monitor(void *context, const uint8_t *key)
{
    ((struct fake_agent *)context)->has_monitor = key != NULL;
}

static void set_keys(void *context, const uint8_t seed[32], const struct owner_keys *owners)
{
    struct fake_agent *fake = context;
    memcpy(fake->seed, seed, sizeof fake->seed);
    fake->owners = *owners;
}

static const struct roster *roster(void *context)
{
    const struct fake_agent *fake = context;
    CHECK(fake->node_runs);
    return fake->node_roster;
}

static void manage(void *context, const char *line, size_t bytes,
                   void (*answer)(void *user, const char *text), void *user)
{
    struct fake_agent *fake = context;
    CHECK(fake->node_runs);
    CHECK(bytes < sizeof fake->node_line);
    (void)snprintf(fake->node_line, sizeof fake->node_line, "%.*s", (int)bytes, line);
    fake->node_lines++;
    if (fake->node_answer != NULL) {
        answer(user, fake->node_answer);
    }
    answer(user, "ok");
}

static bool stop_node(void *context)
{
    struct fake_agent *fake = context;
    const bool is_busy = fake->busy_stops > 0;
    fake->node_runs = false;
    fake->busy_stops -= is_busy;
    return !is_busy;
}

static void reboot(void *context, const char *why)
{
    (void)why;
    ((struct fake_agent *)context)->has_rebooted = true;
}

/* --- The machine --- */

static void make_module(struct boot_owner_module *module)
{
    module->config = (struct boot_config){
        BOOT_CONFIG_MAGIC,
        BOOT_CONFIG_VERSION,
        sizeof module->config,
        .cluster_id = {7},
        .node_number = 1,
        .node_count = 3,
        .world_memory_bytes = 32ull * MIB,
        .heartbeat_ms = BOOT_CONFIG_HEARTBEAT_MS,
        .election_timeout_ms = BOOT_CONFIG_ELECTION_TIMEOUT_MS,
        .sealing_key = "the encryption key",
        .identity_seed = "the identity seed",
        .world_address = {192, 168, 1, 50},
        .world_program = BOOT_WORLD_LINUX,
    };
    module->ssh = (struct boot_ssh){BOOT_SSH_MAGIC, BOOT_SSH_VERSION, .bytes = sizeof module->ssh};
    module->network =
        (struct boot_network){BOOT_NETWORK_MAGIC, BOOT_NETWORK_VERSION, sizeof module->network,
                              .world_netmask = {255, 255, 255, 0}};
    module->owner = (struct boot_owner){BOOT_OWNER_MAGIC,     BOOT_OWNER_VERSION,
                                        sizeof module->owner, .address = {192, 168, 1, 11},
                                        .disk_mib = 128,      .port = 7010};
    module->config.checksum =
        hash64(BOOT_CONFIG_MAGIC, &module->config, offsetof(struct boot_config, checksum));
    module->ssh.checksum = boot_ssh_checksum(&module->ssh);
    module->network.checksum = boot_network_checksum(&module->network);
    module->owner.checksum = boot_owner_checksum(&module->owner);
}

static struct disk_extent add_region(struct fake_agent *fake, uint64_t bytes)
{
    fake->disk_bytes += bytes;
    return (struct disk_extent){fake->disk_bytes - bytes, bytes};
}

void fake_agent_init(struct fake_agent *fake, bool is_installed, uint64_t data_bytes)
{
    struct disk_layout *layout = &fake->platform.layout;
    *fake = (struct fake_agent){.wall_clock_ns = 1800000000000000000, .operations_left = -1};
    fake->platform = (struct builtin_platform){
        .context = fake,
        .memory_bytes = 383ull * MIB,
        .now_ns = now_ns,
        .wall_clock_ns = wall_clock_ns,
        .entropy = entropy,
        .log = log_line,
        .reserve = reserve,
        .block_read = block_read,
        .block_submit = block_submit,
        .store_bytes = store_bytes,
        .reply = reply,
        .set_monitor = set_monitor,
        .set_follow_key = set_follow_key,
        .set_keys = set_keys,
        .roster = roster,
        .manage = manage,
        .stop_node = stop_node,
        .reboot = reboot,
    };
    if (is_installed) {
        (void)add_region(fake, 2ull * MIB);
        layout->environment = add_region(fake, MACHINE_BLOCK_BYTES);
        layout->kernels[0] = add_region(fake, DISK_KERNEL_SLOT_BYTES);
        layout->kernels[1] = add_region(fake, DISK_KERNEL_SLOT_BYTES);
        layout->configuration = add_region(fake, DISK_CONFIGURATION_BYTES);
    }
    layout->data = add_region(fake, data_bytes);
    layout->state = add_region(fake, DISK_STATE_BYTES);
    layout->end = add_region(fake, MIB);
    fake->disk = map(fake->disk_bytes);
    make_module(&fake->module);
}

static void release_agent(struct fake_agent *fake)
{
    for (unsigned at = 0; at < fake->reserved_count; at++) {
        munmap(fake->reserved[at].address, fake->reserved[at].bytes + MACHINE_BLOCK_BYTES);
    }
    fake->reserved_count = fake->in_flight_count = 0;
    fake->agent = NULL;
}

void fake_agent_free(struct fake_agent *fake)
{
    release_agent(fake);
    make_durable(fake, fake->writes);
    free(fake->unflushed);
    munmap(fake->disk, fake->disk_bytes + MACHINE_BLOCK_BYTES);
}

void fake_agent_boot(struct fake_agent *fake)
{
    struct boot_owner owner = fake->module.owner;
    release_agent(fake);
    fake->has_rebooted = false;
    struct builtin_full_module full = {0};
    full.parts = fake->module;
    if (fake->trailer != NULL) {
        full.roster = *fake->trailer;
    }
    const size_t bytes = fake->trailer != NULL ? sizeof full : sizeof full.parts;
    const enum status status = builtin_agent_create(&fake->platform, &full, bytes, &fake->agent);
    CHECK(status == STATUS_OK);
    builtin_agent_admit(fake->agent);
    (void)boot_owner_find(fake->agent->booted.data, fake->agent->booted.bytes, &owner);
    fake->store_bytes = (uint64_t)owner.disk_mib * MIB;
    if (fake->store_bytes > fake->platform.layout.data.bytes) {
        fake->store_bytes = fake->platform.layout.data.bytes;
    }
    fake->has_monitor = builtin_agent_monitor(fake->agent) != NULL;
    fake->has_follow_key = builtin_agent_follow_key(fake->agent) != NULL;
    fake->node_runs = builtin_agent_wants_node(fake->agent);
    if (fake->node_runs) {
        builtin_agent_node_started(fake->agent);
    }
}

/* One round, which sleeps as long as the agent allows. False: nothing is due until `end_ns`. */
static bool run_round(struct fake_agent *fake, uint64_t end_ns)
{
    const uint64_t replies = fake->replies;
    if (fake->has_rebooted) {
        return false;
    }
    const uint64_t due_ns = builtin_agent_poll(fake->agent);
    if (fake->replies != replies || complete_oldest(fake) || due_ns <= fake->now_ns) {
        return true;
    }
    fake->now_ns = due_ns < end_ns ? due_ns : end_ns;
    return due_ns <= end_ns;
}

void fake_agent_run(struct fake_agent *fake, uint64_t duration_ms)
{
    const uint64_t end_ns = fake->now_ns + duration_ms * 1000000;
    while (run_round(fake, end_ns)) {
    }
}

const char *fake_agent_send(struct fake_agent *fake, const char *line, const void *data,
                            size_t bytes)
{
    const uint64_t end_ns = fake->now_ns + REPLY_MS * 1000000ull;
    builtin_agent_request(fake->agent, ++fake->requests, line, data, bytes);
    while (fake->reply_ticket != fake->requests && run_round(fake, end_ns)) {
    }
    return fake->reply_ticket == fake->requests ? fake->reply : NULL;
}

const char *fake_agent_ask(struct fake_agent *fake, const char *line)
{
    return fake_agent_send(fake, line, NULL, 0);
}
