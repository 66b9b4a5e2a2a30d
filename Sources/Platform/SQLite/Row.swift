import CSQLite

/// A copy of one row of a result.
package struct Row: Sendable {
    let names: [String]
    let cells: [Cell]

    /// `nil` if the result has no such column.
    package subscript(column: String) -> Cell? { names.firstIndex(of: column).map { cells[$0] } }
}

/// A value in one of SQLite's storage classes. Holdfast stores no floating-point numbers; one is read as text.
package enum Cell: Hashable, Sendable {
    case null
    case integer(Int64)
    case text(String)
    case blob([UInt8])

    init(of statement: OpaquePointer?, at column: Int32) {
        func bytes() -> UnsafeRawBufferPointer {
            let start: UnsafeRawPointer? = sqlite3_column_blob(statement, column)
            let count: Int32 = start == nil ? 0 : sqlite3_column_bytes(statement, column)
            return UnsafeRawBufferPointer(start: start, count: Int(count))
        }
        switch sqlite3_column_type(statement, column) {
        case SQLITE_NULL: self = .null
        case SQLITE_INTEGER: self = .integer(sqlite3_column_int64(statement, column))
        case SQLITE_BLOB: self = .blob(Array(bytes()))
        default: self = .text(String(decoding: bytes(), as: UTF8.self))
        }
    }

    /// Returns SQLite's result code.
    func bind(to statement: OpaquePointer?, at index: Int32) -> Int32 {
        let copy: sqlite3_destructor_type? = holdfast_sqlite_transient()
        return switch self {
        case .null: sqlite3_bind_null(statement, index)
        case .integer(let number): sqlite3_bind_int64(statement, index, number)
        case .text(let text): sqlite3_bind_text(statement, index, text, Int32(clamping: text.utf8.count), copy)
        // An empty array need not have an address, which SQLite would take for NULL.
        case .blob([]): sqlite3_bind_zeroblob(statement, index, 0)
        case .blob(let bytes): sqlite3_bind_blob64(statement, index, bytes, UInt64(bytes.count), copy)
        }
    }
}

/// A type that a column can hold.
package protocol ColumnValue {
    /// `nil` for another storage class.
    init?(cell: Cell)
    var cell: Cell { get }
}

extension Int64: ColumnValue {
    package init?(cell: Cell) {
        guard case .integer(let number) = cell else { return nil }
        self = number
    }

    package var cell: Cell { .integer(self) }
}

extension Bool: ColumnValue {
    package init?(cell: Cell) {
        guard case .integer(let number) = cell else { return nil }
        self = number != 0
    }

    package var cell: Cell { .integer(self ? 1 : 0) }
}

extension String: ColumnValue {
    package init?(cell: Cell) {
        guard case .text(let text) = cell else { return nil }
        self = text
    }

    package var cell: Cell { .text(self) }
}

extension [UInt8]: ColumnValue {
    /// Text counts too, so that a damaged type flag does not hide intact bytes.
    package init?(cell: Cell) {
        switch cell {
        case .blob(let bytes): self = bytes
        case .text(let text): self = Array(text.utf8)
        case .null, .integer: return nil
        }
    }

    package var cell: Cell { .blob(self) }
}
