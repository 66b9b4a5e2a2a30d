"""Where programs run: network namespaces, hosts in namespaces, and hosts with systemd."""
