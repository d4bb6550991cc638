__attribute__((weak)) _Bool lending_core_step(unsigned core);
_Bool lending_core_step(unsigned core)
{
    (void)core;
    return 0;
}
__attribute__((weak)) _Bool jobs_core_step(unsigned core);
_Bool jobs_core_step(unsigned core)
{
    (void)core;
    return 0;
}
