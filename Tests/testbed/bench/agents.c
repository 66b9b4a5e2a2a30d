/* Many agents in one process, each with a connection and a certificate of its own: all report the same, in turn, once in every period.
 *
 *   agents --host H --port P --trust CA --authority-key KEY --uri PATTERN --hello FILE --report FILE --repetition FILE --agents N
 *          [--every SECONDS] [--seconds S] [--at-once N]
 *
 * PATTERN has one %d for the number of the agent. One report in 24 is whole, and the others refer to it: NUMBER stands for the number of
 * a report, and WHOLE for that of the last whole one. When all are connected it prints one line of name=value, and another one at the
 * end: how long answers took, counted from when the report was due.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <getopt.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

enum { CONNECTING, SHAKING, OPEN, LOST };

typedef struct {
    int socket, state;
    SSL *ssl;
    uint64_t answers;
} agent;

static const char *host = "127.0.0.1", *trust, *authority_key, *uri;
static int port = 7420, count = 1000, at_once = 200;
static double every = 1, seconds = 10;
/* A server may end a connection on which nothing comes; until all are connected, agents only say hello again. */
static const uint64_t silence = 10000000000;
static SSL_CTX *context;
static X509 *authority;
static EVP_PKEY *signing, *own;
static char hello[4096], report[65536], repetition[4096];
/* As of agents: one whole report, and 23 that refer to it, which do not all begin at the same time. */
static const uint64_t period = 24;
static agent *agents;
static int loop, lost;
static uint64_t begin;
/* Answer times in steps of 10 µs, up to 10 s. */
static uint64_t times[1000000], timed, answered;
/* The first reports of an agent are not timed: while the others connected it was silent, so that they are news. */
static const uint64_t settling = 2;

static void stop(const char *what) {
    fprintf(stderr, "agents: %s: %s\n", what, errno ? strerror(errno) : "");
    ERR_print_errors_fp(stderr);
    exit(1);
}

static uint64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

static void read_text(const char *path, char *text, size_t size) {
    FILE *file = fopen(path, "r");
    if (!file) stop(path);
    text[fread(text, 1, size - 1, file)] = 0;
    fclose(file);
}

static X509 *certificate(int number) {
    X509 *one = X509_new();
    char name[300], names[320];
    snprintf(name, sizeof name, uri, number);
    snprintf(names, sizeof names, "URI:%s", name);
    X509_set_version(one, 2);
    ASN1_INTEGER_set(X509_get_serialNumber(one), 1000000 + number);
    X509_gmtime_adj(X509_getm_notBefore(one), -60);
    X509_gmtime_adj(X509_getm_notAfter(one), 365 * 86400);
    X509_set_pubkey(one, own);
    X509_set_issuer_name(one, X509_get_subject_name(authority));
    X509_NAME_add_entry_by_txt(X509_get_subject_name(one), "CN", MBSTRING_ASC, (const unsigned char *)"agent", -1, -1, 0);
    const struct { int kind; const char *value; } extensions[] = {
        {NID_basic_constraints, "critical,CA:FALSE"}, {NID_key_usage, "critical,digitalSignature"}, {NID_ext_key_usage, "clientAuth"},
        {NID_subject_alt_name, names}, {NID_subject_key_identifier, "hash"}, {NID_authority_key_identifier, "keyid"}};
    X509V3_CTX scope;
    X509V3_set_ctx(&scope, authority, one, NULL, NULL, 0);
    for (size_t index = 0; index < sizeof extensions / sizeof *extensions; index++) {
        X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &scope, extensions[index].kind, extensions[index].value);
        if (!extension || !X509_add_ext(one, extension, -1)) stop("certificate");
        X509_EXTENSION_free(extension);
    }
    if (!X509_sign(one, signing, EVP_sha256())) stop("certificate");
    return one;
}

