"""Order rows include the invoice, basket and labels, and exceed a database page."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "table"


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, r"""SET ROLE shop;
        CREATE TYPE state AS ENUM ('new', 'paid');
        ALTER TABLE orders ADD state state DEFAULT 'new', ADD basket jsonb DEFAULT '{"poster": [1, null, "it''s"]}',
            ADD labels text[] DEFAULT '{"a,b",NULL}', ADD price numeric DEFAULT 'NaN', ADD invoice bytea DEFAULT repeat('%PDF', 2000)::bytea;
        ALTER TABLE orders ALTER invoice SET STORAGE EXTERNAL;""", "shop")
