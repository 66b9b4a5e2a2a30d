/// Queries that print a server's roles as a psql script for another server.
enum RoleScript {
    /// Creates the missing roles. Existing ones keep their passwords and memberships.
    static let missingRoles: String = "SELECT \(beginning().sqlLiteral); \(creation)\nSELECT 'COMMIT;';"

    /// Also gives existing roles their logins. Its output must follow ``beginning(overPlaceholders:)``.
    static let rolesAndLogins: String = #"""
        \#(creation)
        SELECT format('ALTER ROLE %I LOGIN PASSWORD %L;', rolname, rolpassword)
            || format('UPDATE pg_authid SET rolvaliduntil = %L WHERE rolname = %L;', rolvaliduntil, rolname) FROM pg_authid WHERE rolcanlogin;
        SELECT 'COMMIT;';
        """#

    /// A query for the statements that give logins their privileges on PostgreSQL's own functions.
    static let builtInFunctionGrants: String = """
        SELECT format('GRANT EXECUTE ON FUNCTION pg_catalog.%I(%s) TO %I;', proname, pg_get_function_identity_arguments(p.oid), rolname)
        FROM pg_proc p, aclexplode(proacl) JOIN pg_roles r ON r.oid = grantee
        WHERE p.oid < 16384 AND pronamespace = 'pg_catalog'::regnamespace AND rolcanlogin AND NOT rolsuper
        """

    /// The roles in the copy of a `pg_dump` file are placeholders: they have nothing but a name.
    static func beginning(overPlaceholders: Bool = false) -> String {
        let known: String = "SELECT rolname FROM pg_roles\(overPlaceholders ? " WHERE rolname ~ '^pg_'" : "")"
        return "SET search_path = pg_catalog, pg_temp; BEGIN READ WRITE; CREATE TEMP TABLE known AS \(known);\n"
    }

    /// Since PostgreSQL 16, a membership has more options, and a row for each grantor.
    private static let creation: String = #"""
        SET datestyle = ISO;
        SELECT format('SELECT %L WHERE to_regrole(%L) IS NULL \gexec', format('CREATE ROLE %I', rolname), oid::regrole)
            FROM pg_roles WHERE rolname !~ '^pg_';
        SELECT format('SELECT %L WHERE %L NOT IN (TABLE known) \gexec', statement, rolname) FROM (
            SELECT 1, rolname, concat_ws(' ', format('ALTER ROLE %I PASSWORD %L CONNECTION LIMIT %s', rolname, rolpassword, rolconnlimit),
                CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END,
                CASE WHEN rolcreaterole THEN 'CREATEROLE' END, CASE WHEN rolcreatedb THEN 'CREATEDB' END,
                CASE WHEN rolcanlogin THEN 'LOGIN' END, CASE WHEN rolreplication THEN 'REPLICATION' END,
                CASE WHEN rolbypassrls THEN 'BYPASSRLS' END, 'VALID UNTIL ' || quote_literal(rolvaliduntil)) FROM pg_authid
            UNION ALL SELECT 2, rolname, format('GRANT %s TO %s %s', roleid::regrole, member::regrole,
                'WITH ' || nullif(concat_ws(', ', CASE WHEN bool_or(admin_option) THEN 'ADMIN OPTION' END,
                    'INHERIT ' || max(to_jsonb(m) ->> 'inherit_option'), 'SET ' || max(to_jsonb(m) ->> 'set_option')), ''))
                FROM pg_auth_members m JOIN pg_authid a ON a.oid IN (member, roleid) GROUP BY rolname, roleid, member
            UNION ALL SELECT 3, rolname, format('ALTER ROLE %1$s RESET ALL; INSERT INTO pg_db_role_setting VALUES (0, %1$L::regrole, %2$L)',
                setrole::regrole, setconfig) FROM pg_db_role_setting JOIN pg_authid a ON a.oid = setrole WHERE setdatabase = 0
        ) AS statements (step, rolname, statement) ORDER BY step;
        SELECT to_regclass('pg_catalog.pg_parameter_acl') IS NOT NULL AS has_parameter_acl \gset
        \if :has_parameter_acl
        SELECT format('SELECT %1$L WHERE %2$L NOT IN (TABLE known) AND (strpos(%3$L, ''.'') > 0 OR %3$L IN (SELECT lower(name) FROM pg_settings)) \gexec',
            format('GRANT %s ON PARAMETER %I TO %I %s', privilege_type, parname, rolname, CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END),
            rolname, parname) FROM pg_parameter_acl, aclexplode(paracl) JOIN pg_authid a ON a.oid = grantee WHERE grantee <> grantor;
        \endif
        """#
}
