#ifndef HOLDFAST_CNFTABLES_SHIM_H
#define HOLDFAST_CNFTABLES_SHIM_H

#include <sys/socket.h>

#include <linux/netlink.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <libnftnl/chain.h>
#include <libnftnl/common.h>
#include <libnftnl/expr.h>
#include <libnftnl/rule.h>
#include <libnftnl/set.h>
#include <libnftnl/table.h>

#endif
