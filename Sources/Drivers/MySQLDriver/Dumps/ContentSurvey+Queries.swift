/// The queries of a survey. Backups store their results: a change needs another dialect.
extension ContentSurvey {
    static func hash(_ text: String) -> String { "CAST(CONV(LEFT(SHA2(\(text), 256), 16), 16, 10) AS UNSIGNED)" }

    /// In the fields of a table that declares the columns of its period.
    static let periodMark: String = "/* period */"

    /// For a row of `information_schema.columns`: an expression with the exact value of that column. A `FLOAT` is
    /// printed rounded unless it becomes a `DOUBLE`. A string may be too long to be concatenated.
    private static let field: String = """
        REPLACE(CASE WHEN data_type IN ('float', 'double') THEN 'IFNULL(# + 0e0, ''n'')'
            WHEN data_type IN ('enum', 'set') THEN 'IFNULL(CAST(# AS UNSIGNED), ''n''), CRC32(#)'
            WHEN generation_expression = 'ROW START' THEN '# \(periodMark)'
            WHEN data_type RLIKE '^((tiny|small|medium|big)?int|decimal|date|time|datetime|timestamp)$' THEN 'IFNULL(#, ''n'')'
            ELSE 'IFNULL(CRC32(#), ''n''), LENGTH(#)' END, '#', CONCAT('`', REPLACE(column_name, '`', '``'), '`'))
        """

    private static let isStored: String = "extra NOT LIKE '%VIRTUAL%'"

    private static let isRounded: String = "data_type = 'float' AND numeric_scale IS NULL"
    private static let isComputed: String =
        "extra LIKE '%STORED%' AND generation_expression NOT IN ('ROW START', 'ROW END')"
    private static let roundedField: String =
        "CONCAT('IFNULL(CONCAT(`', REPLACE(column_name, '`', '``'), '`) + 0e0, ''n'')')"

    /// The fields of each table, its columns with checksums of their own, and then the tables. Those columns are the
    /// ones that a dump rounds or computes again, so that accepting one hides nothing else in its table.
    static let catalog: String = """
        SELECT 'fields', MIN(table_schema), MIN(table_name),
            GROUP_CONCAT(IF(\(isComputed), '0', IF(\(isRounded), \(roundedField), \(field))) ORDER BY ordinal_position)
        FROM information_schema.columns WHERE \(SQL.isOwn()) AND \(isStored) GROUP BY HEX(table_schema), HEX(table_name);
        SELECT 'column', table_schema, table_name, column_name, \(field)
        FROM information_schema.columns WHERE \(SQL.isOwn()) AND \(isStored) AND (\(isRounded) OR \(isComputed));
        SELECT 'table', table_schema, table_name, engine, table_type, data_length,
            IF(engine IN ('InnoDB', 'MyISAM', 'Aria') AND auto_increment > 1, auto_increment, NULL)
        FROM information_schema.tables WHERE \(SQL.isOwn()) AND table_type <> 'VIEW';
        """

    /// The columns for ``columns()``: the database, table, name, type and field, how many members it may have, and
    /// whether it has a default. A column without that number has nothing to find out beyond its rows.
    static func suspects(_ flavor: MySQLServer.Flavor) -> String {
        let hasDefault: String = "IFNULL(column_default <> 'NULL', 0)"
        let isHidden: String = "CONCAT_WS('', column_type, column_default) LIKE '%?%'"
        return """
            SELECT table_schema, table_name, column_name, data_type, \(field),
                CASE WHEN data_type IN ('enum', 'set') THEN 1 + (LENGTH(column_type) - LENGTH(REPLACE(column_type, ''',''', ''))) DIV 3
                    WHEN \(hasDefault) AND column_default <> '0' THEN 0 END, \(hasDefault)
            FROM information_schema.columns WHERE \(SQL.isOwn()) AND \(isStored) AND \(hasPlainDefault(flavor))
                AND (\(isRounded) OR \(isHidden) OR \(isComputed))
            """
    }

    /// A condition: its default, if any, is no expression.
    private static func hasPlainDefault(_ flavor: MySQLServer.Flavor) -> String {
        flavor.isMariaDB
            ? "IFNULL(column_default, 0) RLIKE '^(NULL|[-+.e0-9]+|[bx]?''([^'']++|'''')*+'')$'"
            : "extra NOT LIKE '%DEFAULT_GENERATED%'"
    }

