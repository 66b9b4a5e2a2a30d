"""An audit trigger logs each order in a second table, which has a serial key and a foreign key to the first."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "table"


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, """SET ROLE shop;
        CREATE TABLE audit (n bigserial PRIMARY KEY, order_id text NOT NULL REFERENCES orders);
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN INSERT INTO audit (order_id) VALUES (NEW.id); RETURN NEW; END';
        CREATE TRIGGER note AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION note();""", "shop")
