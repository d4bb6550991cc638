#include "objects/linux/tracing/elf_core.h"

#include <linux/elf.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/tracing/core.h"
#include "objects/linux/tracing/limits.h"
#include "objects/linux/tracing/regsets.h"

#define NOTE_HEAD_BYTES (sizeof(Elf64_Nhdr) + 8) /* with "CORE" or "LINUX" */

struct prstatus {
    int32_t signal, code, error, current_signal;
    uint64_t pending, blocked;
    int32_t ids[4]; /* its own, its parent's, group and session */
    uint64_t times[8];
    uint64_t registers[REGSET_GENERAL_WORDS];
    uint64_t has_fpu;
};

struct prpsinfo {
    char state[8];
    uint64_t flags;
    uint32_t user, group;
    int32_t ids[4];
    char name[16], arguments[80];
};

static_assert(sizeof(struct prstatus) == 336 && sizeof(struct prpsinfo) == 136,
              "as gdb reads them");

struct dump {
    const struct process *process;
    struct inode *file;
    uint64_t end;  /* of what is laid out */
    uint64_t room; /* left of RLIMIT_CORE; holes do not count */
    unsigned steps;
    bool is_cut; /* no more memory is written */
};

static void write_at(struct dump *dump, uint64_t at, const void *data, size_t bytes)
{
    if (bytes > dump->room || at + bytes > process_limit(dump->process, RLIMIT_FSIZE) ||
        inode_write(dump->file, at, data, bytes) != bytes)
        dump->is_cut = true;
    else
        dump->room -= bytes;
}

/* Mappings may change here: another process can share them. False: the dump is over. */
static bool step(struct dump *dump)
{
    if (++dump->steps % CORE_STEPS_A_TURN == 0)
        (void)pause_for_others();
    dump->is_cut |= threads_rest; /* a live update does not wait for it */
    return !dump->is_cut && !dump->process->ends_at_once;
}

/* --- Notes ------------------------------------------------------------------------------------ */

/* Its content is written already. */
static void close_note(struct dump *dump, uint32_t type, size_t bytes)
{
    struct {
        Elf64_Nhdr header;
        char name[8];
    } head = {.header = {.n_descsz = (uint32_t)bytes, .n_type = type}};
    strcpy(head.name, type == NT_X86_XSTATE ? "LINUX" : "CORE");
    head.header.n_namesz = (uint32_t)strlen(head.name) + 1;
    write_at(dump, dump->end, &head, sizeof head);
    dump->end += NOTE_HEAD_BYTES + (bytes + 3) / 4 * 4;
}

/* Nothing is added if `bytes` is an error. */
static void add_note(struct dump *dump, uint32_t type, const void *data, int64_t bytes)
{
    if (bytes <= 0)
        return;
    write_at(dump, dump->end + NOTE_HEAD_BYTES, data, (size_t)bytes);
    close_note(dump, type, (size_t)bytes);
}

static void add_thread(struct dump *dump, const struct task *task, int signal)
{
    const struct process *process = dump->process;
    const uint64_t cpu_us = task_cpu_ns(task) / 1000;
    uint64_t words[REGSET_WORDS_MAX];
    struct prstatus status = {.signal = signal,
                              .current_signal = signal,
                              .pending = task->pending.bits,
                              .blocked = task->blocked,
                              .ids = {pid_of(task->id), pid_of(process->parent),
                                      pid_of(process->pgid), pid_of(process->sid)},
                              .times = {cpu_us / 1000000, cpu_us % 1000000},
                              .has_fpu = 1};
    (void)regset_get(task, NT_PRSTATUS, status.registers);
    add_note(dump, NT_PRSTATUS, &status, sizeof status);
    add_note(dump, NT_PRFPREG, words, regset_get(task, NT_PRFPREG, words));
    add_note(dump, NT_X86_XSTATE, words, regset_get(task, NT_X86_XSTATE, words));
}

static int64_t read_range(const struct process *process, const uint64_t range[2], void *to,
                          size_t bytes_max)
{
    const size_t bytes = range[1] - range[0];
    return process_copy(process, range[0], to, bytes < bytes_max ? bytes : bytes_max, false);
}

