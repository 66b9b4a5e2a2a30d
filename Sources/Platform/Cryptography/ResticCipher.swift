import COpenSSL

/// Encrypts as restic does, with a key that scrypt derives from a password (restic's design document, "Keys, Encryption
/// and MAC").
package struct ResticCipher {
    /// The parameters of scrypt (RFC 7914).
    package struct Cost: Sendable {
        package let n: UInt64
        package let r: UInt64
        package let p: UInt64

        package init(n: UInt64, r: UInt64, p: UInt64) { (self.n, self.r, self.p) = (n, r, p) }
    }

    /// The key of AES-256, followed by the `k` and the `r` of Poly1305-AES.
    private var keys: [UInt8] = [UInt8](repeating: 0, count: 64)

    package init(password: Secret, salt: [UInt8], cost: Cost) throws(CryptographyError) {
        LibCrypto.start()
        let text: [CChar] = password.bytes.map { CChar(truncatingIfNeeded: $0) }
        guard EVP_PBE_scrypt(text, text.count, salt, salt.count, cost.n, cost.r, cost.p, 0, &keys, 64) == 1 else {
            throw .library("no scrypt")
        }
    }

    /// A random nonce, the ciphertext, and its Poly1305-AES code.
    package func seal(_ message: Secret) throws(CryptographyError) -> [UInt8] {
        let nonce: [UInt8] = (0..<16).map { _ in .random(in: 0...255) }
        let ciphertext: [UInt8] = try Self.encrypt(message.bytes, by: EVP_aes_256_ctr(), keys[..<32], nonce)
        var code: [UInt8] = [UInt8](repeating: 0, count: 16)
        // In counter mode, a block of zeros becomes the encrypted nonce.
        let key: [UInt8] = try keys[48...] + Self.encrypt(code, by: EVP_aes_128_ctr(), keys[32..<48], nonce)
        guard EVP_Q_mac(nil, "POLY1305", nil, nil, nil, key, 32, ciphertext, ciphertext.count, &code, 16, nil) != nil
        else { throw .library("no Poly1305") }
        return nonce + ciphertext + code
    }

    private static func encrypt(_ text: [UInt8], by cipher: OpaquePointer?, _ key: ArraySlice<UInt8>, _ nonce: [UInt8])
        throws(CryptographyError) -> [UInt8]
    {
        guard let context = EVP_CIPHER_CTX_new() else { throw .library("no AES") }
        defer { EVP_CIPHER_CTX_free(context) }
        var (result, count): ([UInt8], Int32) = (text, 0)
        guard EVP_EncryptInit_ex(context, cipher, nil, Array(key), nonce) == 1,
            EVP_EncryptUpdate(context, &result, &count, text, Int32(clamping: text.count)) == 1, count == text.count
        else { throw .library("no AES") }
        return result
    }
}
