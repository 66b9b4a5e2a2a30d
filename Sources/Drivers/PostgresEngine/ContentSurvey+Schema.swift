extension ContentSurvey {
    /// A query with a row for each fact of the schema: the name of an object, and the fact.
    ///
    /// It leaves out the text of expressions and views, which the server may print differently once it has parsed it again,
    /// and what a load derives by itself, such as the constraints that a partition inherits.
    static func definitions(version: Int) -> String {
        """
        WITH derived AS (SELECT classid, objid FROM pg_depend WHERE deptype = 'e' OR deptype = 'i' AND classid <> 'pg_class'::regclass),
        schemas AS (SELECT tableoid AS catalog, oid AS id, nspname, nspowner, nspacl FROM pg_namespace WHERE \(isOwnSchema)),
        relations AS (SELECT \(name) AS name, c.* FROM pg_class c JOIN schemas ON id = relnamespace
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S') AND (c.tableoid, c.oid) NOT IN (TABLE derived)),
        functions AS (SELECT format('%s.%s(%s)', nspname, proname, oidvectortypes(proargtypes)) AS name, p.*
            FROM pg_proc p JOIN schemas ON id = pronamespace WHERE (p.tableoid, p.oid) NOT IN (TABLE derived)),
        types AS (SELECT format('%s.%s', nspname, typname) AS name, t.* FROM pg_type t JOIN schemas ON id = typnamespace
            WHERE typisdefined AND (t.tableoid, t.oid) NOT IN (TABLE derived)),
        owned (name, catalog, oid, owner, acl) AS (
            SELECT name, 'pg_class'::regclass, oid, relowner, coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner))
                FROM relations
            UNION ALL SELECT name, 'pg_proc', oid, proowner, coalesce(proacl, acldefault('f', proowner)) FROM functions
            UNION ALL SELECT name, 'pg_type', oid, typowner, coalesce(typacl, acldefault('T', typowner)) FROM types
            UNION ALL SELECT nspname || '.(schema)', NULL, id, nspowner, coalesce(nspacl, acldefault('n', nspowner)) FROM schemas
                WHERE (catalog, id) NOT IN (TABLE derived) AND (nspname <> 'public' OR \(version >= 15))
            UNION ALL SELECT '(large objects)', 'pg_largeobject', oid, lomowner, coalesce(lomacl, acldefault('L', lomowner)) FROM pg_largeobject_metadata)
        \(facts.joined(separator: "\nUNION ALL "))
        """
    }

    private static let facts: [String] = [
        "SELECT name, ROW('owner', pg_get_userbyid(owner))::text FROM owned",
        "SELECT name, grants FROM owned, LATERAL (\(grants("acl"))) g",
        "SELECT name, description FROM owned o JOIN pg_description ON (classoid, objoid) = (catalog, o.oid)",
        """
        SELECT name, ROW(relkind, relrowsecurity, relforcerowsecurity, relispartition, relkind = 'r' AND relpersistence = 'u',
            relkind = 'r' AND relreplident = 'f', ARRAY(SELECT unnest(reloptions) COLLATE "C" ORDER BY 1))::text FROM relations
        """,
        """
        SELECT name, ROW(attname, CASE WHEN relkind NOT IN ('v', 'm') THEN ROW(format_type(atttypid, atttypmod), attidentity, attgenerated,
                attnotnull AND attinhcount = 0, atthasdef AND attinhcount = 0, (SELECT collname FROM pg_collation WHERE oid = attcollation))::text END,
            ARRAY(SELECT grants COLLATE "C" FROM (\(grants("attacl"))) g ORDER BY 1))::text
        FROM (SELECT name, oid, relkind FROM relations UNION ALL SELECT name, typrelid, 'c' FROM types) r
            JOIN pg_attribute ON attrelid = r.oid WHERE attnum > 0 AND NOT attisdropped AND relkind <> 'S'
        """,
        "SELECT name, ROW('inherits', inhparent::regclass)::text FROM relations r JOIN pg_inherits ON inhrelid = r.oid",
        """
        SELECT name, ROW(conname, contype, convalidated, condeferrable, condeferred, confrelid::regclass, confupdtype, confdeltype,
            CASE WHEN contype <> 'c' THEN \(columnNames("conkey")) END)::text
        FROM relations r JOIN pg_constraint ON conrelid = r.oid WHERE contype IN ('c', 'f', 'p', 'u', 'x') AND conparentid = 0 AND coninhcount = 0
        """,
        """
        SELECT name, ROW(i.relname, indisunique, amname, indpred IS NULL, indoption, \(columnNames("indkey::int2[]")))::text
        FROM relations r JOIN pg_index ON indrelid = r.oid JOIN pg_class i ON i.oid = indexrelid JOIN pg_am a ON a.oid = i.relam
        WHERE (indisvalid OR r.relkind = 'p') AND indisready
        """,
        """
        SELECT name, ROW(tgname, tgenabled, tgtype, tgfoid::regprocedure, tgargs, tgqual IS NULL)::text
        FROM relations r JOIN pg_trigger ON tgrelid = r.oid WHERE NOT tgisinternal
        """,
        """
        SELECT name, ROW(polname, polcmd, polpermissive, polqual IS NULL, polwithcheck IS NULL,
            ARRAY(SELECT unnest(polroles)::regrole::text COLLATE "C" ORDER BY 1))::text FROM relations r JOIN pg_policy ON polrelid = r.oid
        """,
        "SELECT name, ROW(rulename, ev_type, ev_enabled, is_instead)::text FROM relations r JOIN pg_rewrite ON ev_class = r.oid",
        """
        SELECT name, ROW(seqtypid::regtype, seqstart, seqincrement, seqmax, seqmin, seqcache, seqcycle)::text
        FROM relations r JOIN pg_sequence ON seqrelid = r.oid
        """,
        """
        SELECT name, ROW(prokind, prosecdef, proisstrict, proretset, provolatile, prorettype::regtype, proargnames, prosrc,
            ARRAY(SELECT split_part(unnest(proconfig), '=', 1)))::text FROM functions
        """,
        """
        SELECT name, ROW(typtype, typnotnull, format_type(typbasetype, typtypmod),
            ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder),
            ARRAY(SELECT conname FROM pg_constraint WHERE contypid = t.oid AND contype = 'c' ORDER BY 1))::text FROM types t
        """,
        "SELECT format('(extension %s)', extname), extnamespace::regnamespace::text FROM pg_extension WHERE oid >= 16384",
        """
        SELECT '(default privileges)', ROW(defaclrole::regrole, defaclnamespace::regnamespace, defaclobjtype, grants)::text
        FROM pg_default_acl, LATERAL (\(grants("defaclacl"))) g WHERE defaclnamespace = 0 OR defaclnamespace IN (SELECT id FROM schemas)
        """,
        """
        SELECT format('(%s)', type), identity FROM (\(namedCatalogs.map { "SELECT tableoid, oid FROM pg_\($0)" }.joined(separator: " UNION ALL "))) o,
            pg_identify_object(o.tableoid, o.oid, 0)
        WHERE o.oid >= 16384 AND (o.tableoid, o.oid) NOT IN (TABLE derived) AND coalesce(schema !~ '^pg_', true) AND identity IS NOT NULL
        """,
    ]

    /// Of their objects, only the names are compared.
    private static let namedCatalogs: [String] = [
        "am", "cast", "collation", "conversion", "event_trigger", "foreign_data_wrapper", "foreign_server", "language",
        "opclass", "operator", "opfamily", "publication", "publication_rel", "statistic_ext", "transform", "ts_config",
        "ts_dict", "ts_parser", "ts_template",
    ]

    /// Without their grantors, which a load may change.
    private static func grants(_ acl: String) -> String {
        """
        SELECT DISTINCT ROW(grantee::regrole, privilege_type, is_grantable)::text AS grants
        FROM aclexplode(CASE WHEN cardinality(\(acl)) > 0 THEN \(acl) END)
        """
    }

    private static func columnNames(_ numbers: String) -> String {
        """
        ARRAY(SELECT attname FROM unnest(\(numbers)) WITH ORDINALITY k (number, place)
            JOIN pg_attribute ON (attrelid, attnum) = (r.oid, number) ORDER BY place)
        """
    }
}