static void add_process(struct dump *dump)
{
    const struct process *process = dump->process;
    uint64_t auxv[128];
    struct prpsinfo info = {.state = {0, 'R'},
                            .user = process->cred.uids[REAL],
                            .group = process->cred.gids[REAL],
                            .ids = {pid_of(process->id), pid_of(process->parent),
                                    pid_of(process->pgid), pid_of(process->sid)}};
    memcpy(info.name, process->first->name, sizeof info.name);
    int64_t bytes =
        read_range(process, process->arguments, info.arguments, sizeof info.arguments - 1);
    for (int64_t i = 0; i < bytes; i++) {
        if (info.arguments[i] == 0)
            info.arguments[i] = ' ';
    }
    add_note(dump, NT_PRPSINFO, &info, sizeof info);
    add_note(dump, NT_AUXV, auxv, read_range(process, process->auxv, auxv, sizeof auxv));
}

static bool has_named_file(const struct region *region)
{
    return region->inode != NULL && region->inode->aliases != NULL;
}

/* NT_FILE: a count and the page size, three words for each mapping, then their paths. */
static void add_files(struct dump *dump, uint64_t count)
{
    const uint64_t head[2] = {count, PAGE_BYTES}, first = dump->end + NOTE_HEAD_BYTES;
    uint64_t entry_at = first + sizeof head, path_at = entry_at + count * 3 * sizeof count;
    char path[PATH_BYTES_MAX];
    write_at(dump, first, head, sizeof head);
    for (uint64_t at = 0; count > 0 && step(dump);) {
        const struct region *region = space_region(dump->process->space, at);
        if (region == NULL)
            break;
        at = region->end;
        if (!has_named_file(region))
            continue;
        const uint64_t entry[3] = {region->first, region->end, region->offset / PAGE_BYTES};
        const size_t bytes = inode_path(region->inode, path, sizeof path);
        write_at(dump, entry_at, entry, sizeof entry);
        write_at(dump, path_at, path, bytes);
        entry_at += sizeof entry;
        path_at += bytes + 1;
        count--;
    }
    close_note(dump, NT_FILE, path_at + count - first);
}

/* A debugger takes the first thread for the one that got the signal. */
static void add_notes(struct dump *dump, const struct signal_info *info, uint64_t files)
{
    task_save_bases(task_current());
    add_thread(dump, task_current(), info->number);
    add_note(dump, NT_SIGINFO, info, sizeof *info);
    add_process(dump);
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        if (task->process != dump->process || task == task_current())
            continue;
        add_thread(dump, task, info->number);
        (void)step(dump);
    }
    add_files(dump, files);
}

/* --- Memory ----------------------------------------------------------------------------------- */

static bool begins_with_elf_header(const struct region *region)
{
    char magic[SELFMAG];
    return region->offset == 0 && inode_read(region->inode, 0, magic, SELFMAG) == SELFMAG &&
           memcmp(magic, ELFMAG, SELFMAG) == 0;
}

/* Whether a private mapping has a page that is not its file's. */
static bool was_written(struct dump *dump, uint64_t at, uint64_t end)
{
    const struct space *space = dump->process->space;
    for (uint64_t frame; step(dump) && (frame = space_next_frame(space, &at, end)) != 0;
         at += PAGE_BYTES) {
        const struct region *region = space_region(space, at);
        if (region->inode == NULL ||
            frame != inode_page(region->inode, (region->offset + at - region->first) / PAGE_BYTES,
                                false))
            return true;
    }
    return false;
}

/* How much of it the file is to contain. `region` is no longer valid afterwards. */
static uint64_t wanted_bytes(struct dump *dump, const struct region *region)
{
    const unsigned filter = dump->process->coredump_filter ^ CORE_FILTER_DEFAULT;
    const uint64_t whole = region->end - region->first;
    const bool is_named = has_named_file(region);
    if ((region->flags & REGION_NO_DUMP) != 0)
        return 0;
    if (region->shared)
        return (filter & (is_named ? CORE_FILE_SHARED : CORE_ANONYMOUS_SHARED)) != 0 ? whole : 0;
    if (region->inode != NULL && (filter & CORE_FILE_PRIVATE) != 0)
        return whole;
    const bool has_header =
        region->inode != NULL && (filter & CORE_ELF_HEADERS) != 0 && begins_with_elf_header(region);
    if ((filter & CORE_ANONYMOUS_PRIVATE) != 0 && was_written(dump, region->first, region->end))
        return whole;
    return has_header ? PAGE_BYTES : 0;
}

