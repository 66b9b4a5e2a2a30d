/* The least that a server of lines can do over TLS, beside which a controller is measured: it answers each line with "ok".
 *
 *   least PORT CERTIFICATE KEY TRUST
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

typedef struct {
    int socket;
    SSL *ssl;
} peer;

static int loop;

static void watch(int socket, peer *one) {
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = one};
    epoll_ctl(loop, EPOLL_CTL_ADD, socket, &event);
}

static void welcome(int listener, SSL_CTX *context) {
    int socket, yes = 1;
    while ((socket = accept4(listener, NULL, NULL, SOCK_NONBLOCK)) >= 0) {
        peer *one = malloc(sizeof *one);
        if (!one) exit(1);
        *one = (peer){socket, SSL_new(context)};
        setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
        SSL_set_fd(one->ssl, socket);
        SSL_set_accept_state(one->ssl);
        watch(socket, one);
    }
}

static void answer(peer *one) {
    static char text[65536];
    int size;
    while ((size = SSL_read(one->ssl, text, sizeof text)) > 0)
        for (char *end = text; (end = memchr(end, '\n', (size_t)(text + size - end))); end++) SSL_write(one->ssl, "ok\n", 3);
    if (SSL_get_error(one->ssl, size) == SSL_ERROR_WANT_READ) return;
    ERR_clear_error();
    SSL_free(one->ssl);
    close(one->socket);
    free(one);
}

int main(int argc, char **argv) {
    if (argc != 5) return 2;
    signal(SIGPIPE, SIG_IGN);
    struct rlimit files = {65536, 65536};
    setrlimit(RLIMIT_NOFILE, &files);
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    if (SSL_CTX_use_certificate_chain_file(context, argv[2]) != 1 || SSL_CTX_use_PrivateKey_file(context, argv[3], SSL_FILETYPE_PEM) != 1
        || SSL_CTX_load_verify_locations(context, argv[4], NULL) != 1) {
        ERR_print_errors_fp(stderr);
        return 1;
    }
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), yes = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(argv[1]))};
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 4096)) {
        perror("least");
        return 1;
    }
    loop = epoll_create1(0);
    watch(listener, NULL);
    for (struct epoll_event events[512];;) {
        int found = epoll_wait(loop, events, 512, -1);
        for (int index = 0; index < found; index++) {
            peer *one = events[index].data.ptr;
            if (one) answer(one);
            else welcome(listener, context);
        }
    }
}
