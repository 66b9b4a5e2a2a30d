import Domain
import Driver
import DumpDriver
import Host
import Ports

/// Loads a dump of any format and origin into a new cluster. Its programs work in an empty directory of their own.
///
/// The dump may be hostile, so only programs at the place read it, and the files that they derive from it.
package struct DumpLoader: Sendable {
    package enum Form: Sendable {
        /// `reader` is a Bash command that decodes the file. Complete SQL ends with the comment `trailer`.
        case script(reader: String, trailer: String)
        case archive(jobs: Int)
    }

    /// What the schema of a dump says about its load.
    package struct Survey: Sendable {
        /// The files that ``DumpLoader/surveyProgram`` writes.
        fileprivate enum Mark: String, CaseIterable {
            case complete, connects, locales, orphans, serial, tablespace, views
            case publicSchema = "public"
        }

        fileprivate let marks: [Mark]
        /// Whether the place lacks the locale of its database, which then gets the C locale.
        package fileprivate(set) var lacksLocale: Bool = false
        /// Whether ``DumpLoader/createDatabase(_:)`` must precede the load.
        package fileprivate(set) var needsDatabase: Bool = false
    }

    /// Runs a command, and returns how it has ended, with the output that explains a failure.
    package typealias Runner = @Sendable (Command) async -> (CommandEnd, String)

    /// Whether the load fails without the dump's locale. A laptop often lacks it, which matters only for production.
    package var needsLocale: Bool = true
    /// Whether a materialized view whose query fails is left unpopulated instead.
    package var skipsBrokenViews: Bool = false
    /// Whether only the schema of an archive is loaded. A later load replaces it.
    package var omitsRows: Bool = false

    private let file: String
    private let form: Form
    private let superuser: String
    private let maintenance: String
    private let admin: String
    private let target: String
    private let place: Place
    private let runner: Runner

    /// `admin` connects to a database that no dump replaces, and `target` to that for a dump that names none.
    package init(
        file: String,
        form: Form,
        superuser: String,
        admin: String,
        target: String,
        at place: Place,
        runner: @escaping Runner
    ) {
        (self.file, self.form, self.superuser) = (ShellText.word(file), form, superuser)
        (self.admin, self.target) = (ShellText.word("--dbname=\(admin)"), ShellText.word("--dbname=\(target)"))
        (maintenance, self.place, self.runner) = (admin, place, runner)
    }

    /// Reads the dump without loading it. The file `roles` then creates the roles that it refers to.
    ///
    /// - Throws: ``PortError/Code/damaged`` if it is truncated.
    package func survey() async throws(PortError) -> Survey {
        let source: String
        var (trailer, isArchive): (String, Bool) = ("-- PostgreSQL database dump complete", false)
        switch form {
        case .script(let reader, let end): (source, trailer) = ("{ \(reader)\n} <\(file)", end)
        case .archive:
            // --schema-only omits the owners and privileges of large objects. Their contents are in other entries, named BLOBS.
            try await run("pg_restore --list \(file) | sed -En '/^[0-9; ]* (BLOB|ACL - LARGE OBJECTS?) /p' >list")
            source = """
                { pg_restore --create --schema-only --file=- \(file)
                [ ! -s list ] || pg_restore --use-list=list --file=- \(file); }
                """
            isArchive = true
        }
        try await run("\(source) | \(awk(Self.surveyProgram, ["trailer": trailer])) >roles")
        let names: [String] = try await run("echo *").fields(separatedBy: " ")
        var found = Survey(marks: Survey.Mark.allCases.filter { names.contains($0.rawValue) })
        guard isArchive || found.marks.contains(.complete) else { throw PortError(.damaged, "the dump is truncated") }
        if !needsLocale, found.marks.contains(.locales) {
            found.lacksLocale = try await !run("xargs -d '\\n' -I {} env LC_ALL={} locale <locales >/dev/null").isEmpty
        }
        found.needsDatabase = isArchive ? found.lacksLocale : !found.marks.contains(.connects)
        return found
    }

    /// Creates the database of `target`, in the encoding of the dump.
    package func createDatabase(_ name: String) async throws(PortError) {
        guard name != "postgres" else { return }
        let encoding: String = try await run("cat encoding")
        let options: [String] = [
            "--template=template0", "--encoding=\(encoding)", "--locale=\(encoding == "UTF8" ? "C.UTF-8" : "C")", "--",
            name,
        ]
        try await run(ShellText.line(["createdb", "--maintenance-db=\(maintenance)"] + options))
    }

    /// - Throws: ``PortError/Code/damaged`` if the dump is truncated.
    package func load(after survey: Survey) async throws(PortError) {
        switch form {
        case .archive(let jobs): try await loadArchive(survey, jobs: survey.marks.contains(.serial) ? 1 : jobs)
        case .script(let reader, _):
            let flags: [String: Bool] = [
                "orphans": survey.marks.contains(.orphans), "foreign": survey.lacksLocale, "lenient": skipsBrokenViews,
            ]
            let client: String = "\(Self.psql) -v VERBOSITY=terse \(survey.marks.contains(.connects) ? admin : target)"
            try await run("{ \(reader)\n} <\(file) | \(filter(flags)) 2>/dev/null | \(client)")
        }
    }

    private func loadArchive(_ survey: Survey, jobs: Int) async throws(PortError) {
        // Even with --schema-only, pg_restore refreshes materialized views, whose queries may need rows.
        let skipsViews: Bool = (skipsBrokenViews || omitsRows) && survey.marks.contains(.views)
        // A new database has the schema `public` already, so only its owner is restored.
        let omitted: [String] = [
            (survey.marks.contains(.publicSchema), "SCHEMA - public "), (skipsViews, Self.views),
            (survey.marks.contains(.orphans), "(EVENT )?TRIGGER .* holdfast_(lease|new_tables) "),
        ].filter(\.0).map { "/^[0-9; ]* \($0.1)/d" }
        var options: String = survey.lacksLocale ? target : "--create \(admin)"
        if omitsRows { options += " --schema-only" }
        if !omitted.isEmpty {
            try await run("pg_restore --create --list \(file) | sed -E '\(omitted.joined(separator: ";"))' >list")
            options += " --use-list=list"
        }
        // --no-tablespaces does not apply to CREATE DATABASE, so the default tablespace borrows the name.
        if survey.marks.contains(.tablespace) { try await run("\(Self.psql) \(admin) -f tablespace") }
        async let defect: PortError? = defectOfDataFiles()
        do throws(PortError) {
            try await run(
                "exec pg_restore \(options) --clean --if-exists --no-tablespaces --exit-on-error --jobs=\(jobs) \(file)"
            )
        } catch {
            throw await defect ?? error
        }
        if let defect = await defect { throw defect }
        if survey.marks.contains(.tablespace) {
            try await run(
                #"\#(Self.psql) \#(admin) -c "UPDATE pg_tablespace SET spcname = 'pg_default' WHERE oid = 1663""#
            )
        }
        let client: String = "\(Self.psql) \(survey.lacksLocale ? target : "\(admin) -f connects")"
        if survey.marks.contains(.publicSchema) { try await run("\(client) -f public") }
        guard skipsViews, !omitsRows else { return }
        try await run("pg_restore --list \(file) | sed -n '/^[0-9; ]* \(Self.views)/p' >list")
        try await run("pg_restore --use-list=list --file=- \(file) | \(filter(["lenient": true])) | \(client) -f -")
    }

    /// In the directory format, `pg_restore` may take the end of a truncated file for the end of the table.
    private func defectOfDataFiles() async -> PortError? {
        let parts: String = "find -H \(file) -mindepth 1 -maxdepth 1 -name"
        let tests: [String] = [("gz", "gzip"), ("zst", "zstd"), ("lz4", "lz4 -m")].map { suffix, program in
            "! command -v \(program.prefix { $0 != " " }) >/dev/null || \(parts) '*.dat.\(suffix)' -exec \(program) -tq {} +"
        }
        let ending: String = #"for part; do [ -z "$(tail -c 2 "$part")" ] || echo "${part##*/}"; done"#
        do throws(PortError) {
            let cut: String = try await run(
                (tests + ["\(parts) '[0-9]*.dat' -exec sh -c '\(ending)' sh {} +"]).joined(separator: "\n")
            )
            return cut.isEmpty ? nil : PortError(.damaged, "\(cut) is truncated")
        } catch {
            return error
        }
    }

    private func filter(_ flags: [String: Bool]) -> String {
        var variables: [String: String] = ["orphans": "", "foreign": "", "superuser": superuser]
        for (name, isSet) in flags { variables[name] = isSet ? "yes" : "" }
        return awk(Self.filterProgram, variables)
    }

    private func awk(_ program: String, _ variables: [String: String]) -> String {
        ShellText.line(["env"] + variables.map { "\($0)=\($1)" }.sorted() + ["awk", program])
    }

    /// Runs a pipeline, and returns the last lines of its output.
    @discardableResult
    private func run(_ pipeline: String) async throws(PortError) -> String {
        let (end, output): (CommandEnd, String) = await runner(
            place.command(["bash", "-euo", "pipefail", "-c", pipeline])
        )
        guard end == .exited(0) else {
            throw PortError(.rejected, output.isEmpty ? "the load: \(end.summary)" : output)
        }
        return output
    }

    private static let psql: String = "psql -Xq -o /dev/null -v ON_ERROR_STOP=1"
    private static let views: String = "MATERIALIZED VIEW DATA "
}
