import Domain
import DumpDriver
import Ports

/// What a server's collections contain. Backups store these digests: a change needs another dialect.
extension MongoDBServer {
    /// The fingerprints of a server that nobody writes to.
    func fingerprints() async throws(PortError) -> Fingerprints {
        Fingerprints(try await schema() + documents(at: .rest))
    }

    /// The options and the indexes of each collection and view. One that is dropped meanwhile is left out.
    func schema() async throws(PortError) -> [Fingerprints.Entry] {
        // A load changes the types of numbers, the order of options, and the version of an index.
        let found: [[String]] = try await patient.ask(
            """
            const all = [], dialect = (isLegacy ? 'mongo-' : 'mongosh-') + run(admin, {buildInfo: 1}).version;
            function plain(key, value) {
                const given = this[key];
                if (given instanceof RegExp) return String(given);
                return given && typeof given.toNumber === 'function' ? given.toNumber() : value;
            }
            function text(object) {
                const keys = Object.keys(object).filter(key => !['v', 'ns', 'background'].includes(key)).sort();
                return JSON.stringify(keys.map(key => [key, object[key]]), plain);
            }
            for (const name of ownDatabases()) {
                const database = server.getDB(name), collections = database.getCollectionInfos();
                for (const one of collections) {
                    if (one.name.startsWith('system.')) continue;
                    let indexes = [];
                    try {
                        if (one.type !== 'view') indexes = run(database, {listIndexes: one.name}).cursor.firstBatch;
                    } catch (error) { continue; }
                    const label = name + '.' + one.name + (one.type === 'view' ? ' (view)' : '');
                    all.push([label, '0', text(one.options) + indexes.map(text).sort().join(''), dialect]);
                }
            }
            return all;
            """
        )
        return Self.entries(.schema, found)
    }

    /// When documents are read.
    enum Moment {
        /// Now, on a server that expires none.
        case rest
        /// Now, without the collections whose documents expire: the server does not count that as a write.
        case idle
        /// At that timestamp of the oplog.
        case snapshot(seconds: UInt32, ordinal: UInt32)
    }

    /// The number of documents of each collection, and the sums of their sizes and hashes. A collection that cannot be
    /// read so has no entry: the server may be too old, or have discarded the snapshot.
    ///
    /// The hash is that of a hashed index, which sees only the integer part of a number. The server's only exact one,
    /// `dbHash`, blocks writes.
    func documents(at moment: Moment) async throws(PortError) -> [Fingerprints.Entry] {
        let argument: [String] =
            switch moment {
            case .rest: ["rest"]
            case .idle: ["idle"]
            case .snapshot(let seconds, let ordinal): ["snapshot", "\(seconds)", "\(ordinal)"]
            }
        let found: [[String]] = try await patient.ask(
            """
            const all = [], dialect = run(admin, {buildInfo: 1}).version.split('.').slice(0, 2).join('.');
            const sums = {_id: null, n: {$sum: 1}, size: {$sum: {$toDecimal: {$bsonSize: '$$ROOT'}}},
                hash: {$sum: {$toDecimal: {$toHashedIndexKey: '$$ROOT'}}}};
            const shown = {n: {$toString: '$n'}, digest: {$concat: [{$toString: '$size'}, ' ', {$toString: '$hash'}]}};
            for (const name of ownDatabases()) {
                const database = server.getDB(name), collections = database.getCollectionInfos();
                for (const one of collections) {
                    if (one.type === 'view' || one.name.startsWith('system.')) continue;
                    const command = {aggregate: one.name, pipeline: [{$group: sums}, {$project: shown}], cursor: {}};
                    if (argument[0] === 'snapshot') {
                        const t = Number(argument[1]), i = Number(argument[2]);
                        command.readConcern = {level: 'snapshot', atClusterTime: isLegacy ? Timestamp(t, i) : Timestamp({t: t, i: i})};
                    }
                    try {
                        // Without a majority, a snapshot is never ready.
                        if (command.readConcern) run(database, {find: one.name, limit: 1, projection: {_id: 1}, readConcern: command.readConcern, maxTimeMS: 10000});
                        if (argument[0] === 'idle') {
                            const indexes = run(database, {listIndexes: one.name}).cursor.firstBatch;
                            if (indexes.concat([one.options]).some(part => 'expireAfterSeconds' in part)) continue;
                        }
                        const row = run(database, command).cursor.firstBatch[0] || {n: '0', digest: ''};
                        all.push([name + '.' + one.name, row.n, row.digest, dialect]);
                    } catch (error) {
                        if (/exceeded time limit/.test(error.message)) return all;
                    }
                }
            }
            return all;
            """,
            argument: argument
        )
        return Self.entries(.rows, found)
    }

    /// The timestamp of the last entry of the oplog, from the end of an archive. Only in the entry itself do the fields
    /// `ts`, `t` and `v` follow each other, and they come after its document.
    static func endOfOplog(in tail: [UInt8]) -> Moment? {
        func number(at index: Int) -> UInt32 { tail[index..<index + 4].reversed().reduce(0) { $0 << 8 | UInt32($1) } }
        let start: Int? = tail.indices.dropLast(26).last { index in
            tail[index...].starts(with: "\u{11}ts\0".utf8) && tail[(index + 12)...].starts(with: "\u{12}t\0".utf8)
                && tail[(index + 24)...].starts(with: "v\0".utf8)
        }
        return start.map { .snapshot(seconds: number(at: $0 + 8), ordinal: number(at: $0 + 4)) }
    }

    /// From the name, the amount, a text and the dialect.
    private static func entries(_ kind: Fingerprints.Kind, _ rows: [[String]]) -> [Fingerprints.Entry] {
        rows.filter { $0.count == 4 }.compactMap { row in
            let name: String = row[0].utf8.map { String(Int($0) + 256, radix: 16).dropFirst() }.joined()
            let digest = String(row[2].fingerprint, radix: 36)
            return Fingerprints.Entry(fields: [kind.rawValue, name, row[1], digest, row[3]])
        }
    }
}
