#include "drivers/madt.h"

enum {
    ENTRIES_START = 44,
    ENTRY_LENGTH = 1,
    ENTRY_HEADER_BYTES = 2,

    TYPE_XAPIC = 0,
    XAPIC_ID = 3,
    XAPIC_FLAGS = 4,
    XAPIC_BROADCAST = 0xff,

    TYPE_X2APIC = 9,
    X2APIC_ID = 4,
    X2APIC_FLAGS = 8,

    FLAG_ENABLED = 1 << 0,
};

/* False: the entry is no usable processor. */
static bool read_id(const struct acpi_table *entry, bool is_x2apic, uint32_t *id)
{
    switch (acpi_get(entry, 0, 1)) {
    case TYPE_XAPIC:
        *id = (uint32_t)acpi_get(entry, XAPIC_ID, 1);
        return (acpi_get(entry, XAPIC_FLAGS, 4) & FLAG_ENABLED) != 0 && *id != XAPIC_BROADCAST;
    case TYPE_X2APIC:
        *id = (uint32_t)acpi_get(entry, X2APIC_ID, 4);
        return (acpi_get(entry, X2APIC_FLAGS, 4) & FLAG_ENABLED) != 0 &&
               *id < (is_x2apic ? UINT32_MAX : XAPIC_BROADCAST);
    default:
        return false;
    }
}

static bool is_listed(const struct madt_cores *cores, uint32_t id, unsigned ignored_bits)
{
    for (unsigned i = 0; i < cores->count; i++) {
        if ((cores->ids[i] ^ id) >> ignored_bits == 0) {
            return true;
        }
    }
    return false;
}

static void add_unlisted(const struct acpi_table *madt, unsigned ignored_bits, bool is_x2apic,
                         struct madt_cores *cores)
{
    for (uint32_t at = ENTRIES_START; at < madt->bytes && cores->count < MADT_CORES_MAX;) {
        const struct acpi_table entry = {madt->at + at,
                                         (uint32_t)acpi_get(madt, at + ENTRY_LENGTH, 1)};
        if (entry.bytes < ENTRY_HEADER_BYTES || entry.bytes > madt->bytes - at) {
            return;
        }
        uint32_t id;
        if (read_id(&entry, is_x2apic, &id) && !is_listed(cores, id, ignored_bits)) {
            cores->ids[cores->count++] = id;
        }
        at += entry.bytes;
    }
}

void madt_list_cores(const struct acpi_table *madt, uint32_t own_id, unsigned thread_bits,
                     bool is_x2apic, struct madt_cores *cores)
{
    cores->ids[0] = own_id;
    cores->count = 1;
    add_unlisted(madt, thread_bits, is_x2apic, cores);
    add_unlisted(madt, 0, is_x2apic, cores);
}
