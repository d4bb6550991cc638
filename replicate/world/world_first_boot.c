/* The fresh world: the ABI page, the segments, the ELF image and the first registers, written into the open epoch like any other
 * change, so that a birth is replicated as an epoch. */
#include <string.h>

#include "include/check.h"
#include "include/abi/elf.h"
#include "include/machine_log.h"
#include "include/agent/management.h"
#include "replicate/world/world_internal.h"

enum { LOAD_SEGMENTS_MAX = 6 };

struct elf_note {
    uint32_t name_bytes, content_bytes, type; /* name and content follow, each padded to four bytes */
};

enum { ELF_NOTE = 4, ELF_EXECUTE = 1, ELF_WRITE = 2, ELF_MACHINE_X86_64 = 62 };

static uint64_t round_up(uint64_t value)
{
    return (value + ABI_PAGE_BYTES - 1) & ~(ABI_PAGE_BYTES - 1);
}

/* Check and write one loadable segment; *end moves behind it. */
static bool load_segment(struct world *world, const struct elf_program *program, uint64_t *end)
{
    uint64_t limit = ABI_WORLD_BASE + world->boot->world_memory_bytes;
    size_t elf_bytes = world->machine->world_elf_bytes;
    bool in_file = program->offset <= elf_bytes && program->file_bytes <= elf_bytes - program->offset;
    bool in_world = program->address % ABI_PAGE_BYTES == 0 && program->address >= *end && program->address <= limit &&
                    program->memory_bytes <= limit - program->address && program->file_bytes <= program->memory_bytes;
    if (!in_file || !in_world || ((program->flags & ELF_EXECUTE) != 0 && (program->flags & ELF_WRITE) != 0)) {
        return false;
    }
    enum page_rights rights = (program->flags & ELF_EXECUTE) != 0 ? PAGE_EXECUTE : (program->flags & ELF_WRITE) != 0 ? PAGE_WRITE : PAGE_READ;
    if (!world_rules_add_segment(&world->record, program->address, program->memory_bytes, rights)) {
        return false;
    }
    const uint8_t *content = (const uint8_t *)world->machine->world_elf + program->offset;
    for (uint64_t done = 0; done < program->file_bytes; done += ABI_PAGE_BYTES) {
        uint64_t bytes = program->file_bytes - done < ABI_PAGE_BYTES ? program->file_bytes - done : ABI_PAGE_BYTES;
        if (!world_has_room(world) || world_write(world, program->address + done, content + done, (size_t)bytes) != STATUS_OK) {
            return false;
        }
    }
    *end = round_up(program->address + program->memory_bytes);
    return true;
}

/* The header, if there are programs that it speaks of. */
static bool read_header(const struct machine *machine, struct elf_header *header)
{
    size_t elf_bytes = machine->world_elf_bytes;
    if (elf_bytes < sizeof *header) {
        return false;
    }
    memcpy(header, machine->world_elf, sizeof *header);
    return memcmp(header->identification, "\177ELF\2\1\1", 7) == 0 && header->machine == ELF_MACHINE_X86_64 &&
           header->program_bytes == sizeof(struct elf_program) && header->program_offset <= elf_bytes &&
           (uint64_t)header->program_count * sizeof(struct elf_program) <= elf_bytes - header->program_offset;
}

static struct elf_program read_program(const struct machine *machine, const struct elf_header *header, uint32_t number)
{
    struct elf_program program;
    memcpy(&program, (const uint8_t *)machine->world_elf + header->program_offset + number * sizeof program, sizeof program);
    return program;
}

static bool load_elf(struct world *world, uint64_t *entry, uint64_t *end)
{
    struct elf_header header;
    if (!read_header(world->machine, &header)) {
        return false;
    }
    *end = ABI_IMAGE_BASE;
    uint32_t loaded = 0;
    for (uint32_t i = 0; i < header.program_count; i++) {
        struct elf_program program = read_program(world->machine, &header, i);
        if (program.type != ELF_LOAD || program.memory_bytes == 0) {
            continue;
        }
        if (++loaded > LOAD_SEGMENTS_MAX || !load_segment(world, &program, end)) {
            return false;
        }
    }
    *entry = header.entry;
    return loaded > 0;
}

/* The version in a segment of notes; 0: none of them has it. */
static uint32_t find_version(const uint8_t *notes, uint64_t bytes)
{
    struct elf_note note;
    for (uint64_t at = 0; bytes - at >= sizeof note;) {
        memcpy(&note, notes + at, sizeof note);
        at += sizeof note;
        uint64_t name_bytes = (note.name_bytes + 3ull) & ~3ull, content_bytes = (note.content_bytes + 3ull) & ~3ull;
        if (name_bytes > bytes - at || content_bytes > bytes - at - name_bytes) {
            return 0;
        }
        if (note.type == ABI_NOTE_VERSION && note.name_bytes == sizeof ABI_NOTE_NAME && note.content_bytes == sizeof(uint32_t) &&
            memcmp(notes + at, ABI_NOTE_NAME, sizeof ABI_NOTE_NAME) == 0) {
            uint32_t version;
            memcpy(&version, notes + at + name_bytes, sizeof version);
            return version;
        }
        at += name_bytes + content_bytes;
    }
    return 0;
}

