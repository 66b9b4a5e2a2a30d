import ConfigurationFile
import Cryptography
import Foundation
import Ports
import StoreEtcd
import TLS

extension EtcdSection {
    /// The settings that the store takes, with the password read.
    ///
    /// - Throws: ``PortError`` `.rejected` for a file that cannot be read, and for one half of what goes together.
    package var settings: EtcdSettings {
        get throws(PortError) {
            try EtcdSettings(
                endpoints: endpoints,
                trustFile: trust?.path,
                identity: try TLSConfiguration.Identity(certificate, key, of: "etcd"),
                account: try account
            )
        }
    }

    private var account: EtcdSettings.Account? {
        get throws(PortError) {
            switch (user, passwordFile) {
            case (nil, nil): return nil
            case (let user?, let path?):
                guard let data = FileManager.default.contents(atPath: path.path), data.count <= 4096 else {
                    throw PortError(
                        .rejected,
                        "\(path) cannot be read, or contains no password: check etcd.password_file"
                    )
                }
                let line = SavedValue.text(of: data).prefix { !$0.isNewline }
                return EtcdSettings.Account(user: user, password: Secret(line.utf8))
            case (nil, _), (_, nil):
                throw PortError(.rejected, "etcd.user and etcd.password_file go together: set both")
            }
        }
    }
}
