#include "replicate/roster/lineage.h"

/* What is signed. */
struct statement {
    char purpose[32];
    uint8_t cluster_id[16], ended[16];
};

static struct statement statement_of(const struct roster_head *head)
{
    struct statement statement = {.purpose = "eidolon lineage has ended"};
    memcpy(statement.cluster_id, head->cluster_id, sizeof statement.cluster_id);
    memcpy(statement.ended, head->lineage, sizeof statement.ended);
    return statement;
}

void lineage_end(struct lineage_record *record, const struct roster_head *head,
                 const struct identity *admin)
{
    const struct statement statement = statement_of(head);
    struct lineage_notice *notice = record->notices;
    memmove(notice + 1, notice, sizeof record->notices - sizeof *notice);
    memcpy(notice->ended, head->lineage, sizeof notice->ended);
    memcpy(notice->signer, admin->public_key, sizeof notice->signer);
    identity_sign(admin, &statement, sizeof statement, notice->signature);
}

const struct lineage_notice *lineage_find(const struct lineage_record *record,
                                          const struct roster_head *head)
{
    for (unsigned at = 0; at < LINEAGE_NOTICES_MAX; at++) {
        if (memcmp(record->notices[at].ended, head->lineage, sizeof head->lineage) == 0) {
            return &record->notices[at];
        }
    }
    return NULL;
}

bool lineage_is_signed(const struct lineage_notice *notice, const struct roster_head *head)
{
    const struct statement statement = statement_of(head);
    return roster_find_admin(head, notice->signer) != NULL &&
           identity_verify(notice->signer, &statement, sizeof statement, notice->signature) ==
               STATUS_OK;
}

void lineage_tag(struct lineage_record *record, const struct seal_keys *keys)
{
    record->magic = LINEAGE_MAGIC;
    seal_members(keys, record, offsetof(struct lineage_record, tag), record->tag);
}

bool lineage_is_tagged(const struct lineage_record *record, const struct seal_keys *keys)
{
    return record->magic == LINEAGE_MAGIC &&
           seal_check_members(keys, record, offsetof(struct lineage_record, tag), record->tag) ==
               STATUS_OK;
}

bool lineage_read(const struct machine *machine, const struct seal_keys *keys, uint64_t offset,
                  uint8_t block[DISK_BLOCK_BYTES], struct lineage_record *out)
{
    const uint64_t within = offset % DISK_BLOCK_BYTES;
    struct lineage_record record;
    if (machine->disk_bytes < DISK_LOG_OFFSET ||
        machine->block_read(machine->context, offset - within, block, DISK_BLOCK_BYTES) !=
            STATUS_OK) {
        return false;
    }
    memcpy(&record, block + within, sizeof record);
    if (!lineage_is_tagged(&record, keys)) {
        return false;
    }
    *out = record;
    return true;
}
