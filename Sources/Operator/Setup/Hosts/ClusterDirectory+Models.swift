import Client
import Domain
import FoundationEssentials

// Stores the model of each host beside its bundle. The bundles say which hosts there are.
extension ClusterDirectory {
    static let modelsFolder: String = "hosts.d"

    func modelFolder(_ host: String) -> String { "\(path)/\(Self.modelsFolder)/\(host)" }

    /// The models of all hosts.
    func hosts() throws(CommandFailure) -> [HostModel] {
        var models: [HostModel] = []
        for file in files(in: "hosts") {
            let host = String(file.split(separator: "/").last ?? "")
            guard !host.hasPrefix("."), try TextFile.read(file).contains(HostModel.heading(of: host)) else { continue }
            models.append(try model(of: host))
        }
        return models
    }

    /// It comes from the bundle unless that is as it was generated.
    func model(of host: some CustomStringConvertible) throws(CommandFailure) -> HostModel {
        let (file, folder): (String, String) = (bundleFile(host), modelFolder(host.description))
        let bundle: String = try TextFile.read(file)
        if let stamp = try? TextFile.read("\(folder)/\(Self.stampFile)").split(whereSeparator: \.isWhitespace) {
            let stored: HostModel = try storedModel(in: folder)
            if stamp.first == "\(bundle.fingerprint)" || stored.bundle == bundle { return stored }
            guard try stamp.last == "\(stored.fingerprint())" else {
                throw CommandFailure(
                    .refused,
                    "both \(file) and \(folder) have been edited: make all your changes in the first, and remove the second"
                )
            }
        }
        return try BundleReader(bundle, at: file, host: host.description, application: try setUp()?.application).model
    }

    /// Stores it, and generates its bundle.
    func save(_ model: HostModel) throws(CommandFailure) {
        let (folder, file): (String, String) = (modelFolder(model.host), bundleFile(model.host))
        let stampFile: String = "\(folder)/\(Self.stampFile)"
        // An edit of its shell functions is in no model.
        if let old = try? TextFile.read(file), (try? TextFile.read(stampFile))?.hasPrefix("\(old.fingerprint) ") != true
        {
            try store(Data(old.utf8), in: "\(folder)/imported-bundle")
        }
        let earlier: [HostFile] = (try? storedModel(in: folder))?.files ?? []
        for own in model.files { try store(own.contents, in: Self.place(of: own, in: folder)) }
        try store(Data((try JSONText.text(of: model) + "\n").utf8), in: "\(folder)/\(Self.settingsFile)")
        for old in earlier where model.file(old.name) == nil {
            try? FileManager.default.removeItem(atPath: Self.place(of: old, in: folder))
        }
        let bundle: String = model.bundle
        try store(Data(bundle.utf8), in: file)
        try store(Data("\(bundle.fingerprint) \(try model.fingerprint())\n".utf8), in: stampFile)
    }

    func remove(host: String) throws(CommandFailure) {
        for item in [bundleFile(host), modelFolder(host)] where TextFile.exists(item) {
            do { try FileManager.default.removeItem(atPath: item) } catch {
                throw CommandFailure(.failed, "cannot remove \(item): \(error.systemReason)")
            }
        }
    }

    private static let settingsFile: String = "host.json"
    /// It has the fingerprints of the bundle and of the model, as they were when the bundle was generated.
    private static let stampFile: String = "rendered"

    private static func place(of file: HostFile, in folder: String) -> String {
        file.isOutside ? "\(folder)/root\(file.name)" : "\(folder)/files/\(file.name)"
    }

    private func storedModel(in folder: String) throws(CommandFailure) -> HostModel {
        let settings: String = "\(folder)/\(Self.settingsFile)"
        let remedy: String = "correct it, or remove \(folder) to go back to what the bundle has"
        guard var model = try? JSONDecoder().decode(HostModel.self, from: Data(try TextFile.read(settings).utf8)) else {
            throw CommandFailure(.failed, "\(settings) is missing or invalid: \(remedy)")
        }
        for file in model.files {
            let place: String = Self.place(of: file, in: folder)
            guard let contents = FileManager.default.contents(atPath: place) else {
                throw CommandFailure(.failed, "\(settings) lists \(place), which cannot be read: \(remedy)")
            }
            model.replace(file.name, with: contents)
            guard file.mode == nil else { continue }
            let text: String = try TextFile.read(place).replacing("\r\n", with: "\n")
            guard !text.fields(separatedBy: "\n").contains("end of \(file.name)") else {
                throw CommandFailure(
                    .failed,
                    "a bundle cannot carry the line \"end of \(file.name)\" of \(place): remove it"
                )
            }
            model.replace(file.name, with: text)
        }
        return model
    }

    /// For this user only.
    private func store(_ contents: Data, in file: String) throws(CommandFailure) {
        guard FileManager.default.contents(atPath: file) != contents else { return }
        let url = URL(filePath: file)
        do {
            try FileManager.default.createDirectory(
                at: url.deletingLastPathComponent(),
                withIntermediateDirectories: true,
                attributes: [.posixPermissions: 0o700]
            )
            guard let text = String(validating: contents, as: UTF8.self) else {
                try contents.write(to: url, options: .atomic)
                return try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file)
            }
            try TextFile.replace(file, with: text, .ownerOnly)
        } catch {
            throw error as? CommandFailure ?? CommandFailure(.failed, "cannot write \(file): \(error.systemReason)")
        }
    }
}

extension HostModel {
    fileprivate func fingerprint() throws(CommandFailure) -> UInt64 {
        ([try JSONText.line(of: self)] + files.map { $0.contents.base64EncodedString() }).joined(separator: " ")
            .fingerprint
    }
}
