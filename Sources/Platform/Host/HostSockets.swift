import Glibc

/// The TCP sockets of this network namespace (proc_net(5)). Reading them blocks, and takes long on a busy host.
package enum HostSockets {
    package static func hasListener(on ports: [UInt16]) -> Bool {
        all().contains { $0.isListening && ports.contains($0.port) }
    }

    /// Visits the sockets that belong to a process. Each table begins with its listeners.
    ///
    /// - Parameters:
    ///   - limit: for each table. Closed connections do not count: a busy host has tens of thousands in TIME_WAIT.
    ///   - visit: gets a socket, and the fields of its row.
    package static func scan(atMost limit: Int = 200_000, _ visit: (Socket, [String]) -> Void) {
        var line: [UInt8] = Array(repeating: 0, count: 512)
        for table in ["tcp", "tcp6"] {
            guard let file = fopen("/proc/net/\(table)", "re") else { continue }
            defer { fclose(file) }
            var count: Int = 0
            while count < limit, fgets(&line, 512, file) != nil {
                let fields: [ArraySlice<UInt8>] = line.prefix { $0 != 0 }.split(separator: 0x20, maxSplits: 10)
                guard fields.count > 9, fields[9] != [UInt8(ascii: "0")] else { continue }
                let row: [String] = fields.prefix(10).map { String(decoding: $0, as: UTF8.self) }
                if let socket = Socket(row) { visit(socket, row) }
                count += 1
            }
        }
    }

    private static func all() -> [Socket] {
        var sockets: [Socket] = []
        scan { socket, _ in sockets.append(socket) }
        return sockets
    }

    package struct Socket {
        package let port: UInt16
        package let remotePort: UInt16?
        package let isListening: Bool
        /// What a file descriptor of it links to.
        package let link: String

        /// From `0: 0100007F:1538 00000000:0000 0A … INODE …`.
        fileprivate init?(_ fields: [String]) {
            let local = fields[1].split(separator: ":")
            guard local.count == 2, let port = UInt16(local[1], radix: 16) else { return nil }
            self.port = port
            remotePort = UInt16(fields[2].suffix(4), radix: 16)
            isListening = fields[3] == "0A"
            link = "socket:[\(fields[9])]"
        }
    }
}
