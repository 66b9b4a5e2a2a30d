import Client
import Domain
import FoundationEssentials

/// The new contents of a file in /etc/holdfast that is the same on all hosts that have it.
struct SecretFile {
    private let name: String
    private let text: String

    init(_ name: String, from path: String) throws(CommandFailure) {
        guard name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9_.-]*/) != nil else {
            throw CommandFailure(
                .usage,
                "\"\(name)\" is not the name of a file in /etc/holdfast: write one such as dns.key"
            )
        }
        guard name.wholeMatch(of: /(agent|controller|etcd|.*issuer)\.key|.*\.(crt|crl|yaml|env)|host/) == nil else {
            throw CommandFailure(
                .usage,
                "\(name) is not a shared secret; for certificates and their keys, see holdfast pki --help"
            )
        }
        guard !name.contains(/(^|\.)database(-source)?\.dsn$/) else {
            throw CommandFailure(
                .usage,
                "\(name) differs between hosts: use holdfast rotate-secret postgres --reason WHY"
            )
        }
        let read: String = try TextFile.read(path).replacing("\r\n", with: "\n")
        guard read.contains(where: { !$0.isWhitespace }) else {
            throw CommandFailure(.usage, "\(path) is empty: put the new secret into it")
        }
        guard read.utf8.count <= Self.maxSize, !read.utf8.contains(0), !read.contains("end of ") else {
            throw CommandFailure(
                .usage,
                "a bundle cannot carry \(path): it must be text of at most 16 KiB, without the words \"end of\""
            )
        }
        (self.name, text) = (name, read.hasSuffix("\n") ? read : read + "\n")
    }

    /// It has to fit into a script.
    private static let maxSize: Int = HostAnswer.maxScriptSize / 4

    /// A host that has the file.
    private struct Holder {
        /// Its mode, and its `USER:GROUP`.
        let access: [String]
        /// Of its contents; `nil` if it has the new secret already.
        let digest: String?
        let needsRestart: Bool
        /// Whether it has the old secret, and archives WAL with pgBackRest.
        let archives: Bool
    }

    func rotate(_ job: Maintenance) async throws(CommandFailure) {
        job.report("checking the hosts")
        let holders: [String: Holder] = try await holders(job)
        guard !holders.isEmpty else {
            throw CommandFailure(.usage, "no host has /etc/holdfast/\(name): check the name")
        }
        guard Set(holders.values.compactMap(\.digest)).count <= 1 else {
            let hosts: String = holders.keys.sorted().joined(separator: ", ")
            throw CommandFailure(
                .refused,
                "/etc/holdfast/\(name) differs among \(hosts), so it is not one secret: replace it on each host yourself"
            )
        }
        if name == ClusterBackups.passwordFile, holders.values.contains(where: \.archives) {
            let remedy: String = "see \"Change the secrets\" in restore/cluster-backups.md of the guide"
            throw CommandFailure(.refused, "pgBackRest cannot change the password of a repository: \(remedy)")
        }
        let options: [String: String] = ClusterArchiving.options(repeating: name, text)
        if name == ClusterBackups.credentialsFile, options.isEmpty,
            try job.hosts().contains(where: ClusterArchiving.hasKey)
        {
            throw CommandFailure(
                .usage,
                "the new file needs aws_access_key_id and aws_secret_access_key under [default]"
            )
        }
        for (host, holder) in holders.sorted(by: { $0.key < $1.key }) {
            job.report("replacing \(name) on \(host)")
            try await job.run(script(holder.needsRestart ? "replace_controller_secret" : "replace_secret"), on: host)
            if let id = options["s3-key"], let secret = options["s3-key-secret"] {
                try await job.run(HostScript.rotateSecret.calling("replace_storage_key", id, secret), on: host)
            }
            if holder.needsRestart { try await job.restartController(on: host) }
        }
        for var model in try job.directory.hosts() {
            store(in: &model, access: holders[model.host]?.access)
            ClusterArchiving.replace(options, in: &model)
            try job.directory.save(model)
        }
    }

    private func holders(_ job: Maintenance) async throws(CommandFailure) -> [String: Holder] {
        var (holders, copies): ([String: Holder], Set<String>) = ([:], [])
        for host in try job.hosts().map(\.host) {
            let lines: [String] = try await job.run(script("describe_secret"), on: host)
            func values(_ key: String) -> [String] {
                lines.filter { $0.hasPrefix("\(key) ") }.map { String($0.dropFirst(key.count + 1)) }
            }
            holders[host] = values("access").first.map {
                Holder(
                    access: $0.fields(separatedBy: " "),
                    digest: values("digest").first,
                    needsRestart: !values("restart").isEmpty,
                    archives: !values("archives").isEmpty
                )
            }
            copies.formUnion(values("copy"))
        }
        for copy in copies.sorted() { job.environment.warn("\(copy) has the same secret: rotate it too") }
        return holders
    }

    /// Calls a function with the file's name, and the new secret as its input.
    private func script(_ function: String) -> String {
        HostScript.rotateSecret.running([HostScript.command([function, name], reading: text, of: name)])
    }

    /// A file that was put on the host by other means joins its bundle.
    private func store(in model: inout HostModel, access: [String]?) {
        guard model.file(name) == nil, let mode = access?.first else { return model.replace(name, with: text) }
        let file = HostFile(name, copying: Data(text.utf8), mode: mode, owner: access?.last)
        model.add([file], for: model.hasController ? .controller : .agent)
    }
}
