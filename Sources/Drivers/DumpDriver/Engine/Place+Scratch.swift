extension Place {
    /// Where ``DumpEngine/load(_:into:settings:in:)`` keeps the socket and the log of its server. A container has a `/tmp`
    /// of its own. On a host, the environment names a private directory.
    package var scratch: String { environment["TMPDIR"] ?? "/tmp" }
}
