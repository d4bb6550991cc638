#include "objects/linux/lib/bpf.h"

#include <linux/seccomp.h>
#include <string.h>

/* --- The checker ------------------------------------------------------------------------------ */

static bool is_valid_load(const struct sock_filter *load, enum bpf_use use)
{
    const uint32_t ancillary = load->k - (uint32_t)SKF_AD_OFF;
    switch (load->code) {
    case BPF_LD: /* with BPF_IMM, which is 0 */
    case BPF_LDX:
    case BPF_LD | BPF_LEN:
    case BPF_LDX | BPF_LEN:
        return true;
    case BPF_LD | BPF_MEM:
    case BPF_LDX | BPF_MEM:
        return load->k < BPF_MEMWORDS;
    case BPF_LD | BPF_ABS:
    case BPF_LD | BPF_ABS | BPF_H:
    case BPF_LD | BPF_ABS | BPF_B:
        if (use == BPF_FOR_SECCOMP)
            return BPF_SIZE(load->code) == BPF_W && load->k < sizeof(struct seccomp_data) &&
                   load->k % 4 == 0;
        return load->k < (uint32_t)SKF_AD_OFF || (ancillary < SKF_AD_MAX && ancillary % 4 == 0);
    case BPF_LD | BPF_IND:
    case BPF_LD | BPF_IND | BPF_H:
    case BPF_LD | BPF_IND | BPF_B:
    case BPF_LDX | BPF_MSH | BPF_B:
        return use == BPF_FOR_SOCKET;
    default:
        return false;
    }
}

static bool is_valid_arithmetic(const struct sock_filter *instruction, enum bpf_use use)
{
    const bool by_x = BPF_SRC(instruction->code) == BPF_X;
    switch (BPF_OP(instruction->code)) {
    case BPF_MOD:
        return use == BPF_FOR_SOCKET && (by_x || instruction->k != 0);
    case BPF_DIV:
        return by_x || instruction->k != 0;
    case BPF_LSH:
    case BPF_RSH:
        return by_x || instruction->k < 32;
    case BPF_NEG:
        return !by_x;
    default:
        return BPF_OP(instruction->code) <= BPF_XOR;
    }
}

/* `left` instructions follow it. */
static bool is_valid(const struct sock_filter *instruction, size_t left, enum bpf_use use)
{
    const unsigned code = instruction->code;
    if (code > UINT8_MAX)
        return false;
    switch (BPF_CLASS(code)) {
    case BPF_LD:
    case BPF_LDX:
        return is_valid_load(instruction, use);
    case BPF_ST:
    case BPF_STX:
        return code == BPF_CLASS(code) && instruction->k < BPF_MEMWORDS;
    case BPF_ALU:
        return is_valid_arithmetic(instruction, use);
    case BPF_JMP:
        if (BPF_OP(code) == BPF_JA)
            return BPF_SRC(code) == BPF_K && instruction->k < left;
        return BPF_OP(code) <= BPF_JSET && instruction->jt < left && instruction->jf < left;
    case BPF_RET:
        return code == (BPF_RET | BPF_K) || code == (BPF_RET | BPF_A);
    default:
        return code == (BPF_MISC | BPF_TAX) || code == (BPF_MISC | BPF_TXA);
    }
}

static bool reads_memory(const struct sock_filter *instruction)
{
    return BPF_CLASS(instruction->code) <= BPF_LDX && BPF_MODE(instruction->code) == BPF_MEM;
}

/* Whether each path writes this word of the scratch memory before it reads it. */
static bool is_written_first(const struct sock_filter *program, size_t count, uint32_t word)
{
    uint8_t reached[BPF_MAXINSNS / 8 + 1] = {1}; /* a bit for each instruction, without a write */
    for (size_t i = 0; i < count; i++) {
        const struct sock_filter *now = &program[i];
        const unsigned class = BPF_CLASS(now->code);
        size_t next[2] = {i + 1, i + 1};
        if ((reached[i / 8] >> i % 8 & 1) == 0 ||
            ((class == BPF_ST || class == BPF_STX) && now->k == word))
            continue;
        if (reads_memory(now) && now->k == word)
            return false;
        if (class == BPF_JMP) {
            next[0] += BPF_OP(now->code) == BPF_JA ? now->k : now->jt;
            next[1] += BPF_OP(now->code) == BPF_JA ? now->k : now->jf;
        }
        for (unsigned j = 0; j < 2; j++)
            reached[next[j] / 8] |= (uint8_t)(1u << next[j] % 8);
    }
    return true;
}

