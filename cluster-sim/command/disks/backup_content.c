#include "cluster-sim/command/disks/backup_content.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/limits.h"
#include "include/abi/abi.h"
#include "include/abi/cores.h"

static bool is_text(const char *text, size_t bytes)
{
    return memchr(text, 0, bytes) != NULL;
}

static uint32_t pages_max(const struct backup_facts *facts)
{
    return facts->world_memory_mib * ((1u << 20) / ABI_PAGE_BYTES);
}

static enum status check_facts(const struct backup_facts *facts)
{
    if (facts->version > BACKUP_VERSION) {
        return STATUS_UNKNOWN_VERSION;
    }
    bool good =
        facts->version == BACKUP_VERSION && facts->bytes == sizeof *facts &&
        is_text(facts->name, sizeof facts->name) &&
        is_text(facts->release, sizeof facts->release) && facts->world_memory_mib >= 1 &&
        facts->world_memory_mib <= COMMAND_SIZE_MIB_MAX && facts->page_count >= 1 &&
        facts->timers_fixed <= 1 && facts->time_server_port <= UINT16_MAX &&
        facts->world_program <= UINT8_MAX && facts->protection_keys <= 1 &&
        facts->python_first <= 1 && facts->cpu_level <= 1 &&
        facts->program_mib <= facts->world_memory_mib && facts->extra_cores < ABI_CORES_MAX &&
        facts->is_offline <= 1 &&
        retention_is_valid(retention_or(facts->retention, RETENTION_DEFAULT)) &&
        facts->owner_bytes <= BACKUP_KEY_BYTES_MAX && facts->public_bytes <= BACKUP_KEY_BYTES_MAX &&
        (facts->directory_bytes == 0 || (facts->directory_bytes > sizeof(struct backup_directory) &&
                                         facts->directory_bytes < facts->owner_bytes)) &&
        (facts->ssh.magic == 0 || facts->ssh.checksum == boot_ssh_checksum(&facts->ssh));
    return good ? STATUS_OK : STATUS_CORRUPT;
}

static enum status read_pages(struct backup_content *content, backup_read_fn *read, void *context)
{
    enum { BATCH = 256 };
    struct backup_page pages[BATCH];
    for (uint32_t left = content->facts.page_count; left > 0;) {
        const uint32_t count = left < BATCH ? left : BATCH;
        enum status status = read(context, pages, count * sizeof *pages);
        if (status != STATUS_OK) {
            return status;
        }
        for (uint32_t at = 0; at < count; at++) {
            const uint32_t page = pages[at].page;
            if (page < content->end_page || page >= pages_max(&content->facts) ||
                pages[at].hash == 0) {
                return STATUS_CORRUPT;
            }
            content->pages[page / 64] |= 1ull << page % 64;
            content->end_page = page + 1;
        }
        left -= count;
    }
    return STATUS_OK;
}

/* What stands behind the owner's key. */
static enum status take_directory(struct backup_content *content)
{
    size_t bytes = content->facts.directory_bytes;
    const char *at = content->owner + content->facts.owner_bytes - bytes;
    if (bytes == 0) {
        return STATUS_OK;
    }
    if (at[-1] != 0) {
        return STATUS_CORRUPT;
    }
    memcpy(&content->directory, at, sizeof content->directory);
    content->lines = at + sizeof content->directory;
    if (bytes == sizeof content->directory + strlen(content->lines) + 1 + sizeof content->roster) {
        memcpy(&content->roster, at + bytes - sizeof content->roster, sizeof content->roster);
    }
    return STATUS_OK;
}

enum status backup_content_take_size(struct backup_facts *facts, const struct world_record *record)
{
    const uint64_t mib = record->memory_bytes >> 20;
    if (mib > facts->world_memory_mib && mib <= COMMAND_SIZE_MIB_MAX) {
        facts->world_memory_mib = (uint32_t)mib;
    }
    const enum status status = world_record_check(record, (uint64_t)facts->world_memory_mib << 20);
    return status == STATUS_INVALID || facts->page_count > pages_max(facts) ? STATUS_CORRUPT
                                                                            : status;
}

/* In the order of the file; each part is checked before another one is read by it. */
static enum status read_head(struct backup_content *content, backup_read_fn *read, void *context)
{
    struct backup_facts *facts = &content->facts;
    *content = (struct backup_content){.pages = NULL};
    enum status status = read(context, facts, sizeof *facts);
    if (status == STATUS_OK) {
        status = check_facts(facts);
    }
    if (status == STATUS_OK) {
        status = read(context, &content->record, sizeof content->record);
    }
    if (status == STATUS_OK) {
        content->stated_mib = facts->world_memory_mib;
        status = backup_content_take_size(facts, &content->record);
    }
    if (status == STATUS_OK) {
        status = read(context, content->owner, facts->owner_bytes);
    }
    if (status == STATUS_OK) {
        status = take_directory(content);
    }
    return status == STATUS_OK ? read(context, content->public, facts->public_bytes) : status;
}

struct memory_reader {
    const uint8_t *next;
    size_t left;
};

static enum status read_memory(void *context, void *data, size_t bytes)
{
    struct memory_reader *reader = context;
    if (bytes > reader->left) {
        return STATUS_CORRUPT;
    }
    memcpy(data, reader->next, bytes);
    reader->next += bytes;
    reader->left -= bytes;
    return STATUS_OK;
}

enum status backup_content_parse_head(struct backup_content *content, const uint8_t *head,
                                      size_t bytes)
{
    return read_head(content, read_memory, &(struct memory_reader){head, bytes});
}

enum status backup_content_read(struct backup_content *content, backup_read_fn *read, void *context)
{
    const enum status status = read_head(content, read, context);
    if (status != STATUS_OK) {
        return status;
    }
    content->pages = calloc(pages_max(&content->facts) / 64, sizeof *content->pages);
    return content->pages == NULL ? STATUS_NO_MEMORY : read_pages(content, read, context);
}

bool backup_content_next_page(struct backup_content *content, uint32_t *page)
{
    for (uint32_t at = content->next_page; at < content->end_page; at = (at | 63) + 1) {
        const uint64_t bits = content->pages[at / 64] >> at % 64;
        if (bits != 0) {
            *page = at + (uint32_t)__builtin_ctzll(bits);
            content->next_page = *page + 1;
            return true;
        }
    }
    return false;
}

void backup_content_free(struct backup_content *content)
{
    free(content->pages);
    explicit_bzero(content, sizeof *content);
}