/* The frame of the page at *at, or 0 for a hole. It may move *at over holes, up to `end`. */
static uint64_t find_frame(const struct space *space, uint64_t *at, uint64_t end)
{
    const struct region *region = space_region(space, *at);
    uint64_t frame = 0, page = *at;
    if (region != NULL && region->first <= page && region->inode != NULL) {
        const uint64_t offset = region->offset + page - region->first;
        if (offset < region->inode->size) {
            frame = space_next_frame(space, &page, page + PAGE_BYTES);
            return frame != 0 ? frame : inode_page(region->inode, offset / PAGE_BYTES, false);
        }
    }
    frame = space_next_frame(space, at, end);
    *at = frame == 0 ? end : *at;
    return frame;
}

static void add_segment(struct dump *dump, const struct region *region, uint64_t header_at)
{
    Elf64_Phdr header = {.p_type = PT_LOAD,
                         .p_flags = ((region->prot & PROT_READ) != 0 ? PF_R : 0) |
                                    ((region->prot & PROT_WRITE) != 0 ? PF_W : 0) |
                                    ((region->prot & PROT_EXEC) != 0 ? PF_X : 0),
                         .p_offset = dump->end,
                         .p_vaddr = region->first,
                         .p_memsz = region->end - region->first,
                         .p_align = PAGE_BYTES};
    header.p_filesz = wanted_bytes(dump, region);
    write_at(dump, header_at, &header, sizeof header);
    const uint64_t end = header.p_vaddr + header.p_filesz;
    for (uint64_t at = header.p_vaddr; at < end && step(dump); at += PAGE_BYTES) {
        const uint64_t frame = find_frame(dump->process->space, &at, end);
        if (frame != 0)
            write_at(dump, dump->end + at - header.p_vaddr, (const void *)frame, PAGE_BYTES);
    }
    dump->end += header.p_filesz;
}

bool elf_core_write(struct inode *file, const struct signal_info *info)
{
    const struct process *process = process_current();
    struct dump dump = {process, file, .room = process_limit(process, RLIMIT_CORE)};
    Elf64_Ehdr header = {
        .e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
        .e_type = ET_CORE,
        .e_machine = EM_X86_64,
        .e_version = EV_CURRENT,
        .e_phoff = sizeof header,
        .e_ehsize = sizeof header,
        .e_phentsize = sizeof(Elf64_Phdr),
        .e_phnum = 1};
    uint64_t files = 0;
    const struct region *region = space_region(process->space, 0);
    for (; region != NULL && header.e_phnum < CORE_SEGMENTS_MAX; region = region->next) {
        header.e_phnum++;
        files += files < CORE_FILES_MAX && has_named_file(region);
    }
    write_at(&dump, 0, &header, sizeof header);

    dump.end = sizeof header + header.e_phnum * sizeof(Elf64_Phdr);
    Elf64_Phdr notes = {.p_type = PT_NOTE, .p_offset = dump.end, .p_align = 4};
    add_notes(&dump, info, files);
    notes.p_filesz = dump.end - notes.p_offset;
    write_at(&dump, sizeof header, &notes, sizeof notes);

    dump.end = PAGE_UP(dump.end);
    for (uint64_t i = 1, at = 0; i < header.e_phnum && step(&dump); i++) {
        region = space_region(process->space, at);
        if (region == NULL)
            break;
        at = region->end;
        add_segment(&dump, region, sizeof header + i * sizeof notes);
    }
    if (step(&dump) && dump.end <= process_limit(process, RLIMIT_FSIZE))
        (void)inode_resize(file, dump.end);
    return !process->ends_at_once;
}