/* Which ABI does the fresh world speak? */
static uint32_t elf_abi(const struct machine *machine)
{
    struct elf_header header;
    uint32_t version = 0;
    bool readable = read_header(machine, &header);
    for (uint32_t i = 0; readable && version == 0 && i < header.program_count; i++) {
        struct elf_program program = read_program(machine, &header, i);
        if (program.type == ELF_NOTE && program.offset <= machine->world_elf_bytes && program.file_bytes <= machine->world_elf_bytes - program.offset) {
            version = find_version((const uint8_t *)machine->world_elf + program.offset, program.file_bytes);
        }
    }
    return version == 0 ? ABI_VERSION_OLDEST : version;
}

static void fill_info(const struct world *world, struct abi_info *info)
{
    *info = (struct abi_info){
        .magic = ABI_MAGIC,
        .version = world->record.abi_version,
        .world_number = WORLD_NUMBER,
        .memory_bytes = world->boot->world_memory_bytes,
        .resumed = 1,
        .resume_kind = ABI_RESUME_BIRTH,
    };
    memcpy(info->mac, world->boot->world_mac, sizeof info->mac);
    memcpy(info->address, world->boot->world_address, sizeof info->address);
    memcpy(info->netmask, world->boot->netmask, sizeof info->netmask);
    memcpy(info->gateway, world->boot->gateway, sizeof info->gateway);
    world_tell_surroundings(world, info);
}

static void bear(struct world *world, uint32_t abi, uint64_t wall_ns)
{
    struct world_record *record = &world->record;
    uint64_t entry = 0, end = 0;
    image_clear(world->image); /* pages that a birth which never came to be had read are still present */
    *record = (struct world_record){
        .version = WORLD_RECORD_VERSION,
        .abi_version = abi,
        .world_number = WORLD_NUMBER,
        .life = WORLD_LIFE_RUNNING,
        .memory_bytes = world->boot->world_memory_bytes,
    };
    world->resumed = 1;
    world->progress_written = world->console_progress_written = 0;
    world->receive_produced = 0;
    uint64_t now_ns = world_machine_ns(world);
    world_clock_set(&world->clock, now_ns, 1, wall_ns, world->committed);
    gate_resume(world->gate, 0, 0);
    bool loaded = abi <= ABI_VERSION && (abi != ABI_VERSION_OLDEST || record->memory_bytes <= ABI_WORLD_BYTES_MAX_OLDEST) && world_rules_add_fixed_segments(record) && load_elf(world, &entry, &end);
    struct abi_info info;
    fill_info(world, &info);
    if (!loaded || !world_rules_add_stack_and_heap(record, end, &info)) {
        world_stop(world, WORLD_STOP_BIRTH,
                   "the fresh world of this build cannot be loaded: its image is missing, malformed or larger than the world's memory");
        return;
    }
    enum status status = world_write(world, ABI_INFO_ADDRESS, &info, sizeof info);
    CHECK(status == STATUS_OK); /* the reserve is there */
    world_keys_write(world);
    world_access_deliver(world);
    machine_registers_init(world->registers, entry, info.stack_base + info.stack_bytes);
    world->freeze_asked = true;
    world->machine->world_address_hold(world->machine->context, true);
}

/* Why no world is born here now; NULL: one is. */
static const char *find_obstacle(const struct world *world, uint32_t abi, uint64_t *wall_ns)
{
    if (world->machine->world_elf_bytes == 0) {
        return world->boot->world_program == BOOT_WORLD_PYTHON
                   ? MANAGEMENT_NO_PROGRAM "; it gets one of today's kind by: eidolon start"
                   : MANAGEMENT_NO_PROGRAM "; install a release that has it, then: eidolon upgrade";
    }
    if (abi != ABI_VERSION_OLDEST && world->ops.all_serve != NULL && !world->ops.all_serve(world->ops.context, abi)) {
        return "it is born as soon as all nodes are there, each with a processor and a release that can run programs";
    }
    if (*wall_ns < CLOCK_REAL_NS_MIN && world->ops.first_time != NULL &&
        !world->ops.first_time(world->ops.context, wall_ns)) {
        return "it boots as soon as most nodes have reported their time";
    }
    return NULL;
}

void world_try_birth(struct world *world)
{
    uint32_t abi = elf_abi(world->machine);
    abi = abi == ABI_VERSION_PROGRAMS ? boot_config_abi(world->boot) : abi;
    uint64_t wall_ns = world_wall_clock_ns(world); /* it runs on through a cold reboot */
    const char *obstacle = find_obstacle(world, abi, &wall_ns);
    if (obstacle == NULL) {
        bear(world, abi, wall_ns);
    } else if (obstacle != world->unborn_reason) {
        machine_log(world->machine, LOG_WARNING, "no world is born yet: %s", obstacle);
    }
    world->unborn_reason = obstacle;
}
