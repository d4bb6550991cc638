/* The pools behind lwIP's mem_malloc in the kernel. Read by lwIP several times, so without a guard. */
LWIP_MALLOC_MEMPOOL_START
/* The headers of segments, and packets without data. */
LWIP_MALLOC_MEMPOOL((LWIP_SEND_SEGMENTS + 128), 128)
/* Answers to pings, packets that wait for ARP, and segments split for a small window. */
LWIP_MALLOC_MEMPOOL(24, 1680)
LWIP_MALLOC_MEMPOOL(8, 9216)
LWIP_MALLOC_MEMPOOL_END
