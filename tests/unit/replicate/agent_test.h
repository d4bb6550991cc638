/* What the tests of the built-in agent's core share. */
#ifndef EIDOLON_TESTS_AGENT_TEST_H
#define EIDOLON_TESTS_AGENT_TEST_H

#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "include/agent/settings.h"
#include "tests/unit/support/fake_agent.h"

#define AGENT_TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

static struct fake_agent fake;

static inline int set_up(void **state)
{
    (void)state;
    fake_agent_init(&fake, false, 1 << 30);
    fake_agent_boot(&fake);
    return 0;
}

static inline int tear_down(void **state)
{
    (void)state;
    fake_agent_free(&fake);
    return 0;
}

static inline void replace_machine(void)
{
    tear_down(NULL);
    set_up(NULL);
}

static inline void power_cycle(uint64_t seed)
{
    fake_agent_cut_power(&fake, seed);
    fake_agent_boot(&fake);
}

static inline uint8_t *state_region(void)
{
    return fake.disk + fake.platform.layout.state.offset;
}

static inline void expect(const char *line, const char *part)
{
    const char *reply = fake_agent_ask(&fake, line);
    if (reply == NULL || strstr(reply, part) == NULL) {
        fail_msg("%s: expected \"%s\", got \"%s\"", line, part, reply != NULL ? reply : "nothing");
    }
}

/* Decode the last reply's line `data BASE64`, and return the number of bytes. */
static inline size_t decode_reply(void *buffer, size_t capacity)
{
    const char *data = strstr(fake.reply, "\ndata ");
    size_t bytes = 0;
    if (data != NULL) {
        assert_int_equal(sodium_base642bin(buffer, capacity, data + 6, strcspn(data + 6, "\n"),
                                           NULL, &bytes, NULL, sodium_base64_VARIANT_ORIGINAL),
                         0);
    }
    return bytes;
}

static inline struct agent_change read_settings(void)
{
    struct agent_settings now;
    expect("agent settings all", "data ");
    assert_int_equal(sodium_base642bin((uint8_t *)&now, sizeof now, fake.reply + 5,
                                       strcspn(fake.reply + 5, "\n"), NULL, NULL, NULL,
                                       sodium_base64_VARIANT_ORIGINAL),
                     0);
    return (struct agent_change){now, now};
}

static inline const char *configure_line(const struct agent_change *change)
{
    static char line[1024] = "agent configure ";
    sodium_bin2base64(line + 16, sizeof line - 16, (const uint8_t *)change, sizeof *change,
                      sodium_base64_VARIANT_ORIGINAL);
    return line;
}

static inline void configure(const struct agent_change *change, const char *part)
{
    expect(configure_line(change), part);
}

static inline struct boot_owner_module booted_module(void)
{
    struct boot_owner_module module;
    size_t bytes;
    memcpy(&module, builtin_agent_module(fake.agent, &bytes), sizeof module);
    assert_int_equal(boot_network_find(&module, bytes, &module.network), STATUS_OK);
    assert_int_equal(boot_owner_find(&module, bytes, &module.owner), STATUS_OK);
    return module;
}

#endif
