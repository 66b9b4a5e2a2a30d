// Programs of awk, through which the SQL of a dump is piped.
extension DumpLoader {
    /// Keeps the lines of `COPY` and `INSERT` from all later rules, because a value may contain any statement.
    private static func dataRules(then action: String) -> String {
        #"""
        rows { rows = $0 != "\\."; \#(action) }
        quote || data && /^(INSERT INTO |\t\()/ {
            rest = quote $0; gsub(/'[^']*'|"[^"]*"/, "", rest)
            quote = match(rest, /['"]/) ? substr(rest, RSTART, 1) : ""; \#(action)
        }
        /^-- (Data for )?Name: / { data = /; Type: TABLE DATA;/ }
        data && /^COPY .* FROM stdin;$/ { rows = 1 }
        """#
    }

    /// Reads SQL, and prints a `CREATE ROLE` for each role that it refers to. psql itself accepts a truncated file.
    ///
    /// It marks as `serial` what parallel jobs get wrong. They may load a table after a check constraint has read it, or
    /// after its parent has passed on a constraint or a trigger.
    static let surveyProgram: String = #"""
        function roles(list) {
            while (match(list, /^(("[^"]*")+|[a-z_][a-z0-9_$]*)/)) {
                name = substr(list, 1, RLENGTH); list = substr(list, RLENGTH + 1)
                if (!seen[name]++) print "CREATE ROLE " name ";"
                if (!sub(/^, /, "", list)) return
            }
        }
        function after(word) { if (at = index($0, word)) roles(substr($0, at + length(word))) }
        \#(dataRules(then: "next"))
        /^\\connect / { print >"connects" }
        /^CREATE SCHEMA "?public"?;$/ { public = 1; print "" >"public" }
        public && /^ALTER SCHEMA "?public"? OWNER TO / { print >"public" }
        / CHECK \(.*[a-z0-9_"]\.("[^"]*"|[a-z_][a-z0-9_$]*)\(/ { print "" >"serial" }
        /^CREATE (UNLOGGED )?TABLE / { table = $0; sub(/^CREATE (UNLOGGED )?TABLE /, "", table); sub(/ \($/, "", table) }
        /^PARTITION BY / { partitioned[table] = 1 }
        /^(PARTITION BY|INHERITS) / { children = 1 }
        children && /^    ADD CONSTRAINT .* CHECK .* NOT VALID;$/ { print "" >"serial" }
        /^CREATE (CONSTRAINT )?TRIGGER .* INSERT .* FOR EACH ROW / { for (table in partitioned) if (index($0, " ON " table " ")) print "" >"serial" }
        /^CREATE MATERIALIZED VIEW / { print "" >"views" }
        /^CREATE SCHEMA "?holdfast"?;$/ { fence = 1 }
        !fence && /^CREATE TRIGGER "?holdfast_lease"? / { print "" >"orphans" }
        /^SET client_encoding = / && !encoded++ { split($0, part, "'"); print part[2] >"encoding" }
        /^CREATE DATABASE / && match($0, / (LOCALE|LC_COLLATE) = '/) { split(substr($0, RSTART), part, "'"); print part[2] >"locales" }
        /^-- Name: / { database = /; Type: DATABASE;/ }
        database && /^CREATE DATABASE / && match($0, / TABLESPACE = (("[^"]*")+|[a-z_][a-z0-9_$]*);$/) {
            print "ALTER TABLESPACE pg_default RENAME TO " substr($0, RSTART + 14) >"tablespace"
        }
        /^ALTER / { after(" OWNER TO ") }
        /^(GRANT|REVOKE|ALTER DEFAULT PRIVILEGES|CREATE POLICY) / { after(" TO "); after(" FROM "); after(" FOR ROLE ") }
        /^ALTER ROLE / { after("ROLE ") }
        /^CREATE USER MAPPING / { after(" FOR ") }
        /^SET SESSION AUTHORIZATION / { gsub(/'/, "\""); after("AUTHORIZATION ") }
        $0 == ENVIRON["trailer"] { print "" >"complete" }
        """#

    /// Leaves out what cannot succeed in a new cluster: the statements of `--clean`, which precede the first object,
    /// what `initdb` has created, and tablespaces, whose directories belong to production. A partial dump may also
    /// have the triggers of a fence without their functions, and one from a terminal has warnings between databases.
    static let filterProgram: String = #"""
        \#(dataRules(then: "print; next"))
        /^-- PostgreSQL database (cluster )?dump$/ { preamble = 1; between = 0 }
        /^-- Database .* dump$/ { between = 1 }
        between && /^(pg_dump|WARNING|DETAIL|HINT): / { next }
        /^-- Name: / { schema = /; Type: SCHEMA;/; orphan = ENVIRON["orphans"] && / holdfast_(lease|new_tables|schema|drops); Type: (EVENT )?TRIGGER;/ }
        schema && /^CREATE SCHEMA "?public"?;$/ || orphan && /^(CREATE|ALTER| )/ { next }
        /^-- (Data for )?Name: / { preamble = 0; database = /; Type: DATABASE;/ }
        preamble && /^(DROP |ALTER .* DROP |SELECT pg_catalog.lo_unlink|(CREATE|ALTER|.* ON) TABLESPACE )/ { next }
        preamble && ($0 == "CREATE ROLE " ENVIRON["superuser"] ";" || $0 == "CREATE ROLE \"" ENVIRON["superuser"] "\";") { next }
        database && /^CREATE DATABASE "?(postgres|template1)"? / || /^SET default_tablespace = .*;$/ { next }
        database && /^CREATE DATABASE / { sub(/ TABLESPACE = .*;$/, ";") }
        database && /^CREATE DATABASE / && ENVIRON["foreign"] { sub(/( (LOCALE|LC_COLLATE|LC_CTYPE) = '[^']*')+/, " LOCALE = 'C'") }
        /^-- (Data for )?Name: / { view = ENVIRON["lenient"] && /; Type: MATERIALIZED VIEW DATA;/ }
        view && /^REFRESH MATERIALIZED VIEW .*;$/ {
            $0 = "DO $holdfast$ BEGIN " $0 " EXCEPTION WHEN syntax_error_or_access_rule_violation OR data_exception"
            $0 = $0 " OR integrity_constraint_violation OR object_not_in_prerequisite_state OR connection_exception OR plpgsql_error THEN END $holdfast$;"
        }
        { print }
        """#
}
