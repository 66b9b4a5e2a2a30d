extension KeptRows {
    /// Prints the rows of one database for psql, which runs it there. What it writes can be run by psql too.
    ///
    /// It gets `lone`, the transactions as ranges of their numbers, and `changes`: for each table's file its number and how many rows
    /// were inserted, changed and deleted.
    static let script = #"""
        SET search_path = '';
        SET bytea_output = hex;
        SET datestyle = iso;
        SET intervalstyle = postgres;
        SET extra_float_digits = 3;
        SET row_security = off;
        SET statement_timeout = 0;
        SELECT format(E'\n\\connect %I', current_database());

        -- How many rows of which tables, by the numbers of their files.
        WITH change AS (
            SELECT split_part(one, ' ', 1)::oid AS file, split_part(one, ' ', 2) AS inserted, split_part(one, ' ', 3) AS changed,
                split_part(one, ' ', 4) AS deleted
            FROM unnest(string_to_array(:'changes', ',')) AS one
        )
        SELECT CASE relkind
            WHEN 'r' THEN format('-- %s: %s rows inserted, %s changed, %s deleted', oid::regclass, inserted, changed, deleted)
            WHEN 'S' THEN format('-- The sequence %s has come to %s', oid::regclass, pg_sequence_last_value(oid))
            ELSE format('-- A table that was dropped, emptied or rewritten afterwards: %s rows inserted, %s changed, %s deleted',
                inserted, changed, deleted) END
        FROM change LEFT JOIN pg_class ON pg_relation_filenode(oid) = file
        WHERE relkind IS NULL OR relkind IN ('r', 'S')
        ORDER BY relkind, oid::regclass::text;

        SELECT DISTINCT format('-- %s has triggers. What they wrote is here too; so that they do not run again: %s', tgrelid::regclass,
            'SET session_replication_role = replica;')
        FROM pg_trigger JOIN pg_proc ON pg_proc.oid = tgfoid
        WHERE NOT tgisinternal AND pronamespace::regnamespace::text <> 'holdfast'
            AND ',' || :'changes' LIKE '%,' || pg_relation_filenode(tgrelid) || ' %';

        -- What is no row of a table.
        SELECT format('-- Created or changed here: %s. Its definition is in the old data: pg_dump --schema-only', object)
        FROM (
            SELECT oid::regclass::text, xmin, relnamespace FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'f')
            UNION ALL SELECT oid::regprocedure::text, xmin, pronamespace FROM pg_proc
        ) AS objects (object, number, namespace)
        WHERE number::text::int8 <@ :'lone'::int8multirange AND namespace::regnamespace::text !~ '^(pg_|information_schema)'
        ORDER BY object;
        SELECT DISTINCT format('-- The large object %s was written here. In the old data, SELECT lo_get(%s) reads it', loid, loid)
        FROM pg_largeobject WHERE xmin::text::int8 <@ :'lone'::int8multirange;

        -- The rows, those of a table after those that they refer to.
        WITH RECURSIVE own AS (
            SELECT oid FROM pg_class WHERE relkind = 'r' AND relpersistence = 'p'
                AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$|holdfast$)'
        ), level (oid, level) AS (
            SELECT oid, 0 FROM own
            UNION
            SELECT conrelid, level + 1 FROM level JOIN pg_constraint ON contype = 'f' AND confrelid = level.oid
            WHERE conrelid <> confrelid AND level < 20
        ), form AS (
            SELECT attrelid AS oid, string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS names,
                string_agg(format('quote_nullable(%I::text)', attname), ' || '', '' || ' ORDER BY attnum) AS texts,
                CASE WHEN bool_or(attidentity = 'a') THEN ' OVERRIDING SYSTEM VALUE' ELSE '' END AS override
            FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped AND attgenerated = '' GROUP BY attrelid
        )
        SELECT format('SELECT %L || %s || '');'' FROM ONLY %s WHERE xmin::text::int8 <@ %L::int8multirange ORDER BY xmin::text::int8, ctid',
            format('INSERT INTO %s (%s)%s VALUES (', oid::regclass, names, override), texts, oid::regclass, :'lone')
        FROM own JOIN form USING (oid) JOIN level USING (oid)
        GROUP BY oid, names, override, texts ORDER BY max(level), oid::regclass::text
        \gexec
        """#
}
