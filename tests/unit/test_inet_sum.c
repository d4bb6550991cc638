/* include/inet_sum.h against the definition in RFC 1071. */
#include <string.h>

#include "include/inet_sum.h"
#include "tests/unit/support/test.h"

static uint8_t data[UINT16_MAX];

static void assert_sum(const uint8_t *at, int bytes)
{
    uint32_t sum = 0;
    for (int i = 0; i < bytes; i += 2) {
        sum += at[i] * 256u + (i + 1 < bytes ? at[i + 1] : 0u);
        sum -= sum > UINT16_MAX ? UINT16_MAX : 0;
    }
    assert_int_equal(__builtin_bswap16(inet_sum(at, bytes)), sum);
}

TEST(test_inet_sum_of_any_length_and_alignment_is_right)
{
    for (uint32_t i = 0; i < sizeof data; i++) {
        data[i] = (uint8_t)(i * 2654435761u >> 24);
    }
    for (int bytes = 0; bytes < 200; bytes++) {
        for (int offset = 0; offset < 8; offset++) {
            assert_sum(data + offset, bytes);
        }
    }
}

TEST(test_inet_sum_of_the_largest_packet_keeps_all_carries)
{
    memset(data, 0xff, sizeof data);
    assert_sum(data, sizeof data);
    assert_sum(data, sizeof data - 1);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