    /// A digest for each object, and further ones for the parts of tables.
    static func schema(_ flavor: MySQLServer.Flavor) -> String {
        let checks: String =
            flavor.isMariaDB
            ? "check_constraints"
            : "check_constraints JOIN information_schema.table_constraints USING (constraint_schema, constraint_name) WHERE constraint_type = 'CHECK'"
        let events: String =
            flavor.isMariaDB
            ? "SELECT db s, CONCAT('.', name, ' (event)') n, \(list("definer, sql_mode, interval_value, interval_field, on_completion", code("body_utf8"))) d FROM mysql.event"
            : "SELECT event_schema s, CONCAT('.', event_name, ' (event)') n, \(list("definer, sql_mode, interval_value, interval_field, on_completion", code("event_definition"))) d FROM information_schema.events"
        let objects: [String] = [
            select("schema_name", "'.*'", list("default_collation_name"), from: "schemata"),
            ofTable(
                list("table_type, engine, table_collation, table_comment"),
                from: "tables WHERE table_type <> 'VIEW'"
            ),
            select(
                "table_schema",
                "CONCAT('.', table_name, ' (view)')",
                list("definer, security_type, check_option", expression("view_definition")),
                from: "views"
            ),
            select(
                "routine_schema",
                "CONCAT('.', routine_name, ' (routine)')",
                list("routine_type, definer, security_type, sql_mode, is_deterministic", code("routine_definition")),
                from: "routines"
            ),
            select(
                "trigger_schema",
                "CONCAT('.', trigger_name, ' (trigger)')",
                list(
                    "event_object_table, event_manipulation, action_timing, action_order, definer, sql_mode",
                    code("action_statement")
                ),
                from: "triggers"
            ),
            events,
        ]
        // The type's own text keeps details of the version that created the column. A TIMESTAMP's default is in the time
        // zone of that session.
        let column: String = list(
            "column_name, data_type, character_maximum_length, numeric_precision, numeric_scale, datetime_precision",
            list("is_nullable, collation_name, extra, column_comment"),
            "column_type LIKE '%unsigned%'",
            "HEX(IF(data_type IN ('enum', 'set'), column_type, ''))",
            "IF(\(hasPlainDefault(flavor)) AND data_type <> 'timestamp', HEX(column_default), \(expression("column_default")))",
            expression("generation_expression"),
            "ROW_NUMBER() OVER (PARTITION BY HEX(table_schema), HEX(table_name) ORDER BY ordinal_position)"
        )
        let rules: String = "REPLACE(CONCAT(update_rule, delete_rule), 'NO ACTION', 'RESTRICT')"
        let parts: [String] = [
            ofTable(column, from: "columns WHERE \(SQL.isOwn())"),
            ofTable(
                list("index_name, non_unique, seq_in_index, column_name, sub_part, index_type"),
                from: "statistics"
            ),
            ofTable(
                list("column_name, referenced_table_schema, referenced_table_name, referenced_column_name"),
                from: "key_column_usage WHERE referenced_table_name IS NOT NULL"
            ),
            ofTable(list("constraint_name", rules), from: "referential_constraints", in: "constraint_schema"),
            ofTable(expression("check_clause"), from: checks, in: "constraint_schema"),
            ofTable(
                list("partition_name, subpartition_name, partition_method", expression("partition_description")),
                from: "partitions WHERE partition_method <> 'SYSTEM_TIME'"
            ),
        ]
        return (objects.map { ("object", $0) } + parts.map { ("part", $0) }).map { kind, query in
            "SELECT '\(kind)', LOWER(HEX(CONCAT(s, n))) k, SUM(\(hash("IFNULL(d, '')"))) FROM (\(query)) o WHERE \(SQL.isOwn("s")) GROUP BY k;"
        }.joined(separator: "\n")
    }

    /// Selects the database, the rest of the name, and a description.
    private static func select(_ database: String, _ name: String, _ description: String, from view: String) -> String {
        "SELECT \(database) s, \(name) n, \(description) d FROM information_schema.\(view)"
    }

    private static func ofTable(_ description: String, from view: String, in database: String = "table_schema")
        -> String
    {
        select(database, "CONCAT('.', table_name)", description, from: view)
    }

    /// Joins columns of any character sets, and expressions in ASCII.
    private static func list(_ columns: String, _ others: String...) -> String {
        let fields: [String] = columns.split(separator: ", ").map { "IFNULL(HEX(\($0)), 'n')" }
        return "CONCAT_WS(',', \((fields + others).joined(separator: ", ")))"
    }

    /// The server rewords an expression when it loads one. Only what lies outside ASCII, and may get lost, is compared.
    private static func expression(_ column: String) -> String { without("[[:ascii:]]+", in: column) }

    /// A dump pads the text of a stored program.
    private static func code(_ column: String) -> String { without("[[:space:];]+", in: column) }

    private static func without(_ pattern: String, in column: String) -> String {
        "HEX(REGEXP_REPLACE(CONVERT(CAST(\(column) AS BINARY) USING latin1), '\(pattern)', ''))"
    }
}
