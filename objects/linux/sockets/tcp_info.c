/* TCP_INFO. What is not counted, such as segments and rates, is 0. */
#include <string.h>

#include "objects/linux/sockets/ip.h"
#include "objects/network/stream.h"

void tcp_describe(const struct socket *socket, struct tcp_info *info)
{
    struct stream_statistics figures;
    stream_statistics(ip_of(socket)->stream, &figures);
    memset(info, 0, sizeof *info);
    info->tcpi_state = tcp_kind.phase(socket);
    if (socket->listens) {
        info->tcpi_unacked = (uint32_t)ip_in_flight(socket);
        info->tcpi_sacked = figures.backlog - 1; /* the queue holds listen's backlog + 1 */
        return;
    }
    int64_t mtu = ip_packet_bytes_max(socket);
    uint32_t segment = figures.segment_bytes;
    info->tcpi_ca_state = figures.retransmits > 0 ? TCP_CA_Loss : TCP_CA_Open;
    info->tcpi_retransmits = (uint8_t)figures.retransmits;
    info->tcpi_probes = (uint8_t)figures.probes;
    info->tcpi_options = figures.is_scaled ? TCPI_OPT_WSCALE : 0;
    info->tcpi_snd_wscale = figures.send_scale & 15u;
    info->tcpi_rcv_wscale = figures.receive_scale & 15u;
    info->tcpi_rto = figures.rto_ms * 1000;
    info->tcpi_snd_mss = info->tcpi_rcv_mss = info->tcpi_advmss = segment;
    info->tcpi_unacked = figures.unacknowledged;
    info->tcpi_last_data_sent = figures.since_written_ms;
    info->tcpi_last_data_recv = figures.since_received_ms;
    info->tcpi_last_ack_recv = figures.since_acknowledged_ms;
    info->tcpi_pmtu = mtu > 0 ? (uint32_t)mtu : 0;
    info->tcpi_rtt = figures.rtt_us;
    info->tcpi_rttvar = figures.rtt_variation_us;
    info->tcpi_min_rtt = figures.rtt_us_min;
    if (segment > 0) {
        info->tcpi_snd_ssthresh = figures.slow_start_threshold / segment;
        info->tcpi_snd_cwnd = (figures.congestion_window + segment - 1) / segment;
    }
    info->tcpi_rcv_space = figures.receive_window;
    info->tcpi_snd_wnd = figures.send_window;
    info->tcpi_bytes_acked = figures.bytes_acknowledged;
    info->tcpi_bytes_sent = figures.bytes_acknowledged + figures.bytes_in_flight;
    info->tcpi_bytes_received = figures.bytes_received;
    info->tcpi_notsent_bytes = figures.bytes_unsent;
}
