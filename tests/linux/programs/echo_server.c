/* Says back what each of many clients says, by epoll; PORT [deaf]. Its first line: it listens. */
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

static void watch(int events, int number)
{
    struct epoll_event wanted = {.events = EPOLLIN, .data.fd = number};
    if (epoll_ctl(events, EPOLL_CTL_ADD, number, &wanted) != 0)
        perror("epoll_ctl");
}

int main(int count, char **words)
{
    struct sockaddr_in6 address = {.sin6_family = AF_INET6,
                                   .sin6_port = htons((uint16_t)atoi(count > 1 ? words[1] : "0"))};
    static struct epoll_event ready[256];
    int server = socket(AF_INET6, SOCK_STREAM, 0), events = epoll_create1(0);
    if (bind(server, (struct sockaddr *)&address, sizeof address) != 0 ||
        listen(server, 4096) != 0) {
        perror("the port");
        return 1;
    }
    printf("listens\n");
    fflush(stdout);
    if (count > 2) /* deaf: it takes no connection */
        pause();
    watch(events, server);
    for (;;) {
        int found = epoll_wait(events, ready, 256, -1);
        for (int i = 0; i < found; i++) {
            char text[4096];
            int number = ready[i].data.fd;
            if (number == server) {
                number = accept(server, NULL, NULL);
                if (number < 0)
                    perror("accept");
                else
                    watch(events, number);
                continue;
            }
            ssize_t bytes = read(number, text, sizeof text);
            if (bytes <= 0 || write(number, text, (size_t)bytes) != bytes)
                close(number);
        }
    }
}