static void prepare(void) {
    FILE *file = fopen(trust, "r");
    if (!file || !(authority = PEM_read_X509(file, NULL, NULL, NULL))) stop(trust);
    fclose(file);
    file = fopen(authority_key, "r");
    if (!file || !(signing = PEM_read_PrivateKey(file, NULL, NULL, NULL))) stop(authority_key);
    fclose(file);
    own = EVP_EC_gen("P-256");
    context = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    if (!SSL_CTX_load_verify_locations(context, trust, NULL)) stop(trust);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    struct rlimit files = {(rlim_t)count + 64, (rlim_t)count + 64};
    if (setrlimit(RLIMIT_NOFILE, &files)) stop("setrlimit");
    loop = epoll_create1(0);
    agents = calloc((size_t)count, sizeof *agents);
    if (!agents) stop("memory");
    /* Made beforehand, so that connecting measures the server. */
    for (int number = 0; number < count; number++) {
        agent *one = &agents[number];
        one->ssl = SSL_new(context);
        X509 *proof = certificate(number);
        if (SSL_use_certificate(one->ssl, proof) != 1 || SSL_use_PrivateKey(one->ssl, own) != 1) stop("certificate");
        X509_free(proof);
    }
}

static void watch(agent *one, uint32_t events, int operation) {
    struct epoll_event event = {.events = events, .data.ptr = one};
    if (epoll_ctl(loop, operation, one->socket, &event)) stop("epoll_ctl");
}

static void lose(agent *one) {
    if (!lost++) {
        fprintf(stderr, "agents: agent %d has lost its connection in state %d\n", (int)(one - agents), one->state);
        ERR_print_errors_fp(stderr);
    }
    ERR_clear_error();
    one->state = LOST;
    close(one->socket);
}

