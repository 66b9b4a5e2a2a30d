import SQLite
import Testing

struct DatabaseTests {
    private let file: DatabaseFile

    init() throws {
        file = try DatabaseFile(path: ":memory:")
        try file.write { try $0.execute(sql: "CREATE TABLE t (v UNIQUE); CREATE TABLE child (v REFERENCES t (v))") }
    }

    private func stored() throws -> [Cell?] {
        try file.read { try $0.rows(sql: "SELECT v FROM t ORDER BY rowid").map { $0["v"] } }
    }

    @Test func valuesAreReadBackAsTheyWereBound() throws {
        let values: [(any ColumnValue)?] = [nil, Int64.min, true, "", "ü\0'", [UInt8](), [0, 255] as [UInt8]]
        try file.write { for value in values { try $0.execute(sql: "INSERT INTO t VALUES (?)", arguments: [value]) } }
        let cells: [Cell?] = [
            .null, .integer(.min), .integer(1), .text(""), .text("ü\0'"), .blob([]), .blob([0, 255]),
        ]
        #expect(try stored() == cells)
    }

    @Test func violatedForeignKeyRollsTheTransactionBack() throws {
        let error = #expect(throws: DatabaseError.self) {
            try file.write { try $0.execute(sql: "INSERT INTO t VALUES (1); INSERT INTO child VALUES (2)") }
        }
        #expect(error?.kind == .constraintViolated)
        #expect(try stored().isEmpty)
    }

    @Test func nothingCommitsAfterSQLiteHasEndedTheTransaction() throws {
        #expect(throws: DatabaseError.self) {
            try file.write { database in
                try? database.execute(sql: "INSERT OR ROLLBACK INTO t VALUES (1), (1)")
                try database.execute(sql: "INSERT INTO t VALUES (2)")
            }
        }
        #expect(try stored().isEmpty)
    }

    @Test func missingArgumentIsNotStoredAsNull() {
        #expect(throws: DatabaseError.self) {
            try file.write { try $0.execute(sql: "INSERT INTO t VALUES (?)", arguments: []) }
        }
    }

    @Test func closedDatabaseRefusesStatementsAndClosesAgain() throws {
        try file.close()
        #expect(throws: DatabaseError.self) { try stored() }
        try file.close()
    }
}
