/* Prints the free memory in MiB. */
#include <stdio.h>
#include <sys/sysinfo.h>

int main(void)
{
    struct sysinfo facts;
    return sysinfo(&facts) != 0 || printf("%lu\n", facts.freeram * facts.mem_unit >> 20) < 0;
}
