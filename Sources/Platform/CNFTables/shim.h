#ifndef HOLDFAST_CNFTABLES_SHIM_H
#define HOLDFAST_CNFTABLES_SHIM_H

#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/bpf.h>
#include <linux/inet_diag.h>
#include <linux/net_namespace.h>
#include <linux/netlink.h>
#include <linux/pkt_cls.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <libnftnl/chain.h>
#include <libnftnl/common.h>
#include <libnftnl/expr.h>
#include <libnftnl/rule.h>
#include <libnftnl/set.h>
#include <libnftnl/table.h>

// bpf(2), which glibc has no function for. An array of one 64-bit number, for mmap(2).
static inline int holdfast_bpf_create_number(void) {
    union bpf_attr request;
    memset(&request, 0, sizeof request);
    request.map_type = BPF_MAP_TYPE_ARRAY;
    request.key_size = 4;
    request.value_size = 8;
    request.max_entries = 1;
    request.map_flags = BPF_F_MMAPABLE;
    return (int)syscall(SYS_bpf, BPF_MAP_CREATE, &request, sizeof request);
}

static inline void holdfast_bpf_store_number(void *mapping, uint64_t value) {
    __atomic_store_n((uint64_t *)mapping, value, __ATOMIC_SEQ_CST);
}

static inline int holdfast_bpf_load_classifier(const struct bpf_insn *instructions, uint32_t count) {
    union bpf_attr request;
    memset(&request, 0, sizeof request);
    request.prog_type = BPF_PROG_TYPE_SCHED_CLS;
    request.insns = (uintptr_t)instructions;
    request.insn_cnt = count;
    request.license = (uintptr_t)"";
    return (int)syscall(SYS_bpf, BPF_PROG_LOAD, &request, sizeof request);
}

#endif
