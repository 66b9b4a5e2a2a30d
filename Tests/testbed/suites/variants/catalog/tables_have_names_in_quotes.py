"""Java and .NET tools use capitals, spaces and reserved words in schema, table and column names."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "table"


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, """SET ROLE shop;
        CREATE SCHEMA "Web Shop";
        CREATE TABLE "Web Shop"."Order" ("Id" int GENERATED ALWAYS AS IDENTITY, "user" text, "Größe [cm]" int);
        CREATE RULE also AS ON DELETE TO "Web Shop"."Order" DO INSTEAD NOTHING;
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN INSERT INTO "Web Shop"."Order" ("user") VALUES (NEW.id); RETURN NEW; END';
        CREATE TRIGGER note AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION note();""", "shop")