bool bpf_check(const struct sock_filter *program, size_t count, enum bpf_use use)
{
    if (count == 0 || count > BPF_MAXINSNS || BPF_CLASS(program[count - 1].code) != BPF_RET)
        return false;
    uint32_t words_read = 0;
    for (size_t i = 0; i < count; i++) {
        if (!is_valid(&program[i], count - i - 1, use))
            return false;
        if (reads_memory(&program[i]))
            words_read |= 1u << program[i].k;
    }
    for (uint32_t word = 0; word < BPF_MEMWORDS; word++) {
        if ((words_read >> word & 1) != 0 && !is_written_first(program, count, word))
            return false;
    }
    return true;
}

/* --- The interpreter -------------------------------------------------------------------------- */

struct bpf_machine {
    uint32_t a, x, memory[BPF_MEMWORDS];
};

static bool load_packet(const struct bpf_input *input, uint32_t offset, unsigned code,
                        uint32_t *value)
{
    const unsigned bytes = BPF_SIZE(code) == BPF_W ? 4 : BPF_SIZE(code) == BPF_H ? 2 : 1;
    if ((uint64_t)offset + bytes > input->bytes)
        return input->load_other != NULL && input->load_other(input, (int32_t)offset, bytes, value);
    *value = 0;
    for (unsigned i = 0; i < bytes; i++)
        *value = *value << 8 | ((const uint8_t *)input->data)[offset + i];
    return true;
}

static bool load(struct bpf_machine *machine, const struct sock_filter *now, enum bpf_use use,
                 const struct bpf_input *input)
{
    const unsigned mode = BPF_MODE(now->code);
    uint32_t value = now->k;
    if (mode == BPF_ABS && use == BPF_FOR_SECCOMP)
        *input->words_read |= 1u << now->k / 4;
    if (mode == BPF_ABS && use == BPF_FOR_SECCOMP)
        memcpy(&value, (const uint8_t *)input->data + now->k, sizeof value);
    else if (mode == BPF_ABS && now->k == (uint32_t)(SKF_AD_OFF + SKF_AD_ALU_XOR_X))
        value = machine->a ^ machine->x;
    else if (mode == BPF_LEN)
        value = input->bytes;
    else if (mode == BPF_MEM)
        value = machine->memory[now->k];
    else if (mode != BPF_IMM &&
             !load_packet(input, now->k + (mode == BPF_IND ? machine->x : 0), now->code, &value))
        return false;
    if (BPF_CLASS(now->code) == BPF_LD)
        machine->a = value;
    else
        machine->x = mode == BPF_MSH ? (value & 15) * 4 : value;
    return true;
}

static uint32_t compute(unsigned operation, uint32_t a, uint32_t operand)
{
    switch (operation) {
    case BPF_ADD:
        return a + operand;
    case BPF_SUB:
        return a - operand;
    case BPF_MUL:
        return a * operand;
    case BPF_DIV:
        return a / operand;
    case BPF_MOD:
        return a % operand;
    case BPF_OR:
        return a | operand;
    case BPF_AND:
        return a & operand;
    case BPF_XOR:
        return a ^ operand;
    case BPF_LSH:
        return a << operand % 32;
    case BPF_RSH:
        return a >> operand % 32;
    default:
        return -a;
    }
}

static uint32_t jump_distance(const struct sock_filter *jump, uint32_t a, uint32_t operand)
{
    const unsigned operation = BPF_OP(jump->code);
    const bool holds = operation == BPF_JEQ   ? a == operand
                       : operation == BPF_JGT ? a > operand
                       : operation == BPF_JGE ? a >= operand
                                              : (a & operand) != 0;
    return operation == BPF_JA ? jump->k : holds ? jump->jt : jump->jf;
}

uint32_t bpf_run(const struct sock_filter *program, enum bpf_use use, const struct bpf_input *input)
{
    struct bpf_machine machine = {0};
    for (const struct sock_filter *now = program;; now++) {
        const unsigned operation = BPF_OP(now->code);
        const uint32_t operand = BPF_SRC(now->code) == BPF_X ? machine.x : now->k;
        switch (BPF_CLASS(now->code)) {
        case BPF_LD:
        case BPF_LDX:
            if (!load(&machine, now, use, input))
                return 0;
            break;
        case BPF_ST:
        case BPF_STX:
            machine.memory[now->k] = now->code == BPF_ST ? machine.a : machine.x;
            break;
        case BPF_ALU:
            if (operand == 0 && (operation == BPF_DIV || operation == BPF_MOD))
                return 0;
            machine.a = compute(operation, machine.a, operand);
            break;
        case BPF_JMP:
            now += jump_distance(now, machine.a, operand);
            break;
        case BPF_RET:
            return BPF_RVAL(now->code) == BPF_A ? machine.a : now->k;
        default:
            machine.a = machine.x = BPF_MISCOP(now->code) == BPF_TAX ? machine.a : machine.x;
        }
    }
}
