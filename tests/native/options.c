#include "tests/native/options.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/state/accel.h"
#include "tests/native/host.h"

enum { FIELDS_MAX = 2 };

/* The values of one command line, as texts. */
struct texts {
    struct options *options;
    char memory[OPTIONS_TEXT_BYTES], mtu[OPTIONS_TEXT_BYTES], mac[OPTIONS_TEXT_BYTES];
    char unused[OPTIONS_TEXT_BYTES];
};

/* Does all of `text` match? Each `*` of `pattern` takes the text up to a comma into a field. */
static bool match(const char *pattern, const char *text, char *const fields[FIELDS_MAX])
{
    char found[FIELDS_MAX][OPTIONS_TEXT_BYTES] = {""};
    unsigned count = 0;
    for (; *pattern != 0; pattern++) {
        if (*pattern == '*') {
            const size_t bytes = strcspn(text, ",");
            if (bytes >= OPTIONS_TEXT_BYTES) {
                return false;
            }
            memcpy(found[count++], text, bytes);
            text += bytes;
        } else if (*pattern != *text++) {
            return false;
        }
    }
    for (unsigned at = 0; at < count && *text == 0; at++) {
        memcpy(fields[at], found[at], OPTIONS_TEXT_BYTES);
    }
    return *text == 0;
}

static bool take_option(const char *name, const char *value, struct texts *texts)
{
    struct options *to = texts->options;
    const struct {
        const char *name, *pattern;
        char *fields[FIELDS_MAX];
    } known[] = {
        {"-smp", "1,maxcpus=2", {NULL}},
        {"-M", "q35", {NULL}},
        {"-cpu", ACCEL_PROCESSOR, {NULL}},
        {"-accel", "*", {texts->unused}},
        {"-display", "none", {NULL}},
        {"-name", "*", {texts->unused}},
        {"-m", "*", {texts->memory}},
        {"-kernel", "*", {to->kernel}},
        {"-initrd", "*", {to->boot_configuration}},
        {"-append", "*", {to->command_line}},
        {"-chardev", "file,id=log,path=*,append=on", {to->log}},
        {"-chardev", "socket,id=management,path=*,server=on,wait=off", {to->management_socket}},
        {"-serial", "chardev:*", {texts->unused}},
        {"-drive",
         "if=none,id=disk,file=nbd:unix:*,format=raw,cache=writeback,werror=report,rerror=report",
         {to->nbd_socket}},
        {"-drive",
         "if=none,id=disk,file=*,format=raw,cache=writeback,werror=report,rerror=report,"
         "discard=unmap",
         {to->disk}},
        {"-device", "virtio-blk-pci,drive=disk,disable-legacy=on", {NULL}},
        {"-netdev", "stream,id=network,server=on,addr.type=unix,addr.path=*", {to->nic_socket}},
        {"-netdev", "tap,id=network,ifname=*,script=no,downscript=no", {to->tap}},
        {"-device",
         "virtio-net-pci,netdev=network,disable-legacy=on,romfile=,host_mtu=*,mac=*",
         {texts->mtu, texts->mac}},
    };
    for (size_t at = 0; at < sizeof known / sizeof known[0]; at++) {
        if (strcmp(name, known[at].name) == 0 &&
            match(known[at].pattern, value, known[at].fields)) {
            return true;
        }
    }
    return false;
}

/* The number at the start of `text`, in lower-case digits; 0 if there is none. */
static uint64_t parse_number(const char *text, unsigned base)
{
    static const char digits[] = "0123456789abcdef";
    uint64_t number = 0;
    for (const char *digit; (digit = memchr(digits, *text, base)) != NULL; text++) {
        number = number * base + (uint64_t)(digit - digits);
    }
    return number;
}

void options_parse(char **words, struct options *options)
{
    struct texts texts = {.options = options};
    for (; *words != NULL; words++) {
        const char *name = *words;
        if (strcmp(name, "-no-reboot") == 0) {
            options->no_reboot = true;
        } else if (strcmp(name, "-no-user-config") != 0 && strcmp(name, "-nodefaults") != 0) {
            const char *value = words[1] != NULL ? *++words : "";
            if (strcmp(name, "-serial") == 0 && strcmp(value, "stdio") == 0) {
                options->logs_to_stdout = true;
            } else if (!take_option(name, value, &texts)) {
                host_fail("only QEMU has %s %s; mark the test with @on_qemu", name, value);
            }
        }
    }
    options->memory_mib = parse_number(texts.memory, 10);
    options->mtu = parse_number(texts.mtu, 10);
    for (unsigned at = 0; at < sizeof options->mac; at++) {
        options->mac[at] = (uint8_t)parse_number(texts.mac + 3 * at, 16);
    }
    if (options->kernel[0] == 0 || options->memory_mib == 0) {
        host_fail("-kernel and -m are needed; `eidolon` gives them (tests/native/README.md)");
    }
}
