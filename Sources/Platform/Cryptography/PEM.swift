import COpenSSL
import Glibc

/// Small text files on disk: certificates, keys, revocation lists and their like.
package enum PEMFile {
    /// Who may read a file.
    package enum Access: mode_t, Sendable {
        case ownerOnly = 0o600
        case everyone = 0o644
    }

    /// The most that is read: thousands of certificates fit, an endless device does not.
    package static let largestSize = 4 << 20

    /// Reads a whole file of at most ``largestSize`` bytes.
    ///
    /// - Throws: ``CryptographyError`` that names the file.
    package static func read(_ path: String) throws(CryptographyError) -> [UInt8] {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw failure("cannot read", path) }
        defer { close(file) }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16_384)
        while true {
            let count = Glibc.read(file, &chunk, chunk.count)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw failure("cannot read", path) }
            guard count > 0 else { return bytes }
            bytes += chunk.prefix(count)
            guard bytes.count <= largestSize else {
                let reason =
                    "is larger than \(largestSize >> 20) MiB, which is too large: name the right file, or shorten it"
                throw CryptographyError(.file, "\(path) \(reason)")
            }
        }
    }

    /// Makes a new file, durably. One that is there already stays as it is and is an error.
    ///
    /// - Throws: ``CryptographyError`` that names the file.
    package static func create(_ path: String, _ contents: String, access: Access) throws(CryptographyError) {
        try write(path, Array(contents.utf8), access)
        try synchronizeFolder(of: path)
    }

    /// Makes a new key file that only its owner may read, durably. One that is there already is an error.
    ///
    /// - Throws: ``CryptographyError`` that names the file.
    package static func create(_ path: String, _ contents: Secret) throws(CryptographyError) {
        try write(path, contents.bytes, .ownerOnly)
        try synchronizeFolder(of: path)
    }

    /// Replaces a file in one step, durably: readers see the old or the new contents.
    ///
    /// - Throws: ``CryptographyError`` that names the file, which is then unchanged.
    package static func replace(_ path: String, _ contents: String, access: Access) throws(CryptographyError) {
        let fresh = "\(path).new"
        unlink(fresh)
        try write(fresh, Array(contents.utf8), access)
        guard rename(fresh, path) == 0 else {
            let reason = failure("cannot replace", path)
            unlink(fresh)
            throw reason
        }
        try synchronizeFolder(of: path)
    }

    private static func write(_ path: String, _ bytes: [UInt8], _ access: Access) throws(CryptographyError) {
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, access.rawValue)
        guard file >= 0 else { throw failure("cannot create", path) }
        // The umask may have removed rights; a certificate must be readable anyway.
        let isWritten = fchmod(file, access.rawValue) == 0 && write(bytes, to: file) && fsync(file) == 0
        let reason = isWritten ? nil : failure("cannot write", path)
        close(file)
        guard let reason else { return }
        unlink(path)
        throw reason
    }

    private static func write(_ bytes: [UInt8], to file: Int32) -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
            if count < 0 && errno != EINTR { return false }
            rest = rest.dropFirst(max(0, count))
        }
        return true
    }

    /// A new name is durable only when the folder that holds it is.
    private static func synchronizeFolder(of path: String) throws(CryptographyError) {
        let name = path.lastIndex(of: "/").map { path[...$0] } ?? "."
        let folder = open(String(name), O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw failure("cannot open", String(name)) }
        defer { close(folder) }
        guard fsync(folder) == 0 else { throw failure("cannot write", String(name)) }
    }

    private static func failure(_ what: String, _ path: String) -> CryptographyError {
        CryptographyError(.file, "\(what) \(path): \(String(cString: strerror(errno)))")
    }
}

/// Passes PEM text between Swift and libcrypto.
package enum PEM {
    /// Reads every object of one kind from a PEM text, in order; other kinds between them are skipped.
    ///
    /// - Throws: ``CryptographyError`` when an object is damaged. No object at all is an empty list.
    package static func readAll(
        _ pem: [UInt8],
        _ what: String,
        with read: (OpaquePointer) -> OpaquePointer?,
        _ body: (OpaquePointer) throws(CryptographyError) -> Void
    ) throws(CryptographyError) {
        let memory = try copy(pem, what)
        defer { BIO_free(memory) }
        while let object = read(memory) { try body(object) }
        let end = ERR_peek_last_error()
        guard ERR_GET_LIB(end) == ERR_LIB_PEM && ERR_GET_REASON(end) == PEM_R_NO_START_LINE else {
            throw .malformed("not \(what) in PEM form")
        }
        ERR_clear_error()
    }

    /// Gives libcrypto a copy of the text to read from, which the caller frees.
    ///
    /// `BIO_new_mem_buf` would keep the array's address, and that is valid only during the call.
    static func copy(_ pem: [UInt8], _ what: String) throws(CryptographyError) -> OpaquePointer {
        LibCrypto.start()
        ERR_clear_error()
        guard let count = Int32(exactly: pem.count), let memory = BIO_new(BIO_s_secmem()) else {
            throw .library("cannot read \(what)")
        }
        guard count == 0 || BIO_write(memory, pem, count) == count else {
            BIO_free(memory)
            throw .library("cannot read \(what)")
        }
        // The end of the text is the end: no more will come.
        BIO_ctrl(memory, BIO_C_SET_BUF_MEM_EOF_RETURN, 0, nil)
        return memory
    }

    /// Collects what libcrypto writes.
    ///
    /// - Throws: ``CryptographyError`` when it writes nothing.
    package static func write(
        _ what: String,
        with write: (OpaquePointer) -> Int32
    ) throws(CryptographyError) -> [UInt8] {
        LibCrypto.start()
        ERR_clear_error()
        // Memory from the secure type is wiped when it is freed: a private key may pass through it.
        guard let memory = BIO_new(BIO_s_secmem()) else { throw .library("cannot write \(what)") }
        defer { BIO_free(memory) }
        guard write(memory) == 1 else { throw .library("cannot write \(what)") }
        let count = BIO_ctrl_pending(memory)
        return [UInt8](unsafeUninitializedCapacity: count) { buffer, written in
            written = max(0, Int(BIO_read(memory, buffer.baseAddress, Int32(count))))
        }
    }
}
