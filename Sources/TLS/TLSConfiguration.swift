import Glibc

/// The files and rules for one side of TLS connections (RFC 8446).
package struct TLSConfiguration: Hashable, Sendable {
    /// The identity of this side: a certificate with its intermediate authorities, and its key; both PEM.
    package struct Identity: Hashable, Sendable {
        package let certificateFile: String
        package let keyFile: String

        package init(certificateFile: String, keyFile: String) {
            self.certificateFile = certificateFile
            self.keyFile = keyFile
        }
    }

    /// The authorities that the peer's certificate may come from.
    package enum Trust: Hashable, Sendable {
        /// Only those of a PEM file.
        case file(String)
        /// Those of the operating system, as for any web server.
        case system
        /// Peers need no certificate.
        case everyone
    }

    /// The oldest accepted version of TLS.
    package enum Version: Hashable, Sendable {
        case tls12, tls13
    }

    /// `nil` for a client without a certificate.
    package let identity: Identity?
    package let trust: Trust
    /// A PEM file of revocation lists, each signed by a trusted authority; `nil` without revocation lists.
    package let revocationListFile: String?
    package let minimumVersion: Version
    /// Whether each certificate of the trust file counts by itself, as with curl: also an intermediate authority, or the server's own.
    var needsNoRoot = false

    /// Both sides show certificates of the cluster's own authority; TLS 1.3 only.
    package static func mutual(
        identity: Identity,
        trustFile: String,
        revocationListFile: String? = nil
    ) -> TLSConfiguration {
        TLSConfiguration(
            identity: identity,
            trust: .file(trustFile),
            revocationListFile: revocationListFile,
            minimumVersion: .tls13
        )
    }

    /// A client of web servers, which checks the server's name; TLS 1.2 or newer.
    package static func web(trust: Trust = .system, identity: Identity? = nil) -> TLSConfiguration {
        TLSConfiguration(
            identity: identity,
            trust: trust,
            revocationListFile: nil,
            minimumVersion: .tls12,
            needsNoRoot: true
        )
    }

    /// A web server for browsers, which show no certificate; TLS 1.2 or newer.
    package static func site(identity: Identity) -> TLSConfiguration {
        TLSConfiguration(identity: identity, trust: .everyone, revocationListFile: nil, minimumVersion: .tls12)
    }
}

/// Identifies a version of a file.
struct FileStamp: Hashable {
    private let inode: UInt
    private let size: Int
    private let seconds: Int
    private let nanoseconds: Int

    /// `nil` if the file does not exist.
    init?(_ path: String) {
        var status = stat()
        guard stat(path, &status) == 0 else { return nil }
        inode = status.st_ino
        size = status.st_size
        seconds = status.st_mtim.tv_sec
        nanoseconds = status.st_mtim.tv_nsec
    }
}

extension TLSConfiguration {
    /// Those of all its files.
    var stamps: [FileStamp?] {
        let trustFile: String? = if case .file(let file) = trust { file } else { nil }
        let files = [identity?.certificateFile, identity?.keyFile, trustFile, revocationListFile]
        return files.compactMap(\.self).map(FileStamp.init)
    }
}
