/* /sys: the network interfaces, and empty directories for the devices that a world does not have. */
#include <asm-generic/errno.h>
#include <linux/stat.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/sockets/interfaces.h"
#include "objects/linux/sockets/net_namespace.h"

#define IFF_RUNNING 0x40u /* like the flags above bit 15, it is not shown here */

/* Nodes have the index of their attribute, so new ones are added at the end. */
enum {
    ADDRESS,
    BROADCAST,
    FLAGS,
    OPERSTATE,
    UEVENT,
    SPEED,
    DUPLEX,
    ADDR_LEN,
    CARRIER,
    IFINDEX,
    IFLINK,
    MTU,
    TX_QUEUE_LEN,
    TYPE,
    RX_BYTES,
    RX_PACKETS,
    TX_BYTES,
    TX_PACKETS,
    FIRST_ZERO
};
enum { ATTRIBUTES_MAX = 256 };

static const char *const attributes[] = {[ADDRESS] = "address",
                                         [BROADCAST] = "broadcast",
                                         [FLAGS] = "flags",
                                         [OPERSTATE] = "operstate",
                                         [UEVENT] = "uevent",
                                         [SPEED] = "speed",
                                         [DUPLEX] = "duplex",
                                         [ADDR_LEN] = "addr_len",
                                         [CARRIER] = "carrier",
                                         [IFINDEX] = "ifindex",
                                         [IFLINK] = "iflink",
                                         [MTU] = "mtu",
                                         [TX_QUEUE_LEN] = "tx_queue_len",
                                         [TYPE] = "type",
                                         [RX_BYTES] = "statistics/rx_bytes",
                                         [RX_PACKETS] = "statistics/rx_packets",
                                         [TX_BYTES] = "statistics/tx_bytes",
                                         [TX_PACKETS] = "statistics/tx_packets",
                                         [FIRST_ZERO] = "addr_assign_type",
                                         "carrier_changes",
                                         "dormant",
                                         "statistics/collisions",
                                         "statistics/multicast",
                                         "statistics/rx_dropped",
                                         "statistics/rx_errors",
                                         "statistics/tx_dropped",
                                         "statistics/tx_errors"};

static uint64_t number_of(unsigned attribute, unsigned link, const struct interface *interface)
{
    const uint64_t numbers[FIRST_ZERO] = {[ADDR_LEN] = sizeof interface->hardware,
                                          [CARRIER] = 1,
                                          [IFINDEX] = link,
                                          [IFLINK] = link,
                                          [MTU] = interface->packet_bytes_max,
                                          [TX_QUEUE_LEN] = INTERFACE_QUEUE_PACKETS,
                                          [TYPE] = interface->kind,
                                          [RX_BYTES] = interface->came.bytes,
                                          [RX_PACKETS] = interface->came.packets,
                                          [TX_BYTES] = interface->left.bytes,
                                          [TX_PACKETS] = interface->left.packets};
    return attribute < FIRST_ZERO ? numbers[attribute] : 0;
}

static int64_t fill_attribute(struct text *text, const struct inode *inode)
{
    const unsigned link = (unsigned)inode->item / ATTRIBUTES_MAX;
    const unsigned attribute = (unsigned)inode->item % ATTRIBUTES_MAX;
    const unsigned netns = net_namespace_current(); /* all mounts of sysfs share their inodes */
    if (!interface_exists(netns, link))
        return -ENODEV;
    const struct interface interface = interface_of(netns, link);
    const uint8_t *mac = attribute == ADDRESS ? interface.hardware : interface.broadcast;
    switch (attribute) {
    case ADDRESS:
    case BROADCAST:
        for (unsigned i = 0; i < sizeof interface.hardware; i++)
            text_add(text, "%02x%c", mac[i], i + 1 < sizeof interface.hardware ? ':' : '\n');
        return 0;
    case FLAGS:
        text_add(text, "0x%x\n", interface.flags & UINT16_MAX & ~IFF_RUNNING);
        return 0;
    case OPERSTATE:
        text_add(text, "%s\n", !interface.is_up ? "down" : link == LINK_LOOP ? "unknown" : "up");
        return 0;
    case UEVENT:
        text_add(text, "INTERFACE=%s\nIFINDEX=%u\n", interface.name, link);
        return 0;
    case SPEED:
    case DUPLEX:
        text_add(text, "%s\n", attribute == SPEED ? "-1" : "unknown");
        return link == LINK_LOOP ? -EINVAL : 0;
    default:
        text_add(text, "%lu\n", number_of(attribute, link, &interface));
        return 0;
    }
}

static int64_t fill_class_link(struct text *text, const struct inode *inode)
{
    const struct interface interface = interface_of(NETNS_FIRST, (unsigned)inode->item);
    text_add(text, "../../devices/virtual/net/%s", interface.name);
    return 0;
}

enum { ATTRIBUTE, CLASS_LINK, DEVICES, CLASS_LINKS };

/* `parent` is /sys/class/net or /sys/devices/virtual/net. */
static void add_interface(struct inode *parent, unsigned link)
{
    const struct interface interface = interface_of(NETNS_FIRST, link);
    if (proc_file_of(parent) == &proc_sysfs_files[CLASS_LINKS]) {
        proc_add_path(parent, interface.name, PROC_SYSFS, CLASS_LINK, (int)link);
        return;
    }
    struct inode *dir = proc_make_path(parent, interface.name, S_IFDIR | 0755);
    for (unsigned i = 0; i < sizeof attributes / sizeof *attributes; i++)
        proc_add_path(dir, attributes[i], PROC_SYSFS, ATTRIBUTE, (int)(link * ATTRIBUTES_MAX + i));
}

/* The VLAN's interface may come and go, and is not listed in other namespaces. */
static void list_vlan(struct inode *parent)
{
    const struct interface interface = interface_of(NETNS_FIRST, LINK_VLAN);
    if (!interface_exists(NETNS_FIRST, LINK_VLAN)) {
        proc_remove(parent, interface.name);
        return;
    }
    add_interface(parent, LINK_VLAN);
    struct dentry *dentry = directory_lookup(parent, interface.name);
    const bool hidden = net_namespace_current() != NETNS_FIRST;
    if (dentry != NULL && dentry->hidden != hidden)
        dentry->hidden = hidden;
}

const struct proc_file proc_sysfs_files[] = {
    [ATTRIBUTE] = {.mode = S_IFREG | 0444, .fill = fill_attribute},
    [CLASS_LINK] = {.mode = S_IFLNK | 0777, .fill = fill_class_link},
    [DEVICES] = {.mode = S_IFDIR | 0755, .list = list_vlan},
    [CLASS_LINKS] = {.mode = S_IFDIR | 0755, .list = list_vlan}};

void sysfs_add(struct inode *root)
{
    static const char *const empty[] = {
        "block",     "bus",      "class/block", "class/power_supply",
        "dev/block", "dev/char", "kernel",      "module"};
    const uint32_t mode = S_IFDIR | 0755;
    for (unsigned i = 0; i < sizeof empty / sizeof *empty; i++)
        (void)proc_make_path(root, empty[i], mode);
    struct inode *devices = proc_make_path(root, "devices/virtual/net", mode);
    struct inode *links = proc_make_path(root, "class/net", mode);
    if (devices == NULL || links == NULL)
        return;
    devices->generator = PROC_SYSFS << 8 | DEVICES;
    links->generator = PROC_SYSFS << 8 | CLASS_LINKS;
    for (unsigned link = LINK_LOOP; link <= LINK_WIRE; link++) {
        add_interface(devices, link);
        add_interface(links, link);
    }
}
