/* Rewrites 16 MiB of memory for ever, without a system call. */
#include <stddef.h>
#include <stdint.h>

static volatile uint64_t words[2 << 20];

int main(void)
{
    for (uint64_t value = 1;;) {
        for (size_t i = 0; i < sizeof words / sizeof *words; i++)
            words[i] = value += 0x9e3779b97f4a7c15u;
    }
}
