#include "objects/linux/process/lending.h"

void lending_recall_space(uint64_t root)
{
    (void)root;
}

void lending_recall_all(void)
{
}
