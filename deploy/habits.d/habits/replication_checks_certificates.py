"""Between regions, servers speak TLS and check each other's certificates."""

from company import Company

ABOUT = "logins version"


def servers(company: Company) -> None:
    pair = company.make_certificate()
    for host in company.servers.hosts:
        host.write("/etc/ssl/server.pem", pair, 0o600)
        host.write("/etc/ssl/servers.crt", pair[pair.index("-----BEGIN CERTIFICATE"):], 0o644)
        host.do("chown postgres /etc/ssl/server.pem")
    company.servers.set(ssl="on", ssl_cert_file="/etc/ssl/server.pem", ssl_key_file="/etc/ssl/server.pem")
    company.servers.source = " sslmode=verify-full sslrootcert=/etc/ssl/servers.crt"
