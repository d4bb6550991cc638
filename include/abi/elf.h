/* The subset of ELF64 that a world's executable uses (ELF-64 Object File Format, version 1.5). Read
 * by the kernel at first boot, and by the world in a live update. */
#ifndef EIDOLON_ELF_H
#define EIDOLON_ELF_H

#include <stdint.h>

struct elf_header {
    uint8_t identification[16];
    uint16_t type, machine;
    uint32_t version;
    uint64_t entry, program_offset, section_offset;
    uint32_t flags;
    uint16_t header_bytes, program_bytes, program_count, section_bytes, section_count, names;
};

struct elf_program {
    uint32_t type, flags;
    uint64_t offset, address, physical, file_bytes, memory_bytes, alignment;
};

enum { ELF_LOAD = 1 }; /* PT_LOAD */

#endif
