import Cryptography
import Domain
import Glibc
import Logging
import Ports
import TLS

// A certificate that works is never replaced by one that does not.
extension TLSContext {
    /// Whether its files have changed, and can be loaded without an operator watching.
    ///
    /// - Throws: why the changed files must not be used. A copy may still be in progress.
    package func hasUsableNewerFiles() throws -> Bool {
        guard hasNewerFiles else { return false }
        let newer = try TLSContext(configuration)
        // A new revocation list applies even if it revokes this side.
        if newer.certificate != certificate || newer.authorities != authorities { try requireReplaceable(by: newer) }
        return true
    }

    private func requireReplaceable(by newer: TLSContext) throws {
        guard newer.certificate?.uris == certificate?.uris else {
            let file: String = newer.configuration.identity?.certificateFile ?? ""
            throw PortError(
                .rejected,
                "\(file) has another identity: install the right certificate, or restart the program"
            )
        }
        _ = try CertificateProof.prove(newer, to: newer)
    }

    /// Renews the certificate with a new key. Both go into one file, which a crash or a full disk leaves either old or new.
    ///
    /// - Parameters:
    ///   - logger: gets a line on success.
    ///   - sign: turns the request into the renewed chain.
    ///   - verify: throws if the result must not be used.
    /// - Throws: why nothing has changed.
    package func renew(
        _ logger: Logger,
        sign: (String) async throws -> String,
        verify: (TLSContext) async throws -> Void = { _ in }
    ) async throws {
        guard let identity = configuration.identity, let file = identity.renewedFile else { return }
        let key: PrivateKey = try PrivateKey.generate()
        let text: String = try await sign(try identity.renewalRequest(for: key)) + key.pem().text
        try await replace(file, with: text, keyFile: nil, logger, verify: verify)
    }

    /// Renews the certificate in its own file, which may be a link, and keeps its key: etcd reads the two files separately for each
    /// connection.
    package func renewInPlace(_ logger: Logger, sign: (String) throws -> String) async throws {
        guard let identity = configuration.identity else { return }
        guard let target = realpath(identity.certificateFile, nil) else {
            throw PortError(.unavailable, "\(identity.certificateFile) is missing: run this host's bundle again")
        }
        let file = String(cString: target)
        free(target)
        let text: String = try sign(try identity.renewalRequest(for: nil))
        try await replace(file, with: text, keyFile: identity.keyFile, logger) { _ in }
    }

    /// Without `keyFile`, the text contains the key.
    private func replace(
        _ file: String,
        with text: String,
        keyFile: String?,
        _ logger: Logger,
        verify: (TLSContext) async throws -> Void
    ) async throws {
        let access: PEMFile.Access = keyFile == nil ? .ownerOnly : .everyone
        let draft: String = file + ".candidate"
        defer { unlink(draft) }
        try await Self.write(text, to: draft, access)
        var trial: TLSConfiguration = configuration
        trial.identity = TLSConfiguration.Identity(certificateFile: draft, keyFile: keyFile ?? draft)
        let candidate = try TLSContext(trial)
        try requireReplaceable(by: candidate)
        guard let renewed = candidate.certificate, let certificate, renewed.notAfter > certificate.notAfter else {
            throw PortError(.rejected, "the renewed certificate would not last longer: check the clocks")
        }
        try await verify(candidate)
        guard !hasNewerFiles else {
            throw PortError(.conditionFailed, "the certificate files have changed, and are not loaded yet")
        }
        try await Self.write(text, to: file, access)
        logger.notice("certificate renewed", metadata: ["file": "\(file)", "expires": "\(renewed.notAfter)"])
    }

    private static func write(_ text: String, to file: String, _ access: PEMFile.Access) async throws {
        try await DedicatedThread.run { try PEMFile.replace(file, text, access: access) }
    }
}

extension TLSConfiguration.Identity {
    /// Without a key, the installed one is certified again.
    fileprivate func renewalRequest(for key: PrivateKey?) throws(CryptographyError) -> String {
        let installed = try PrivateKey(pem: Secret(try PEMFile.read(keyFile)))
        return try Renewal.request(
            for: key ?? installed,
            renewing: try PEMFile.read(certificateFile),
            originalKey: installed
        )
    }
}

extension Certificate {
    /// Leaves a dozen attempts before the renewal is overdue.
    package var maxRenewalBackoff: Duration { min(original.lifetime / 50, .seconds(3600)) }
}
