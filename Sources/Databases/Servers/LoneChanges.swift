/// How many rows of which tables lone transactions have changed, according to the server's log.
struct LoneChanges: Hashable {
    struct Rows: Hashable {
        var inserted = 0
        var changed = 0
        var deleted = 0
    }

    private let lone: RangeSet<Int>
    /// By the number of a table's file in a database (`pg_relation_filenode`), with the database's own number before it.
    private(set) var rows: [Relation: Rows] = [:]

    struct Relation: Hashable {
        var database: UInt32
        var file: UInt32
    }

    init(of commits: LoneCommits) { lone = commits.lone }

    /// The parts of the server whose records are needed.
    static let managers = ["Heap", "Heap2", "Sequence"]

    /// Reads a line of `pg_waldump`.
    mutating func take(_ line: String) {
        guard let record = LogRecord(line), lone.contains(Int(record.transaction)),
            let relation = Relation(record.deed), rows[relation] != nil || rows.count < Self.mostRelations
        else { return }
        // `MULTI_INSERT+INIT 5 tuples flags …`
        let words = record.deed.split(separator: " ", maxSplits: 2)
        switch words.first?.prefix(while: { $0 != "+" }) {
        case "INSERT": rows[relation, default: Rows()].inserted += 1
        case "MULTI_INSERT": rows[relation, default: Rows()].inserted += Int(words[1]) ?? 0
        case "UPDATE", "HOT_UPDATE": rows[relation, default: Rows()].changed += 1
        case "DELETE": rows[relation, default: Rows()].deleted += 1
        // Of a sequence.
        case "LOG": rows[relation, default: Rows()].changed += 1
        case _: break
        }
    }

    /// More than anybody would look through.
    private static let mostRelations = 2000
}

extension LoneChanges.Relation {
    /// From `… rel 1663/5/16385 …`; `nil` where it is one of the server's own.
    fileprivate init?(_ deed: Substring) {
        let numbers = LogRecord.relation(in: deed)
        guard numbers.count == 3, numbers[2] >= Self.firstOfUsers else { return nil }
        self.init(database: numbers[1], file: numbers[2])
    }

    /// PostgreSQL 15, `transam.h`, `FirstNormalObjectId`.
    private static let firstOfUsers: UInt32 = 16384
}