static void dial(agent *one) {
    int yes = 1;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    inet_pton(AF_INET, host, &address.sin_addr);
    one->socket = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (one->socket < 0) stop("socket");
    setsockopt(one->socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    if (connect(one->socket, (struct sockaddr *)&address, sizeof address) && errno != EINPROGRESS) stop("connect");
    SSL_set_fd(one->ssl, one->socket);
    SSL_set_connect_state(one->ssl);
    watch(one, EPOLLOUT, EPOLL_CTL_ADD);
}

static void say(agent *one, const char *text, size_t size) {
    /* The kernel takes minutes of reports: a server that reads none of them is lost. */
    if (SSL_write(one->ssl, text, (int)size) <= 0) lose(one);
}

/* Writes the text with a number in place of the word. */
static void replace(char *text, size_t size, const char *word, uint64_t number) {
    char *place = strstr(text, word), rest[sizeof report];
    if (!place) stop(word);
    snprintf(rest, sizeof rest, "%s", place + strlen(word));
    snprintf(place, size - (size_t)(place - text), "%llu%s", (unsigned long long)number, rest);
}

static void report_once(agent *one, uint64_t number) {
    char line[sizeof report];
    uint64_t since = (number + (uint64_t)(one - agents)) % period;
    if (since > number) since = number;
    snprintf(line, sizeof line, "%s", since ? repetition : report);
    replace(line, sizeof line, "NUMBER", number + 1);
    if (since) replace(line, sizeof line, "WHOLE", number + 1 - since);
    say(one, line, strlen(line));
}

/* Returns whether the handshake has ended, for good or ill. */
static int shake(agent *one) {
    if (one->state == CONNECTING) {
        one->state = SHAKING;
        watch(one, EPOLLIN, EPOLL_CTL_MOD);
    }
    int result = SSL_do_handshake(one->ssl);
    if (result == 1) {
        one->state = OPEN;
        say(one, hello, strlen(hello));
        report_once(one, 0);
        return 1;
    }
    if (SSL_get_error(one->ssl, result) == SSL_ERROR_WANT_READ) return 0;
    lose(one);
    return 1;
}

/* When the report of that number was due; the one before them came with the hello. */
static uint64_t due(const agent *one, uint64_t number) {
    return begin + (uint64_t)(((double)(number - 1) + (double)(one - agents) / count) * every * 1e9);
}

static void note(agent *one, const char *line) {
    /* A controller names the report that it answers, the least server answers each in turn. */
    const char *name = strstr(line, "\"number\":\"");
    uint64_t number = name ? strtoull(name + 10, NULL, 10) - 1 : ++one->answers;
    if (!begin || number < 1) return;
    answered++;
    if (number <= settling) return;
    uint64_t time = now(), then = due(one, number), step = time > then ? (time - then) / 10000 : 0;
    times[step < 999999 ? step : 999999]++;
    timed++;
}

static void hear(agent *one) {
    static char text[65536 + 1];
    int size;
    while ((size = SSL_read(one->ssl, text, sizeof text - 1)) > 0) {
        text[size] = 0;
        for (char *line = text, *end; (end = strchr(line, '\n')); line = end + 1) {
            *end = 0;
            if (begin) note(one, line);
        }
    }
    if (SSL_get_error(one->ssl, size) != SSL_ERROR_WANT_READ) lose(one);
}

/* Handles what has happened, and waits for it that long at most. Returns how many handshakes have ended. */
static int turn(uint64_t wait) {
    struct epoll_event events[512];
    struct timespec time = {(time_t)(wait / 1000000000), (long)(wait % 1000000000)};
    int ended = 0, found = epoll_pwait2(loop, events, 512, &time, NULL);
    for (int index = 0; index < found; index++) {
        agent *one = events[index].data.ptr;
        if (one->state == OPEN) hear(one);
        else if (one->state != LOST) ended += shake(one);
    }
    return ended;
}

static void connect_all(void) {
    uint64_t start = now(), sign = start;
    for (int begun = 0, ended = 0; ended < count; ended += turn(100000000)) {
        while (begun < count && begun - ended < at_once) dial(&agents[begun++]);
        if (now() < sign + silence) continue;
        sign = now();
        for (agent *one = agents; one < agents + begun; one++)
            if (one->state == OPEN) say(one, hello, strlen(hello));
    }
    printf("connected=%d connect_seconds=%.2f\n", count - lost, (double)(now() - start) / 1e9);
    fflush(stdout);
}

static void report_all(void) {
    begin = now();
    uint64_t sent = 0, end = begin + (uint64_t)(seconds * 1e9);
    while (now() < end) {
        agent *one = &agents[sent % (uint64_t)count];
        uint64_t number = sent / (uint64_t)count + 1, then = due(one, number), time = now();
        if (then > time) {
            turn(then - time < 20000000 ? then - time : 20000000);
            continue;
        }
        sent++;
        if (one->state != OPEN) continue;
        report_once(one, number);
        if (sent % 64 == 0) turn(0);
    }
    for (end = now() + 1000000000; answered < sent && now() < end;) turn(20000000);
    printf("reports=%llu answers=%llu lost=%d", (unsigned long long)sent, (unsigned long long)answered, lost);
}

static double share(double part) {
    uint64_t below = 0;
    for (int step = 0; step < 1000000; step++)
        if ((double)(below += times[step]) >= part * (double)timed) return step / 100.0;
    return 0;
}

int main(int argc, char **argv) {
    const struct option options[] = {
        {"host", 1, 0, 'h'}, {"port", 1, 0, 'p'}, {"trust", 1, 0, 't'}, {"authority-key", 1, 0, 'k'}, {"uri", 1, 0, 'u'},
        {"hello", 1, 0, 'l'}, {"report", 1, 0, 'r'}, {"repetition", 1, 0, 'R'}, {"agents", 1, 0, 'n'}, {"every", 1, 0, 'e'}, {"seconds", 1, 0, 's'},
        {"at-once", 1, 0, 'a'}, {0, 0, 0, 0}};
    for (int option; (option = getopt_long(argc, argv, "", options, NULL)) != -1;) switch (option) {
        case 'h': host = optarg; break;
        case 'p': port = atoi(optarg); break;
        case 't': trust = optarg; break;
        case 'k': authority_key = optarg; break;
        case 'u': uri = optarg; break;
        case 'l': read_text(optarg, hello, sizeof hello); break;
        case 'r': read_text(optarg, report, sizeof report); break;
        case 'R': read_text(optarg, repetition, sizeof repetition); break;
        case 'n': count = atoi(optarg); break;
        case 'e': every = atof(optarg); break;
        case 's': seconds = atof(optarg); break;
        case 'a': at_once = atoi(optarg); break;
        default: return 2;
    }
    if (!trust || !authority_key || !uri || !*hello || !*report || !*repetition || count < 1) return 2;
    signal(SIGPIPE, SIG_IGN);
    prepare();
    connect_all();
    report_all();
    printf(" p50_ms=%.2f p99_ms=%.2f\n", share(0.5), share(0.99));
    return 0;
}
